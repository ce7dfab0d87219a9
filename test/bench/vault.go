package main

import (
	"bytes"
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"os"
	"os/exec"
	"strings"
	"time"

	"github.com/jackc/pgx/v5/pgconn"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/watch"

	"github.com/mintlog/mintlog/store/ledger"
	"github.com/mintlog/mintlog/test/framework/postgres"
	"github.com/mintlog/mintlog/test/framework/sandbox"
	"github.com/mintlog/mintlog/test/framework/sandbox/process"
	"github.com/mintlog/mintlog/test/framework/wait"
)

const (
	rotatedRoles = 20
	rotations    = 200
	// rotationPause keeps one side's background work, such as attribution, out of the other side's time.
	rotationPause = 100 * time.Millisecond
	rotationAdmin = "rotation_admin"
	rotationRow   = "rotation until the new password logs in to PostgreSQL"
)

// A rotator replaces a role's password and returns the new one once PostgreSQL has it.
type rotator func(ctx context.Context, role string) (password string, err error)

// vault alternates between mintlog and Vault, which rotate the same roles of one PostgreSQL.
func (b *bencher) vault(ctx context.Context) (_ []figure, err error) {
	program, err := exec.LookPath("vault")
	if err != nil {
		return []figure{{rotationRow, "-", "Vault: not installed", "-", "-"}}, nil
	}
	database, err := postgres.Start(ctx, "", os.Stderr)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, database.Stop()) }()
	adminPassword := rand.Text()
	statements := fmt.Sprintf("CREATE ROLE %s LOGIN SUPERUSER PASSWORD '%s';", rotationAdmin, adminPassword)
	for _, role := range sandbox.Users(rotatedRoles) {
		statements += "CREATE ROLE " + role + " LOGIN;"
	}
	if _, err := database.Query(ctx, statements); err != nil {
		return nil, err
	}
	vault, err := startVault(ctx, program, b.path("vault"))
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, vault.Stop()) }()
	if err := vault.configure(ctx, database.Address(), adminPassword); err != nil {
		return nil, err
	}
	own, mintlog, err := b.alone(ctx, sandbox.Options{Apiservers: 1}, "rotation", rotatedRoles)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, own.sandbox.Stop()) }()
	admin, err := connectPostgres(ctx, database.Address(), rotationAdmin, adminPassword)
	if err != nil {
		return nil, err
	}
	defer admin.Close(ctx)
	changes, err := own.admin.CoreV1().Secrets(sandbox.TenantAcme).Watch(ctx, metav1.ListOptions{ResourceVersion: "0"})
	if err != nil {
		return nil, err
	}
	defer changes.Stop()
	times, err := timeRotations(ctx, database.Address(), own.mintAndApply(changes, admin), vault.rotate)
	if err != nil {
		return nil, err
	}
	return vault.compare(mintlog, times[0], times[1])
}

func connectPostgres(ctx context.Context, address, role, password string) (*pgconn.PgConn, error) {
	return pgconn.Connect(ctx, "postgres://"+url.UserPassword(role, password).String()+"@"+address+"/postgres?sslmode=disable")
}

// timeRotations returns, for each side, the times from the request to a completed login.
func timeRotations(ctx context.Context, address string, sides ...rotator) ([][]time.Duration, error) {
	roles, times := sandbox.Users(rotatedRoles), make([][]time.Duration, len(sides))
	for n := range rotations {
		for i, rotate := range sides {
			role, began := roles[n%len(roles)], time.Now()
			password, err := rotate(ctx, role)
			if err != nil {
				return nil, err
			}
			session, err := connectPostgres(ctx, address, role, password)
			if err != nil {
				return nil, err
			}
			times[i] = append(times[i], time.Since(began))
			if err := errors.Join(session.Close(ctx), pause(ctx, rotationPause)); err != nil {
				return nil, err
			}
		}
	}
	return times, nil
}

// mintAndApply mints, and does the least that a database operator must: it takes the verifier from a watch of the account
// Secret and runs ALTER ROLE. A real operator adds its own reconcile delay.
func (b *bencher) mintAndApply(changes watch.Interface, admin *pgconn.PgConn) rotator {
	return func(ctx context.Context, role string) (string, error) {
		minted, err := b.sandbox.Mint(ctx, sandbox.Call{Person: sandbox.Jane, Path: "postgres-rotation." + role + "/mint"})
		if err != nil {
			return "", err
		}
		for change := range changes.ResultChan() {
			if secret, ok := change.Object.(*corev1.Secret); ok && strings.Contains(secret.Annotations[ledger.Annotation], minted.ID) {
				return minted.Password, admin.Exec(ctx, fmt.Sprintf("ALTER ROLE %s PASSWORD '%s'", role, secret.Data["password"])).Close()
			}
		}
		return "", errors.New("the watch of account Secrets ended")
	}
}

// A vaultServer is a single Vault node on loopback, with Raft storage and without TLS.
type vaultServer struct {
	*process.Process
	directory, address, token, version string
}

func startVault(ctx context.Context, program, directory string) (*vaultServer, error) {
	address, err := process.FreeAddress()
	clusterAddress, clusterErr := process.FreeAddress()
	config := fmt.Appendf(nil, `disable_mlock = true
api_addr = "http://%[1]s"
cluster_addr = "https://%[2]s"
storage "raft" { path = %[3]q }
listener "tcp" {
  address = %[1]q
  cluster_address = %[2]q
  tls_disable = true
}
`, address, clusterAddress, directory)
	if err := errors.Join(err, clusterErr, os.Mkdir(directory, 0o700), os.WriteFile(directory+".hcl", config, 0o600)); err != nil {
		return nil, err
	}
	v := &vaultServer{directory: directory, address: address}
	v.Process, err = process.Start(ctx, process.Options{
		Name: "Vault", Path: program, Arguments: []string{"server", "-config=" + directory + ".hcl"}, LogFile: directory + ".log",
		Ready: func(ctx context.Context) error { return v.call(ctx, http.MethodGet, "sys/seal-status", nil, nil) },
	})
	return v, err
}

// configure initializes and unseals Vault, enables a file audit device, and creates the static roles.
func (v *vaultServer) configure(ctx context.Context, database, adminPassword string) error {
	type body = map[string]any
	var state struct {
		Keys      []string `json:"keys"`
		RootToken string   `json:"root_token"`
		Version   string   `json:"version"`
	}
	post := func(path string, request body) error { return v.call(ctx, http.MethodPost, path, request, &state) }
	if err := post("sys/init", body{"secret_shares": 1, "secret_threshold": 1}); err != nil {
		return err
	}
	if err := post("sys/unseal", body{"key": state.Keys[0]}); err != nil {
		return err
	}
	v.token, v.version = state.RootToken, state.Version
	err := errors.Join(
		wait.Until(ctx, func(ctx context.Context) error { return v.call(ctx, http.MethodGet, "sys/health", nil, nil) }),
		post("sys/audit/file", body{"type": "file", "options": body{"file_path": v.directory + "-audit.log"}}),
		post("sys/mounts/database", body{"type": "database"}),
		post("database/config/postgres", body{
			"plugin_name": "postgresql-database-plugin", "allowed_roles": "*", "username": rotationAdmin, "password": adminPassword,
			"connection_url": "postgresql://{{username}}:{{password}}@" + database + "/postgres?sslmode=disable", "password_authentication": "scram-sha-256",
		}),
	)
	for _, role := range sandbox.Users(rotatedRoles) {
		if err == nil {
			err = post("database/static-roles/"+role, body{"db_name": "postgres", "username": role, "rotation_period": "24h"})
		}
	}
	return err
}

// rotate takes two requests, because rotate-role does not return the password.
func (v *vaultServer) rotate(ctx context.Context, role string) (string, error) {
	if err := v.call(ctx, http.MethodPost, "database/rotate-role/"+role, nil, nil); err != nil {
		return "", err
	}
	var credentials struct{ Data struct{ Password string } }
	err := v.call(ctx, http.MethodGet, "database/static-creds/"+role, nil, &credentials)
	return credentials.Data.Password, err
}

func (v *vaultServer) call(ctx context.Context, method, path string, body map[string]any, into any) error {
	encoded, err := json.Marshal(body)
	if err != nil {
		return err
	}
	request, err := http.NewRequestWithContext(ctx, method, "http://"+v.address+"/v1/"+path, bytes.NewReader(encoded))
	if err != nil {
		return err
	}
	request.Header.Set("X-Vault-Token", v.token)
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	switch {
	case response.StatusCode >= http.StatusMultipleChoices:
		return fmt.Errorf("vault %s: %s: %s", path, response.Status, text)
	case err != nil || into == nil || len(text) == 0:
		return err
	}
	return json.Unmarshal(text, into)
}

func (v *vaultServer) compare(mintlog *process.Process, ours, theirs []time.Duration) ([]figure, error) {
	var figures []figure
	peer := "Vault " + v.version + ": "
	for _, percent := range []int{50, 99} {
		a, b := percentile(ours, percent), percentile(theirs, percent)
		figures = append(figures, figure{fmt.Sprintf("%s, p%d", rotationRow, percent), ms(a), peer + ms(b), ratio(a, b), "-"})
	}
	for _, row := range []struct{ what, field string }{{"resident memory after the rotations", "VmRSS"}, {"the same, without mapped files", "RssAnon"}} {
		a, err := memory(mintlog.PID(), row.field)
		b, vaultErr := memory(v.PID(), row.field)
		if err := errors.Join(err, vaultErr); err != nil {
			return figures, err
		}
		figures = append(figures, figure{row.what, mib(a), peer + mib(b), ratio(a, b), "-"})
	}
	return figures, nil
}

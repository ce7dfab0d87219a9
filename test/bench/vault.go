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
	"slices"
	"time"

	"github.com/jackc/pgx/v5/pgconn"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/watch"
	"k8s.io/client-go/dynamic"

	"github.com/mintlog/mintlog/internal/accountset"
	"github.com/mintlog/mintlog/test/framework/applied"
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

// appliedRoles are mintlog's. The applier would set its own password again if Vault changed one.
var appliedRoles = func() (roles []string) {
	for n := range rotatedRoles {
		roles = append(roles, fmt.Sprint("applied", n))
	}
	return roles
}()

// A rotator replaces the password of its nth role, and returns the new login once PostgreSQL has it.
type rotator func(ctx context.Context, n int) (role, password string, err error)

// vault alternates between mintlog and Vault, which each rotate their own roles of one PostgreSQL.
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
	if _, err := database.Query(ctx, statements+applied.CreateRoles(sandbox.Users(rotatedRoles))+applied.CreateRoles(appliedRoles)); err != nil {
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
	own, mintlog, err := b.alone(ctx, sandbox.Options{Apiservers: 1}, "rotation", 1)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, own.sandbox.Stop()) }()
	credentials, err := applied.Declare(ctx, own.sandbox, "applied", appliedRoles...)
	if err != nil {
		return nil, err
	}
	applier, err := applied.Start(ctx, own.sandbox, database, appliedRoles, credentials)
	if err != nil {
		return nil, err
	}
	changes, err := own.watchAccountSet(ctx)
	if err != nil {
		return nil, err
	}
	defer changes.Stop()
	idle, err := idleApplier(ctx, applier)
	if err != nil {
		return nil, err
	}
	catalog, err := connectPostgres(ctx, database.Address(), rotationAdmin, adminPassword)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, catalog.Close(ctx)) }()
	times, err := timeRotations(ctx, database.Address(), own.mintUntilSet(catalog), vault.rotate, own.mintUntilReported(changes))
	if err != nil {
		return nil, err
	}
	figures, err := vault.compare(mintlog, times[0], times[1])
	reported := figure{"a mint, the applier's report and then a login, p50", ms(median(times[2])), "-", "-", "-"}
	return slices.Concat(figures, []figure{reported}, idle), err
}

func (b *bencher) watchAccountSet(ctx context.Context) (watch.Interface, error) {
	objects, err := dynamic.NewForConfig(b.sandbox.RESTConfig(sandbox.ClusterAdmin, 0))
	if err != nil {
		return nil, err
	}
	return objects.Resource(accountset.Resource).Namespace(sandbox.TenantAcme).Watch(ctx, metav1.ListOptions{ResourceVersion: "0"})
}

// idleApplier measures two of its periodic checks, after its start.
func idleApplier(ctx context.Context, applier *process.Process) ([]figure, error) {
	const start, length = 10 * time.Second, time.Minute
	if err := pause(ctx, start); err != nil {
		return nil, err
	}
	before, beforeErr := cpuOf(applier.PID())
	pauseErr := pause(ctx, length)
	after, afterErr := cpuOf(applier.PID())
	resident, residentErr := memory(applier.PID(), "VmRSS")
	private, privateErr := memory(applier.PID(), "RssAnon")
	what := fmt.Sprintf("an idle applier with %d accounts: ", len(appliedRoles))
	return []figure{
		{what + "resident memory", mib(resident), "-", "-", "≤ 64 MiB"},
		{what + "the same, without the mapped binary", mib(private), "-", "-", "-"},
		{what + "processor", fmt.Sprintf("%.2f %% of a core", 100*(after-before).Seconds()/length.Seconds()), "-", "-", "≤ 1 %"},
	}, errors.Join(beforeErr, pauseErr, afterErr, residentErr, privateErr)
}

func connectPostgres(ctx context.Context, address, role, password string) (*pgconn.PgConn, error) {
	return pgconn.Connect(ctx, "postgres://"+url.UserPassword(role, password).String()+"@"+address+"/postgres?sslmode=disable")
}

// timeRotations returns, for each side, the times from the request to a completed login.
func timeRotations(ctx context.Context, address string, sides ...rotator) ([][]time.Duration, error) {
	times := make([][]time.Duration, len(sides))
	for n := range rotations {
		for i, rotate := range sides {
			began := time.Now()
			role, password, err := rotate(ctx, n%rotatedRoles)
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

// mintUntilSet mints, and waits until PostgreSQL has another hash. Trying logins instead would take the applier's CPU time.
func (b *bencher) mintUntilSet(catalog *pgconn.PgConn) rotator {
	return func(ctx context.Context, n int) (string, string, error) {
		role := appliedRoles[n]
		previous, err := storedHash(ctx, catalog, role)
		if err != nil {
			return "", "", err
		}
		minted, err := b.sandbox.Mint(ctx, sandbox.Call{Person: sandbox.Jane, Path: "applied." + role + "/mint"})
		if err != nil {
			return "", "", err
		}
		for {
			hash, err := storedHash(ctx, catalog, role)
			if err != nil || hash != previous {
				return role, minted.Password, err
			}
			time.Sleep(time.Millisecond)
		}
	}
}

func storedHash(ctx context.Context, catalog *pgconn.PgConn, role string) (string, error) {
	result := catalog.ExecParams(ctx, "SELECT rolpassword FROM pg_authid WHERE rolname = $1", [][]byte{[]byte(role)}, nil, nil, nil).Read()
	if result.Err != nil {
		return "", result.Err
	}
	return string(result.Rows[0][0]), nil
}

// mintUntilReported mints, and waits until the applier reports that password.
func (b *bencher) mintUntilReported(changes watch.Interface) rotator {
	return func(ctx context.Context, n int) (string, string, error) {
		role := appliedRoles[n]
		minted, err := b.sandbox.Mint(ctx, sandbox.Call{Person: sandbox.Jane, Path: "applied." + role + "/mint"})
		if err != nil {
			return "", "", err
		}
		for change := range changes.ResultChan() {
			object, isObject := change.Object.(*unstructured.Unstructured)
			if !isObject {
				continue
			}
			if report := accountset.FromUnstructured(object).Status.Passwords[role]; report.ID == minted.ID && report.Applied {
				return role, minted.Password, nil
			}
		}
		return "", "", errors.New("the watch of the AccountSet ended")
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
func (v *vaultServer) rotate(ctx context.Context, n int) (string, string, error) {
	role := sandbox.Users(rotatedRoles)[n]
	if err := v.call(ctx, http.MethodPost, "database/rotate-role/"+role, nil, nil); err != nil {
		return "", "", err
	}
	var credentials struct{ Data struct{ Password string } }
	err := v.call(ctx, http.MethodGet, "database/static-creds/"+role, nil, &credentials)
	return role, credentials.Data.Password, err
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
	for _, row := range []struct {
		percent int
		goal    string
	}{{50, "≤ 1.5"}, {99, "-"}} {
		a, b := percentile(ours, row.percent), percentile(theirs, row.percent)
		figures = append(figures, figure{fmt.Sprintf("%s, p%d", rotationRow, row.percent), ms(a), peer + ms(b), ratio(a, b), row.goal})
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

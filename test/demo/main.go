// Command demo runs the main job on real servers, step by step: a password rotates under a running client, and the audit
// log names who changed it.
package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/signal"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/mintlog/mintlog/projector/seals"
	"github.com/mintlog/mintlog/test/framework/debian"
	"github.com/mintlog/mintlog/test/framework/postgres"
	"github.com/mintlog/mintlog/test/framework/sandbox"
	"github.com/mintlog/mintlog/test/framework/wait"
)

const credential = "shop.reports"

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	if err := tell(ctx, os.Stdout); err != nil {
		fmt.Fprintln(os.Stderr, "\nthe demo failed:", err)
		os.Exit(1)
	}
}

// tell tells the story and stops everything, however it ends.
func tell(ctx context.Context, out io.Writer) (err error) {
	s := &story{out: out}
	defer func() { err = errors.Join(err, s.close()) }()
	s.introduce()
	for _, step := range []struct {
		title string
		tell  func(context.Context) error
	}{
		{"Start etcd, kube-apiserver with an audit log, VictoriaLogs, PostgreSQL and mintlog", s.start},
		{"Jane, admin of tenant-acme, rotates the shop's password under a running client", s.rotate},
		{"She mints a password for another account, sees it once, and logs in with it", s.janeMints},
		{"The history attributes the mint to her, based on kube-apiserver's audit log", s.viewNamesJane},
		{"Root, admin of the parent tenant, mints on her behalf: both are shown", s.rootMints},
		{"If jane left now, this is what would have to be rotated", s.exposure},
		{"Jane revokes the password, and the login fails", s.janeRevokes},
		{"Admission policies deny a direct write, and a break-glass write is reported", s.byHand},
		{"An SRE queries the archive for who changed which password", s.whoRotated},
	} {
		if err := s.step(ctx, step.title, step.tell); err != nil {
			return fmt.Errorf("%s: %w", step.title, err)
		}
	}
	s.goOn()
	return nil
}

func (s *story) start(ctx context.Context) error {
	var err error
	if s.sandbox, err = sandbox.Start(ctx, sandbox.Options{Log: s.out, Apiservers: 1, NoControllerManager: true}); err != nil {
		return err
	}
	s.postgres, err = postgres.Start(ctx, "", s.out)
	switch {
	case errors.Is(err, debian.ErrMissing):
		s.note("PostgreSQL is not available (%v): logins are simulated by checking the password against its SCRAM verifier", err)
		s.login = s.check
	case err != nil:
		return err
	default:
		version, err := s.postgres.Version(ctx)
		if err != nil {
			return err
		}
		s.note("PostgreSQL %s is listening on %s", version, s.postgres.Address())
		s.login = s.postgres.Login
	}
	if _, err := s.sandbox.RunAll(ctx); err != nil {
		return err
	}
	s.note("mintlog all serves credentials.cozystack.io")
	return s.declareAccounts(ctx)
}

func (s *story) janeMints(ctx context.Context) (err error) {
	s.password, err = s.capture(ctx, sandbox.Jane, "password", "credentials", "mint", credential, "-n", sandbox.TenantAcme)
	if err != nil {
		return err
	}
	s.note("the password has %d characters and exists only in jane's shell", len(s.password))
	stored, err := s.storedForm(ctx)
	if err != nil {
		return err
	}
	verifier, _, _ := strings.Cut(stored, ":")
	s.note("the Secret stores only a verifier (%s…), from which the password cannot be recovered", verifier)
	return s.janeLogsIn(ctx)
}

func (s *story) janeLogsIn(ctx context.Context) error {
	s.typeLogin()
	if err := wait.Until(ctx, func(ctx context.Context) error { return s.login(ctx, personalLogin, s.password) }); err != nil {
		return err
	}
	s.note("login succeeded")
	return nil
}

func (s *story) viewNamesJane(ctx context.Context) error {
	if err := s.awaitBy(ctx, "jane"); err != nil {
		return err
	}
	if err := s.show(ctx, sandbox.Jane, "get", "credentials", "-n", sandbox.TenantAcme); err != nil {
		return err
	}
	return s.show(ctx, sandbox.Jane, "credentials", "history", credential, "-n", sandbox.TenantAcme)
}

func (s *story) rootMints(ctx context.Context) error {
	password, err := s.capture(ctx, sandbox.TenantRoot, "password", "credentials", "mint", credential, "-n", sandbox.TenantAcme, "--yes",
		"--as", "jane", "--as-group", "tenant-acme-admin")
	if err != nil {
		return err
	}
	s.password = password
	if err := s.awaitBy(ctx, "root, acting as jane"); err != nil {
		return err
	}
	return s.show(ctx, sandbox.Jane, "get", "credential", credential, "-n", sandbox.TenantAcme)
}

// exposure lists root's mint as well, because it ran as jane.
func (s *story) exposure(ctx context.Context) error {
	arguments := []string{"exposure", "jane", "--log", s.sandbox.AuditLog(0)}
	s.type_("sre", "mintlog "+typed(arguments))
	return wait.Until(ctx, func(ctx context.Context) error {
		out, err := s.sandbox.Output(ctx, sandbox.ClusterAdmin, "mintlog", arguments...)
		if err != nil || !strings.Contains(out, "still current") {
			return errors.Join(err, errors.New("mintlog exposure does not list the password"))
		}
		_, err = fmt.Fprintln(s.out, out)
		return err
	})
}

func (s *story) janeRevokes(ctx context.Context) error {
	if err := wait.Until(ctx, func(ctx context.Context) error { return s.login(ctx, personalLogin, s.password) }); err != nil {
		return fmt.Errorf("the password that root got does not log in: %w", err)
	}
	if err := s.show(ctx, sandbox.Jane, "credentials", "revoke", credential, "-n", sandbox.TenantAcme, "--yes"); err != nil {
		return err
	}
	s.typeLogin()
	if err := wait.Until(ctx, func(ctx context.Context) error {
		if s.login(ctx, personalLogin, s.password) == nil {
			return errors.New("the revoked password still logs in")
		}
		return nil
	}); err != nil {
		return err
	}
	s.note("the password is refused")
	return nil
}

// byHand writes the stored password with kubectl: as an administrator, and as one in the break-glass group, which is empty
// where mintlog is installed.
func (s *story) byHand(ctx context.Context) error {
	patch := []string{"patch", "secret", credential + ".account", "-n", sandbox.TenantAcme, "--type", "merge", "-p", `{"stringData": {"password": "chosen-by-hand"}}`}
	if err := s.show(ctx, sandbox.ClusterAdmin, append(patch, "--as", "root-of-all", "--as-group", "system:masters")...); err == nil {
		return errors.New("an administrator was allowed to write a password")
	}
	s.note("in this demo, cluster-admin is in the break-glass group of the admission policies:")
	if err := s.show(ctx, sandbox.ClusterAdmin, patch...); err != nil {
		return err
	}
	history := []string{"credentials", "history", credential, "-n", sandbox.TenantAcme}
	if err := s.says(ctx, sandbox.Jane, "kubectl", history, "OutOfBand", sandbox.ClusterAdmin); err != nil {
		return err
	}
	return s.show(ctx, sandbox.Jane, history...)
}

// whoRotated asks what was done. It leaves out the time before the installation, which is not covered.
func (s *story) whoRotated(ctx context.Context) error {
	record, err := seals.Read(ctx, s.sandbox.Kubernetes(sandbox.ClusterAdmin, 0).CoreV1().ConfigMaps(sandbox.Namespace))
	if err != nil {
		return err
	}
	installed := record.Created.Add(time.Second).UTC().Format(time.RFC3339)
	question := []string{"who", "--since", installed}
	s.type_("sre", "mintlog "+typed(question))
	return wait.Until(ctx, func(ctx context.Context) error {
		answer, err := s.sandbox.Command(ctx, sandbox.ClusterAdmin, "mintlog", question...).CombinedOutput()
		if err != nil || !isArchived(string(answer), []string{"new password", "revoked", "root, acting as", sandbox.ClusterAdmin}) {
			return errors.Join(err, fmt.Errorf("the archive is incomplete:\n%s", answer))
		}
		_, err = fmt.Fprintln(s.out, string(answer))
		return err
	})
}

// isArchived reports whether an answer has all the words, and takes every row from signed events.
func isArchived(answer string, words []string) bool {
	has := func(word string) bool { return strings.Contains(answer, word) }
	lacks := func(word string) bool { return !has(word) }
	return !slices.ContainsFunc(words, lacks) && !slices.ContainsFunc([]string{"history only", "not checked", "unsigned", "Not covered"}, has)
}

package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os/exec"
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/mintlog/mintlog/test/framework/postgres"
	"github.com/mintlog/mintlog/test/framework/sandbox"
	"github.com/mintlog/mintlog/test/framework/wait"
)

// A story is a demo under way.
type story struct {
	out      io.Writer
	sandbox  *sandbox.Sandbox
	postgres *postgres.Postgres // nil where there is none
	login    func(ctx context.Context, role, password string) error
	password string // the one that jane's shell holds
	steps    int    // how many have begun
}

func (s *story) close() error {
	var err error
	if s.postgres != nil {
		err = s.postgres.Stop()
	}
	if s.sandbox != nil {
		err = errors.Join(err, s.sandbox.Stop())
	}
	return err
}

func (s *story) introduce() {
	fmt.Fprint(s.out, `
A tenant rotates one database password and mints another. mintlog attributes each change using kube-apiserver's audit log.
The demo starts temporary servers on this machine. Each prompt shows the user who runs the command.
`)
}

func (s *story) goOn() {
	fmt.Fprint(s.out, `
To experiment with the same servers, run "make sandbox". To install mintlog on a cluster, see docs/tutorials/rotate-a-first-password.md.
README.md lists the other pages of the manual.
`)
}

// step tells one step under its heading.
func (s *story) step(ctx context.Context, title string, tell func(context.Context) error) error {
	s.steps++
	fmt.Fprintf(s.out, "\n── %d. %s\n\n", s.steps, title)
	return tell(ctx)
}

func (s *story) note(format string, arguments ...any) {
	fmt.Fprintf(s.out, "   %s\n", fmt.Sprintf(format, arguments...))
}

// type_ shows what a person types.
func (s *story) type_(person, command string) { fmt.Fprintf(s.out, "%s$ %s\n", person, command) }

// typeLogin shows what logs in, or that the exchange stands in for it.
func (s *story) typeLogin() {
	if s.postgres == nil {
		s.note("checking the password against the verifier instead of running psql:")
		return
	}
	host, port, _ := net.SplitHostPort(s.postgres.Address()) // it is one of ours
	s.type_("jane", fmt.Sprintf("PGPASSWORD=$password psql -h %s -p %s -U %s -d postgres -c 'SELECT 1'", host, port, personalLogin))
}

// typed are arguments as one types them in a shell.
func typed(arguments []string) string {
	words := slices.Clone(arguments)
	for i, word := range words {
		if strings.Contains(word, " ") {
			words[i] = "'" + word + "'"
		}
	}
	return strings.Join(words, " ")
}

// show runs kubectl as a person, with what she types and what she sees.
func (s *story) show(ctx context.Context, person string, arguments ...string) error {
	s.type_(person, "kubectl "+typed(arguments))
	command := s.kubectl(ctx, person, arguments...)
	command.Stdout, command.Stderr = s.out, s.out
	err := command.Run()
	fmt.Fprintln(s.out)
	return err
}

// capture runs kubectl with its standard output in a variable of the person's shell.
func (s *story) capture(ctx context.Context, person, variable string, arguments ...string) (string, error) {
	s.type_(person, fmt.Sprintf("%s=$(kubectl %s)", variable, strings.Join(arguments, " ")))
	command := s.kubectl(ctx, person, arguments...)
	var out bytes.Buffer
	command.Stdout, command.Stderr = &out, s.out
	err := command.Run()
	fmt.Fprintln(s.out)
	return strings.TrimSpace(out.String()), err
}

func (s *story) kubectl(ctx context.Context, person string, arguments ...string) *exec.Cmd {
	return s.sandbox.Command(ctx, person, "kubectl", arguments...)
}

// says waits until a program prints the words.
func (s *story) says(ctx context.Context, person, program string, arguments []string, words ...string) error {
	return wait.Until(ctx, func(ctx context.Context) error {
		out, err := s.sandbox.Output(ctx, person, program, arguments...)
		for _, word := range words {
			if err == nil && !strings.Contains(out, word) {
				err = fmt.Errorf("%s %s does not say %q", program, arguments[0], word)
			}
		}
		return err
	})
}

// awaitBy waits until the view says who asked for the newest operation.
func (s *story) awaitBy(ctx context.Context, name string) error {
	return s.says(ctx, sandbox.Jane, "kubectl", []string{"get", "credential", credential, "-n", sandbox.TenantAcme}, name)
}

// storedForm is what the account Secret holds, as only the platform sees it.
func (s *story) storedForm(ctx context.Context) (string, error) {
	secret, err := s.sandbox.Kubernetes(sandbox.ClusterAdmin, 0).CoreV1().Secrets(sandbox.TenantAcme).
		Get(ctx, credential+".account", metav1.GetOptions{})
	if err != nil {
		return "", err
	}
	return string(secret.Data["password"]), nil
}

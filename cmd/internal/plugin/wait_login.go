package plugin

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"strings"

	"golang.org/x/term"

	"github.com/mintlog/mintlog/cmd/printable"
)

const maxPasswordBytes = 64 << 10

func (w *waiting) waitForLogin(ctx context.Context, c *client, t terminal, name string) error {
	password, err := readPassword(ctx, t)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, w.timeout)
	defer cancel()
	credential, err := c.typed.Get(ctx, name)
	if err != nil {
		return c.explain(ctx, c.call(name), err)
	}
	account, err := w.login.Account(credential.Spec)
	if err != nil {
		return invalidLoginFlags(err)
	}
	err = account.WaitAccepted(ctx, password, t.sayWaiting)
	if f := unfinishedWait(err, w.timeout, "The password may be pending or already replaced. See "+c.call(name).history()); f != nil {
		return f
	}
	if err != nil {
		return other("", "%w", err)
	}
	_, err = fmt.Fprintf(t.out, "%s: logged in to %s as %s\n", printable.Name(name), account.Address(), printable.Name(credential.Spec.Username))
	return written(err)
}

func invalidLoginFlags(err error) error {
	if err == nil {
		return nil
	}
	if _, unreadable := errors.AsType[*fs.PathError](err); unreadable {
		return other("", "%w", err)
	}
	return usage("%s", err)
}

// readPassword reads one line from standard input, without echo if that is a terminal.
func readPassword(ctx context.Context, t terminal) (string, error) {
	read := func() ([]byte, error) { return io.ReadAll(io.LimitReader(t.in, maxPasswordBytes+1)) }
	if file, ok := t.in.(*os.File); ok {
		if state, err := term.GetState(int(file.Fd())); err == nil {
			fmt.Fprint(t.err, "Password: ")
			defer fmt.Fprintln(t.err)
			defer func() { _ = term.Restore(int(file.Fd()), state) }() // ReadPassword does not return on an interrupt
			read = func() ([]byte, error) { return term.ReadPassword(int(file.Fd())) }
		}
	}
	var text []byte
	done := make(chan error, 1)
	go func() {
		var err error
		text, err = read()
		done <- err
	}()
	select {
	case <-ctx.Done():
		return "", other("", "interrupted")
	case err := <-done:
		if err != nil {
			return "", other("", "reading the password: %w", err)
		}
	}
	password := strings.TrimSuffix(strings.TrimSuffix(string(text), "\n"), "\r")
	if password == "" || strings.Contains(password, "\n") || len(text) > maxPasswordBytes {
		return "", usage("standard input must be one line with the password")
	}
	return password, nil
}

package plugin

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"github.com/mintlog/mintlog/cmd/printable"
	"github.com/mintlog/mintlog/mint/api/v1alpha1"
	api "github.com/mintlog/mintlog/mint/client"
)

// A waiting is one command `wait`, as its flags say.
type waiting struct {
	until   string
	id      string
	timeout time.Duration
	login   loginFlags
}

// conditions are what can be waited for, apart from a login.
var conditions = map[string]api.Condition{"applied": api.Applied, "attributed": api.Attributed}

func newWait(c *connection) *cobra.Command {
	var w waiting
	cmd := &cobra.Command{
		Use:   "wait NAME --for applied|attributed|login",
		Short: "Wait until a password works or a change is attributed",
		Long: `Wait for a condition on the newest change of a password, or on the change
selected by --id.

  applied     the engine's operator reports that it has applied the password
  attributed  the history shows who made the change
  login       the engine at --address accepts the password that is read from
              standard input

If the operator does not report which password it has applied, --for applied
fails immediately with exit code 1.`,
		Example: `  kubectl credentials wait postgres-orders.app --for applied
  kubectl credentials wait postgres-orders.app --for attributed
  kubectl credentials wait postgres-orders.app --for login --address HOST:5432 --tls-ca ca.crt < password`,
		Args:              oneName,
		ValidArgsFunction: c.complete,
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := w.check(cmd); err != nil {
				return err
			}
			client, err := c.open()
			if err != nil {
				return err
			}
			if w.until == "login" {
				return w.waitForLogin(cmd.Context(), client, c.terminal, credentialName(args[0]))
			}
			return w.wait(cmd.Context(), client, c.terminal, credentialName(args[0]))
		},
	}
	flags := cmd.Flags()
	flags.StringVar(&w.until, "for", "", "Condition to wait for: applied, attributed or login.")
	flags.StringVar(&w.id, "id", "", "ID of the change. Defaults to the newest.")
	flags.DurationVar(&w.timeout, "timeout", 3*time.Minute, "How long to wait.")
	w.login.Add(cmd)
	_ = cmd.RegisterFlagCompletionFunc("for", cobra.FixedCompletions([]string{"applied", "attributed", "login"}, cobra.ShellCompDirectiveNoFileComp))
	return cmd
}

func (w *waiting) check(cmd *cobra.Command) error {
	switch {
	case w.timeout <= 0:
		return usage("--timeout must be positive")
	case cmd.Flags().Changed("id") && w.id == "":
		return usage("--id must not be empty")
	case w.until == "login" && w.id != "":
		return usage("--id cannot be used with --for login")
	case w.until == "login":
		return invalidLoginFlags(w.login.Validate())
	case conditions[w.until] == nil:
		return usage("--for must be applied, attributed or login, not %q", w.until)
	case w.login.Given() != "":
		return usage("--%s requires --for login", w.login.Given())
	}
	return nil
}

func (w *waiting) wait(ctx context.Context, c *client, t terminal, name string) error {
	ctx, cancel := context.WithTimeout(ctx, w.timeout)
	defer cancel()
	var engine *v1alpha1.EngineStatus
	until := func(credential *v1alpha1.Credential, o v1alpha1.Operation) (string, error) {
		engine = credential.Status.Engine
		return conditions[w.until](credential, o)
	}
	o, err := c.typed.Wait(ctx, name, until, api.WaitOptions{ID: w.id, Progress: t.sayWaiting})
	if f := unfinishedWait(err, w.timeout, "See "+c.call(name).history()); f != nil {
		return f
	}
	if err != nil {
		return c.explain(ctx, c.call(name), err)
	}
	if w.until == "applied" && engine.Message != "" {
		t.say("Warning: %s.", printable.Escape(engine.Message))
	}
	met := w.until
	if w.until == "attributed" {
		met = "by " + who(o, nil)
	}
	_, err = fmt.Fprintf(t.out, "%s: %s, revision %d, %s\n", printable.Name(name), what(o), o.Revision, met)
	return written(err)
}

func (t terminal) sayWaiting(pending string) {
	fmt.Fprintf(t.err, "Waiting: %s.\n", printable.Escape(pending))
}

// unfinishedWait returns the failure for a wait that timed out or was interrupted, and nil for any other error.
func unfinishedWait(err error, timeout time.Duration, hint string) *failure {
	unfinished, ok := errors.AsType[*api.WaitError](err)
	switch {
	case !ok:
		return nil
	case errors.Is(err, context.DeadlineExceeded):
		return &failure{err: fmt.Errorf("timed out after %s: %s", timeout, unfinished.Pending), code: exitTime, hint: hint}
	}
	return other(hint, "interrupted: %s", unfinished.Pending)
}

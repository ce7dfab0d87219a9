package plugin

import (
	"context"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/mintlog/mintlog/cmd/printable"
	"github.com/mintlog/mintlog/internal/annotation"
	"github.com/mintlog/mintlog/mint/api/v1alpha1"
)

func newHistory(c *connection) *cobra.Command {
	var output string
	cmd := &cobra.Command{
		Use:     "history NAME",
		Aliases: []string{"describe"},
		Short:   "Show who changed a password, newest first",
		Long: `Show the last ten changes of a password, newest first, and who made them,
along with writes of the account Secret that bypassed mintlog.

Usernames come from the cluster's audit log. "root, acting as jane" means that
root impersonated jane. Lines that begin with ! are findings.`,
		Example: `  kubectl credentials history postgres-orders.app
  kubectl credentials history postgres-orders.app -o json | jq -r '.status.history[0].id'`,
		Args:              oneName,
		ValidArgsFunction: c.complete,
		RunE: func(cmd *cobra.Command, args []string) error {
			if output != "" && output != "json" && output != "yaml" {
				return usage("--output must be json or yaml, not %q", output)
			}
			client, err := c.open()
			if err != nil {
				return err
			}
			return client.history(cmd.Context(), c.terminal, credentialName(args[0]), output)
		},
	}
	cmd.Flags().StringVarP(&output, "output", "o", "", "Output format: json or yaml. Defaults to a readable summary.")
	_ = cmd.RegisterFlagCompletionFunc("output", cobra.FixedCompletions([]string{"json", "yaml"}, cobra.ShellCompDirectiveNoFileComp))
	return cmd
}

func (c *client) history(ctx context.Context, t terminal, credential, output string) error {
	if output != "" {
		text, err := c.get(ctx, credential)
		if err != nil {
			return err
		}
		return printObject(t.out, text, output)
	}
	answer, err := c.typed.Get(ctx, credential)
	if err != nil {
		return c.explain(ctx, c.call(credential), err)
	}
	_, err = io.WriteString(t.out, describe(*answer, t.now(), t.width))
	return written(err)
}

// describe is a credential and its history for people, in lines of the width of a terminal; 0: of any. What concerns the
// password that is stored now comes first.
func describe(c v1alpha1.Credential, now time.Time, width int) string {
	var b strings.Builder
	say := func(indent, format string, args ...any) {
		b.WriteString(wrapped(fmt.Sprintf(format, args...), indent, width))
	}
	say("", "%s in %s: user %s of %s %s, stored as %s", printable.Name(c.Name), printable.Name(c.Namespace), printable.Name(c.Spec.Username),
		printable.Name(c.Spec.Application.Kind), printable.Name(c.Spec.Application.Name), printable.Name(c.Spec.Format))
	present, earlier := []v1alpha1.Finding{}, []v1alpha1.Finding{}
	for _, f := range c.Status.Findings {
		if f.Revision == 0 || f.Revision == c.Status.Password.Revision {
			present = append(present, f)
		} else {
			earlier = append(earlier, f)
		}
	}
	switch {
	case slices.ContainsFunc(present, func(f v1alpha1.Finding) bool { return f.Type == "OutOfBand" }):
	case hasRotation(&c): // the advice for a single login would lock clients out
		say("", "Origin of the password: %s.", printable.Name(c.Status.Password.Origin))
	default:
		say("", "%s", origin(c.Status.Password.Origin))
	}
	if engine := c.Status.Engine; engine != nil && engine.State != v1alpha1.EngineUnknown && c.Status.Password.Origin != v1alpha1.OriginNotIssued {
		say("", "%s", inEngine(*engine))
	} else if waiting := c.Status.Password.Waiting; waiting != "" {
		say("", "Waiting: %s.", printable.Escape(waiting))
	}
	for _, line := range describeRotation(&c, now) {
		say("", "%s", line)
	}
	warn(say, present)
	if names := writers(c.Status.Writers); len(names) > 0 {
		say("", "Written by: %s", strings.Join(names, " or "))
	}
	b.WriteString("\n")
	if len(c.Status.History) == 0 {
		say("", "Nothing is recorded yet.")
	} else {
		b.WriteString(changes(c.Status, now, width))
	}
	warn(say, earlier)
	return b.String()
}

// writers names the users who may have written the password directly to the account Secret.
func writers(candidates []v1alpha1.Writer) []string {
	var names []string
	for _, w := range candidates {
		names = append(names, printable.Actor(v1alpha1.Short(w.By), v1alpha1.Short(w.ImpersonatedBy)))
	}
	return names
}

// inEngine says whether the application has the password, where that is known.
func inEngine(e v1alpha1.EngineStatus) string {
	words := map[string]string{
		v1alpha1.EngineApplied: "The engine has applied it",
		v1alpha1.EnginePending: "The engine has not applied it yet",
		v1alpha1.EngineFailed:  "The engine failed to apply it",
	}
	text := words[e.State]
	if text == "" {
		text = "Engine state: " + printable.Name(e.State)
	}
	if e.Message != "" {
		text += ": " + printable.Escape(e.Message)
	}
	return text + "."
}

func origin(o string) string {
	switch o {
	case v1alpha1.OriginNotIssued:
		return "No password has been issued: mint one."
	case v1alpha1.OriginMigrated:
		return "The password predates mintlog and was migrated."
	case v1alpha1.OriginMinted:
		return "The password was shown once, to the user who minted it."
	case v1alpha1.OriginRevoked:
		return "The password was revoked: mint a new one to restore access."
	default:
		return "Origin of the password: " + printable.Name(o) + "."
	}
}

// changes are the history as a table. What a narrow terminal has no room for is left out, and said to be.
func changes(status v1alpha1.CredentialStatus, now time.Time, width int) string {
	history, writes := status.History, status.DirectWrites
	g := grid{header: []string{"AGE", "TIME", "WHAT", "WHO", "REVISION", "ID"}}
	addWrites := func(after time.Time) {
		for ; len(writes) > 0 && writes[0].At.After(after); writes = writes[1:] {
			w := writes[0]
			user := printable.Actor(v1alpha1.Short(w.By), v1alpha1.Short(w.ImpersonatedBy))
			g.rows = append(g.rows, []string{age(now, w.At.Time), exact(w.At.Time), "written directly", user, printable.None, printable.None})
		}
	}
	for _, o := range history {
		addWrites(o.At.Time)
		g.rows = append(g.rows, []string{age(now, o.At.Time), exact(o.At.Time), what(o), who(o, status.Findings), fmt.Sprint(o.Revision), printable.Name(o.ID)})
	}
	addWrites(time.Time{})
	missing := g.fit(width, "ID", "TIME", "REVISION")
	var b strings.Builder
	_ = g.print(&b) // a builder takes everything
	if len(missing) > 0 {
		b.WriteString(wrapped(fmt.Sprintf("Columns omitted to fit the terminal: %s. Use -o json or a pipe.", strings.Join(missing, ", ")), "", width))
	}
	return b.String()
}

// what says what happened to the password. Whoever did not get an answer does not have it.
func what(o v1alpha1.Operation) string {
	words := map[string]string{"Mint": "new password", "Revoke": "revoked", "Create": "account created", "Migrate": "migrated"}
	text := words[o.Operation]
	if text == "" {
		text = printable.Name(o.Operation)
	}
	if o.Response == v1alpha1.ResponseUnknown {
		text += " (response lost)"
	}
	return text
}

// who is in angle brackets where there is no name: no name looks like it.
func who(o v1alpha1.Operation, findings []v1alpha1.Finding) string {
	if isInGap(o.Revision, findings) {
		return "<not known yet>"
	}
	switch o.Attribution {
	case v1alpha1.AttributionPlatform:
		return "<the platform>"
	case v1alpha1.AttributionPending:
		return "<not known yet>"
	case v1alpha1.AttributionUnattributed:
		return "<NOBODY IN THE LOG>"
	case v1alpha1.AttributionExpired:
		return "<no longer known>"
	case v1alpha1.AttributionNotLogged:
		return "<not logged>"
	}
	if o.By == "" {
		return "<see findings>"
	}
	return printable.Actor(v1alpha1.Short(o.By), v1alpha1.Short(o.ImpersonatedBy))
}

// isInGap reports whether the server says that the audit log of an operation's time is incomplete.
func isInGap(revision int64, findings []v1alpha1.Finding) bool {
	return slices.ContainsFunc(findings, func(f v1alpha1.Finding) bool { return f.Type == "Gap" && f.Revision == revision })
}

// warn tells of findings in plain words: what was seen, what it means, what to do.
func warn(say func(indent, format string, args ...any), found []v1alpha1.Finding) {
	for _, f := range found {
		if f.Type == "Unattributed" && isInGap(f.Revision, found) { // the Gap finding says why
			continue
		}
		at := ""
		if f.Revision > 0 {
			at = fmt.Sprintf(" (revision %d)", f.Revision)
		}
		meaning := meanings[f.Type]
		if f.Type == "Uncommitted" && strings.HasSuffix(f.Message, annotation.UndoneRevoke) {
			meaning = "revoke undone by a restore. The old password is current again: revoke or mint again."
		}
		if meaning == "" {
			meaning = printable.Escape(f.Message)
		}
		say("", "! %s%s: %s", printable.Name(f.Type), at, meaning)
		if f.Type == "OutOfBand" || f.Type == "Conflict" || f.Type == "Gap" { // whose message has names or times
			say("  ", "%s", printable.Escape(f.Message))
		}
	}
}

// meanings say what a finding means and what to do, by its type.
var meanings = map[string]string{
	"Unattributed": "the audit log does not show who changed the password. If the change is unexpected, mint again and notify a platform administrator.",
	"Mismatch":     "the audit log names a different user than the mint server saw, so the change is not attributed. Notify a platform administrator.",
	"Conflict":     "two requests match this change, but only one made it. Check with the users below and notify a platform administrator.",
	"Skewed":       "the change and its audit event have different times. A server clock may be wrong. Notify a platform administrator.",
	"Uncommitted":  "the audit log reports a change that the ledger lacks. A client may hold a password that does not work: mint again if in doubt.",
	"OutOfBand":    "the current password was written directly to the account Secret, bypassing mintlog. Mint again to replace it.",
	"Restored":     "the account Secret was restored, for example from a backup. An old password may work again: mint again if in doubt.",
	"BrokenLedger": "the account's ledger is corrupt. Mint or revoke to start a new one.",
	"NotServed":    "the definition of this application kind is invalid or missing. Until a platform administrator fixes it, you can revoke but not mint.",

	"RotationOverdue": "the scheduled rotation has not replaced this password. Check that its CronJob exists, and read the log of its last Job.",
	"Gap":             "the user is not known yet, because the audit log of that time is incomplete. If this persists, notify a platform administrator.",
}

package verify

// Cozystack's accounts have no ledger. Their histories are read from CredentialTemplates, and compared with the changes
// that who lists.

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/mintlog/mintlog/cmd/internal/audit/live"
	"github.com/mintlog/mintlog/cmd/internal/cli"
	"github.com/mintlog/mintlog/cmd/internal/connect"
	"github.com/mintlog/mintlog/cmd/printable"
	"github.com/mintlog/mintlog/internal/change"
	"github.com/mintlog/mintlog/internal/coverage"
	"github.com/mintlog/mintlog/internal/cozystack"
	"github.com/mintlog/mintlog/internal/cozystack/asserted"
	"github.com/mintlog/mintlog/internal/match"
	historyverify "github.com/mintlog/mintlog/projector/verify"
	"github.com/mintlog/mintlog/store/archive"
	"github.com/mintlog/mintlog/store/attribution"
	"github.com/mintlog/mintlog/store/event"
	"github.com/mintlog/mintlog/store/gap"
	"github.com/mintlog/mintlog/store/ledger"
)

// reasonCozystackHistory is for a history of Cozystack's that the log neither confirms nor contradicts.
const reasonCozystackHistory archive.Reason = "CozystackHistory"

var cozystackDoubts = map[asserted.Outcome]string{
	asserted.Uncovered:   "the archive does not cover that time",
	asserted.WithoutPair: "the archive has a write by Cozystack's API but no successful request for it; releases before 0.7.0 did not keep those requests",
	asserted.Unclear:     "the archive has other changes at about that time, but not this request; run mintlog who, and compare the clocks",
	asserted.Restored:    "that is before the CredentialTemplate was created, and the archive has no such request",
	asserted.Postdated:   "that time is in the future; compare the clocks, and find out who wrote the CredentialTemplate",
}

// A cozystackReport is the outcome for the histories in CredentialTemplates. Its doubts are among the report's Unverified.
type cozystackReport struct {
	Accounts     int             `json:"accounts"`
	Confirmed    int             `json:"confirmed"` // mints and revokes
	Contradicted []contradiction `json:"contradicted"`
}

type contradiction struct {
	Namespace  string          `json:"namespace"`
	Credential string          `json:"credential"`
	Shown      asserted.Entry  `json:"shown"`
	Logged     []loggedRequest `json:"logged"` // the requests of that time that the history lacks
}

type loggedRequest struct {
	asserted.Entry
	ImpersonatedBy string `json:"impersonatedBy,omitempty"`
}

type credentialTemplate struct {
	Metadata struct {
		Namespace, Name   string
		CreationTimestamp time.Time
	}
	Status struct{ History []asserted.Entry }
}

// claimsCozystack reports whether an account Secret looks as if Cozystack wrote it. Its migration leaves the owner to its controller.
func claimsCozystack(secret *corev1.Secret) bool {
	_, hasLedger := secret.Annotations[ledger.Annotation]
	_, hasRecord := secret.Annotations[cozystack.ByAnnotation]
	hasTemplate := slices.ContainsFunc(secret.OwnerReferences, func(owner metav1.OwnerReference) bool { return owner.Kind == "CredentialTemplate" })
	if hasLedger {
		return false
	}
	return hasRecord || hasTemplate
}

// ownSecrets reads the account Secrets that are not Cozystack's. An installation that only audits has none, so its users
// need no permission on Secrets.
func ownSecrets(mintlog *connect.Installation) func(context.Context, func(*corev1.Secret)) error {
	return func(ctx context.Context, handle func(*corev1.Secret)) error {
		claimed := map[[2]string]bool{}
		err := mintlog.AccountSecrets(ctx, func(secret *corev1.Secret) {
			if claimsCozystack(secret) {
				claimed[[2]string{secret.Namespace, secret.Name}] = true
			} else {
				handle(secret)
			}
		})
		if err == nil && len(claimed) > 0 {
			return handleWithoutTemplate(ctx, mintlog, claimed, handle)
		}
		if !apierrors.IsForbidden(err) || !auditsCozystack(mintlog) {
			return err
		}
		served, omitted, listErr := mintlog.Credentials(ctx, "", "")
		if listErr != nil {
			return fmt.Errorf("cannot ask mintlog's API whether it has accounts of its own: %w", listErr)
		}
		if len(served)+len(omitted) > 0 {
			return err
		}
		return nil
	}
}

// handleWithoutTemplate passes on the Secrets, given by namespace and name, whose claim no CredentialTemplate supports. Any
// writer of a Secret can make that claim. They have no ledger, so their names are all that the check needs.
func handleWithoutTemplate(ctx context.Context, mintlog *connect.Installation, claimed map[[2]string]bool, handle func(*corev1.Secret)) error {
	templates, err := listTemplates(ctx, mintlog)
	if apierrors.IsForbidden(err) {
		return nil // compareCozystack reports that as a doubt
	}
	if err != nil {
		return fmt.Errorf("read the CredentialTemplates: %w", err)
	}
	for _, t := range templates {
		delete(claimed, [2]string{t.Metadata.Namespace, t.Metadata.Name + event.AccountSecretSuffix})
	}
	for name := range claimed {
		handle(&corev1.Secret{ObjectMeta: metav1.ObjectMeta{Namespace: name[0], Name: name[1]}})
	}
	return nil
}

func auditsCozystack(mintlog *connect.Installation) bool {
	return live.SettingsOf(mintlog).Cozystack != cozystack.Users{}
}

// listTemplates returns none if the cluster does not serve CredentialTemplates.
func listTemplates(ctx context.Context, mintlog *connect.Installation) (templates []credentialTemplate, err error) {
	client := mintlog.Client.Discovery().RESTClient()
	var api metav1.APIResourceList
	body, err := client.Get().AbsPath(cozystack.TemplatesAPI).SetHeader("Accept", "application/json").DoRaw(ctx)
	if apierrors.IsNotFound(err) {
		return nil, nil
	}
	if err = cmp.Or(err, json.Unmarshal(body, &api)); err != nil {
		return nil, err
	}
	if !slices.ContainsFunc(api.APIResources, func(r metav1.APIResource) bool { return r.Name == cozystack.Templates }) {
		return nil, nil
	}
	for next := ""; ; {
		var page struct {
			Metadata metav1.ListMeta
			Items    []credentialTemplate
		}
		body, err := client.Get().AbsPath(cozystack.TemplatesAPI, cozystack.Templates).Param("limit", "500").Param("continue", next).
			SetHeader("Accept", "application/json").DoRaw(ctx)
		if err = cmp.Or(err, json.Unmarshal(body, &page)); err != nil {
			return nil, err
		}
		if templates, next = append(templates, page.Items...), page.Metadata.Continue; next == "" {
			return templates, nil
		}
	}
}

// compareCozystack adds its doubts and its result to the report. It returns nil if there is nothing to compare.
func compareCozystack(ctx context.Context, mintlog *connect.Installation, o historyverify.Options, report *historyverify.Report) (*cozystackReport, error) {
	templates, err := listTemplates(ctx, mintlog)
	if apierrors.IsForbidden(err) {
		report.Log.Doubts = append(report.Log.Doubts, archive.Doubt{
			Reason: reasonCozystackHistory, Message: "Cozystack's histories were not compared: you lack the permission to list credentialtemplates.cozystack.io",
		})
		markInconclusive(report)
		return nil, nil
	}
	if err != nil {
		return nil, fmt.Errorf("read the CredentialTemplates: %w", err)
	}
	if len(templates) == 0 {
		return nil, nil
	}
	c := &cozystackCheck{options: o, report: report, users: live.SettingsOf(mintlog).Cozystack}
	if err := c.readLog(ctx, templates); err != nil {
		return nil, err
	}
	c.result = cozystackReport{Accounts: len(templates), Contradicted: []contradiction{}}
	for i := range templates {
		c.compare(&templates[i])
	}
	if len(c.result.Contradicted) > 0 {
		report.Result = historyverify.Tampered
	}
	return &c.result, nil
}

func markInconclusive(report *historyverify.Report) {
	if report.Result == historyverify.Intact {
		report.Result = historyverify.Inconclusive
	}
}

type cozystackCheck struct {
	options historyverify.Options
	users   cozystack.Users
	report  *historyverify.Report
	result  cozystackReport

	changes   map[[2]string][]*attribution.Change // near an entry, by namespace and credential
	coverage  coverage.Coverage
	watermark time.Time
}

func (c *cozystackCheck) readLog(ctx context.Context, templates []credentialTemplate) error {
	o, histories := &c.options, map[[2]string][]asserted.Entry{}
	q := change.Query{Start: o.Now}
	for _, t := range templates {
		histories[[2]string{t.Metadata.Namespace, t.Metadata.Name}] = t.Status.History
		for _, entry := range t.Status.History {
			if entry.IsRequested() && entry.At.Before(q.Start) {
				q.Start = entry.At
			}
		}
	}
	q.Start = q.Start.Add(-attribution.CommitAfter)
	source := &live.Source{Archive: o.Archive, Record: o.Record, Deadline: o.Deadline}
	covered, err := source.Coverage(ctx, q, o.Now)
	if err != nil {
		return err
	}
	c.coverage, c.watermark, c.changes = covered.Coverage, covered.End, map[[2]string][]*attribution.Change{}
	closed := slices.DeleteFunc(slices.Clone(o.Record.Gaps), gap.Gap.Open)
	for _, g := range coverage.Unsigned(closed) {
		c.coverage.Exclude(coverage.OfGap(g))
	}
	if covered.Unproven || len(covered.Unprobed) > 0 || len(o.Record.TrustedKeys()) == 0 {
		c.coverage.Exclude(coverage.Span{Cause: coverage.NotChecked})
	}
	join := attribution.JoinOptions{Now: o.Now, Deadline: covered.Deadline}
	return source.Changes(ctx, q, attribution.Components(o.OwnUsers).WithCozystack(c.users), join, func(found *attribution.Change) error {
		namespace, credential := found.Event.Account()
		key := [2]string{namespace, credential}
		if found.Event.Eligible() && slices.ContainsFunc(histories[key], func(entry asserted.Entry) bool { return entry.IsNear(found) }) {
			c.changes[key] = append(c.changes[key], found)
		}
		return nil
	})
}

func (c *cozystackCheck) compare(t *credentialTemplate) {
	namespace, credential := t.Metadata.Namespace, t.Metadata.Name
	log := asserted.Log{
		Changes: c.changes[[2]string{namespace, credential}], Watermark: c.watermark, APIUser: cmp.Or(c.users.API, cozystack.DefaultUsers.API),
		Coverage: &c.coverage, Now: c.options.Now,
	}
	for _, f := range log.Compare(t.Status.History, t.Metadata.CreationTimestamp) {
		switch f.Outcome {
		case asserted.Confirmed:
			c.result.Confirmed++
		case asserted.Contradicted:
			c.result.Contradicted = append(c.result.Contradicted, contradiction{namespace, credential, f.Entry, loggedRequests(f.Instead)})
		case asserted.InTransit:
		default:
			c.doubt(namespace, credential, f)
		}
	}
}

// doubt reports an entry, unless it precedes the checked range.
func (c *cozystackCheck) doubt(namespace, credential string, f asserted.Finding) {
	spans := c.coverage.Within(f.Window()).Missing
	hasExpired := slices.ContainsFunc(spans, func(span coverage.Span) bool { return span.Cause == coverage.Retention })
	if hasExpired || f.At.Before(c.options.Since) {
		return
	}
	reason := reasonCozystackHistory
	if len(spans) > 0 && !slices.ContainsFunc(spans, func(span coverage.Span) bool { return span.Cause != coverage.AcceptedGap }) {
		reason = historyverify.ReasonAcceptedGap
	}
	c.report.Unverified = append(c.report.Unverified, historyverify.Unverified{
		Namespace: namespace, Credential: credential, Reason: reason,
		Message: "Cozystack's history has a " + describeEntry(f.Entry, "") + ": " + cozystackDoubts[f.Outcome],
	})
	markInconclusive(c.report)
}

func loggedRequests(changes []*attribution.Change) []loggedRequest {
	requests := []loggedRequest{}
	for _, c := range changes {
		entry := asserted.Entry{Operation: ledger.Operation(c.Class.Action), At: c.Event.RequestReceivedTimestamp, By: c.Event.EffectiveUser()}
		requests = append(requests, loggedRequest{entry, match.Impersonator(&c.Event)})
	}
	return requests
}

func describeEntry(entry asserted.Entry, impersonator string) string {
	return fmt.Sprintf("%s by %s at %s", strings.ToLower(string(entry.Operation)), printable.Actor(entry.By, impersonator), cli.UTC(entry.At))
}

func (r *cozystackReport) rows() [][]string {
	rows := [][]string{{"COZYSTACK'S HISTORY", "SHOWS", "THE LOG SAYS"}}
	if r == nil {
		return rows
	}
	for _, c := range r.Contradicted {
		var logged []string
		for _, request := range c.Logged {
			logged = append(logged, describeEntry(request.Entry, request.ImpersonatedBy))
		}
		says := cmp.Or(strings.Join(logged, "; "), "no such request")
		rows = append(rows, []string{printable.Word(c.Namespace) + "/" + printable.Word(c.Credential), describeEntry(c.Shown, ""), says})
	}
	return rows
}

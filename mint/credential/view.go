package credential

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/mintlog/mintlog/internal/annotation"
	"github.com/mintlog/mintlog/internal/coverage"
	"github.com/mintlog/mintlog/internal/match"
	"github.com/mintlog/mintlog/mint/accountsecret"
	"github.com/mintlog/mintlog/mint/api/v1alpha1"
	"github.com/mintlog/mintlog/mint/informers"
	"github.com/mintlog/mintlog/store/attribution"
	"github.com/mintlog/mintlog/store/event"
	"github.com/mintlog/mintlog/store/gap"
	"github.com/mintlog/mintlog/store/history"
	"github.com/mintlog/mintlog/store/ledger"
)

// Settling is how long an operation may wait for its audit event before it counts as unattributed, by default.
const Settling = attribution.DefaultDeadline

// secretName is the account Secret of a credential.
func secretName(credential string) string { return credential + event.AccountSecretSuffix }

// view is the credential of an account Secret. That its kind is not served for now is told there: the account is still the
// tenant's, and so is its history.
func (s *Storage) view(ctx context.Context, secret *corev1.Secret) *v1alpha1.Credential {
	c, newest := s.viewer.view(secret)
	s.addRotation(ctx, secret, c)
	served, err := servedDefinition(s.cluster, secret.Labels[accountsecret.KindLabel])
	if err != nil {
		c.Status.Findings = append(c.Status.Findings, v1alpha1.Finding{
			Type: v1alpha1.FindingNotServed, Message: err.Error() + ": it cannot be minted until a platform administrator fixes the definition",
		})
		return c
	}
	c.Spec.NextFormat = served.Block.Format.Name
	if c.Spec.Format == "" { // the ledger does not say
		c.Spec.Format = served.Block.Format.Name
	}
	name, _, _ := accountsecret.Split(secret.Name)
	if release, ok := s.cluster.Release(secret.Namespace, name); ok && c.Status.Password.At != nil {
		c.Status.Password.Waiting = waiting(release, served.Block, secret.Name, c.Status.Password.At.Time)
	}
	if why := keptByChart(secret); why != "" {
		c.Status.Password.Waiting = why
	}
	c.Status.Engine = s.engine(ctx, secret, newest, c, served.Block.Status)
	return c
}

// servedDefinition is the definition of a kind whose credentials are served.
func servedDefinition(c *informers.Cluster, kind string) (*informers.Definition, error) {
	definition, ok := c.Definition(kind)
	switch {
	case !ok:
		return nil, fmt.Errorf("no ApplicationDefinition defines the kind %q", kind)
	case definition.Err != nil:
		return nil, fmt.Errorf("the credentials of kind %q are not served: %w", kind, definition.Err)
	case !definition.HasBlock:
		return nil, fmt.Errorf("the ApplicationDefinition of kind %q has no spec.credentials", kind)
	}
	return definition, nil
}

// A viewer reads credentials out of account Secrets.
type viewer struct {
	now       func() time.Time
	retention time.Duration
	deadline  time.Duration // of attribution; 0: Settling
	gaps      Gaps          // nil: none is known of
}

// pendingFor is how long an operation without an audit event is Pending.
func (v viewer) pendingFor() time.Duration { return cmp.Or(v.deadline, Settling) }

// Gaps tell where parts of the audit log are known to be missing. They are asked at every read, so they answer from
// memory, also while what they know it from is down.
type Gaps interface {
	// OpenGaps are those that no replay has closed.
	OpenGaps() []gap.Gap
}

// view is the credential of an account Secret, and the newest entry of its ledger, zero if there is none. Of what stands in
// the history annotation it shows only what agrees with the ledger: a name must have the digest that the ledger holds, or it
// is not shown.
func (v viewer) view(secret *corev1.Secret) (*v1alpha1.Credential, ledger.Entry) {
	c := &v1alpha1.Credential{
		ObjectMeta: metav1.ObjectMeta{
			Name:              strings.TrimSuffix(secret.Name, event.AccountSecretSuffix),
			Namespace:         secret.Namespace,
			UID:               secret.UID,
			ResourceVersion:   secret.ResourceVersion,
			CreationTimestamp: secret.CreationTimestamp,
			DeletionTimestamp: secret.DeletionTimestamp,
			Labels:            applicationLabels(secret),
		},
		Spec: v1alpha1.CredentialSpec{
			Application: v1alpha1.ApplicationReference{Kind: secret.Labels[accountsecret.KindLabel], Name: secret.Labels[accountsecret.NameLabel]},
			Username:    accountsecret.Username(secret),
		},
	}
	book, err := ledger.Parse(secret.Annotations[ledger.Annotation])
	if err != nil {
		c.Status.Password.Origin = origin(secret)
		c.Status.Findings = []v1alpha1.Finding{{
			Type:    string(history.FindingBrokenLedger),
			Message: "the account's ledger cannot be read; the next mint or revoke starts a new one",
		}}
		setAge(c)
		return c, ledger.Entry{}
	}
	written := readHistory(secret)
	skewed := slices.ContainsFunc(written.Findings, func(f history.Finding) bool { return f.Type == history.FindingSkewed })
	if skewed {
		written.Findings = withoutForgottenRequests(written.Findings, book)
	}
	newest := book.Newest()
	at := metav1.NewMicroTime(newest.At)
	c.Spec.Format = newest.Format
	c.Status.Password = v1alpha1.PasswordStatus{Origin: newest.Operation.Origin(), At: &at, Revision: newest.Revision}
	c.Status.History = v.operations(book, written)
	if book.StoredDigest(newest.AuditID, secret.Data[corev1.BasicAuthPasswordKey]) != newest.Stored {
		writers := written.PossibleWriters()
		c.Status.Findings = []v1alpha1.Finding{outOfBand(newest.Revision, writers, skewed)}
		for _, w := range writers {
			c.Status.Writers = append(c.Status.Writers, v1alpha1.Writer(w))
		}
	} else {
		c.Status.Password.By, c.Status.Password.ImpersonatedBy = c.Status.History[0].By, c.Status.History[0].ImpersonatedBy
	}
	for _, w := range annotation.ParseWrites(secret.Annotations[annotation.DirectWrites]) {
		c.Status.DirectWrites = append(c.Status.DirectWrites, v1alpha1.DirectWrite{At: metav1.NewMicroTime(w.At), By: w.By, ImpersonatedBy: w.ImpersonatedBy})
	}
	c.Status.Findings = append(c.Status.Findings, v.findings(written, newest, &c.Status)...)
	setAge(c)
	return c, newest
}

// setAge publishes the password's age for clients that are not written in Go.
func setAge(c *v1alpha1.Credential) {
	age := ageOf(c)
	if c.Status.Password.Age = age.State; !age.Changed.IsZero() {
		c.Status.Password.ChangedAt = new(metav1.NewMicroTime(age.Changed))
	}
}

func applicationLabels(secret *corev1.Secret) map[string]string {
	labels := map[string]string{}
	for _, key := range []string{accountsecret.KindLabel, accountsecret.GroupLabel, accountsecret.NameLabel} {
		if value, ok := secret.Labels[key]; ok {
			labels[key] = value
		}
	}
	return labels
}

// origin is the word on the Secret, for want of a ledger that says it.
func origin(secret *corev1.Secret) string {
	switch word := secret.Annotations[ledger.OriginAnnotation]; word {
	case ledger.OriginNotIssued, ledger.OriginMigrated, ledger.OriginMinted, ledger.OriginRevoked:
		return word
	}
	return "Unknown"
}

// readHistory is the history annotation, the empty history if it cannot be read: what the projector has not said, or
// somebody overwrote, attributes nothing.
func readHistory(secret *corev1.Secret) history.History {
	h, err := history.Parse(secret.Annotations[history.Annotation])
	if err != nil {
		return history.History{}
	}
	return h.Reworded()
}

// operations are the newest entries of the ledger, each with its attribution.
func (v viewer) operations(book ledger.Ledger, written history.History) []v1alpha1.Operation {
	matched := map[string]history.Entry{}
	for _, e := range written.Entries {
		matched[e.ID] = e
	}
	newest := book.Entries[:min(len(book.Entries), history.MaxEntries)]
	operations := make([]v1alpha1.Operation, 0, len(newest))
	for _, entry := range newest {
		o := v1alpha1.Operation{
			ID: entry.ID, Revision: entry.Revision, Operation: string(entry.Operation), At: metav1.NewMicroTime(entry.At), Logged: entry.Logged,
		}
		if !entry.Operation.ByPlatform() {
			o.JoinKey = match.JoinKey(entry.ID, entry.AuditID)
		}
		match, ok := matched[entry.ID]
		if ok && match.Revision == entry.Revision && book.Confirms(entry, match.By) {
			o.Attribution = string(history.AuditLog)
			o.By, o.ImpersonatedBy, o.Response = match.By, match.ImpersonatedBy, string(match.Response)
		} else {
			o.Attribution = string(v.unmatched(entry))
		}
		operations = append(operations, o)
	}
	return operations
}

// unmatched is the attribution of an entry that no event attributes: by its age alone.
func (v viewer) unmatched(entry ledger.Entry) history.Attribution {
	age := v.now().Sub(entry.At)
	switch {
	case entry.Operation.ByPlatform():
		return history.Platform
	case coverage.IsPostdated(entry.At, v.now()):
		return history.Unattributed
	case age < v.pendingFor():
		return history.Pending
	case age > v.retention:
		return history.Expired
	default:
		return history.Unattributed
	}
}

// findings are the projector's, and those that depend on time or on nothing having come.
func (v viewer) findings(written history.History, newest ledger.Entry, status *v1alpha1.CredentialStatus) []v1alpha1.Finding {
	var all []v1alpha1.Finding
	isOutOfBand := slices.ContainsFunc(status.Findings, func(f v1alpha1.Finding) bool { return f.Type == string(history.FindingOutOfBand) })
	for i, o := range status.History {
		change := coverage.Change{Stored: o.At.Time, IsCurrent: o.Revision == newest.Revision && !isOutOfBand}
		if len(status.DirectWrites) > 0 {
			change.LastDirectWrite = status.DirectWrites[0].At.Time
		}
		if v.isNotLogged(o, written.Findings, change) {
			status.History[i].Attribution = v1alpha1.AttributionNotLogged
			continue
		}
		all = append(all, v.unnamedFindings(o, written.Findings, change)...)
	}
	for _, f := range written.Findings {
		if writtenByProjector[f.Type] {
			all = append(all, v1alpha1.Finding{Type: string(f.Type), Revision: f.Revision, Message: annotation.ShownMessage(f, newest)})
		}
	}
	return all
}

// maxSkew is the largest difference between the clocks that explains an Uncommitted finding.
const maxSkew = time.Hour

// withoutForgottenRequests leaves out the Uncommitted findings that a skewed clock explains. If the audit log is ahead,
// the requests of the entries that the ledger dropped last appear to follow its oldest entry. Each dropped entry explains
// one finding, and the oldest findings come last.
func withoutForgottenRequests(all []history.Finding, book ledger.Ledger) []history.Finding {
	var kept []history.Finding
	forgotten := book.Oldest().Revision - 1
	for _, f := range slices.Backward(all) {
		if received, ok := annotation.UncommittedAt(f); ok && forgotten > 0 && received.Sub(book.Oldest().At) <= maxSkew {
			forgotten--
		} else {
			kept = append(kept, f)
		}
	}
	slices.Reverse(kept)
	return kept
}

// writtenByProjector are the findings that the history annotation may hold; the others are ours to compute.
var writtenByProjector = map[history.FindingType]bool{
	history.FindingMismatch:    true,
	history.FindingConflict:    true,
	history.FindingSkewed:      true,
	history.FindingUncommitted: true,
	history.FindingRestored:    true,
}

// outOfBand is the finding for a password that the newest operation did not write. It names a user only if there is no
// other candidate.
func outOfBand(revision int64, writers []history.Writer, skewed bool) v1alpha1.Finding {
	finding := v1alpha1.Finding{Type: string(history.FindingOutOfBand), Revision: revision}
	names := make([]string, len(writers))
	for i, w := range writers {
		if names[i] = strconv.Quote(w.By); w.ImpersonatedBy != "" {
			names[i] = strconv.Quote(w.ImpersonatedBy) + actingAs + names[i]
		}
	}
	switch len(writers) {
	case 0:
		finding.Message = "the audit log has no write of the Secret that explains the stored password"
		if skewed { // the projector orders writes and operations by time
			finding.Message = `the write that set the stored password cannot be identified, because the clocks of kube-apiserver and mintlog differ; "mintlog who" lists the writes`
		}
	case 1:
		finding.By, finding.ImpersonatedBy = writers[0].By, writers[0].ImpersonatedBy
		finding.Message = "the audit log has a direct write of the Secret by " + names[0]
	default:
		finding.Message = "the audit log does not show which write of the Secret set the password; the candidates are " + strings.Join(names, " and ")
		if len(writers) >= annotation.MaxWriters {
			finding.Message += `, and any earlier writer that "mintlog who" lists`
		}
	}
	return finding
}

package credential

import (
	"context"
	"slices"
	"strconv"
	"strings"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/util/duration"

	"github.com/mintlog/mintlog/mint/api/v1alpha1"
	"github.com/mintlog/mintlog/store/history"
)

var columns = []metav1.TableColumnDefinition{
	{Name: "Name", Type: "string", Format: "name", Description: "The credential's name, <release>.<account>."},
	{Name: "Username", Type: "string", Description: "The login, as the application declares it."},
	{Name: "Origin", Type: "string", Description: "Where the password came from: NotIssued, Migrated, Minted or Revoked."},
	{Name: "Engine", Type: "string", Description: "Whether the application has the password: Applied, Pending, Failed or Unknown."},
	{Name: "Last Change", Type: "string", Description: "How long ago the password was last changed."},
	{Name: "By", Type: "string", Description: "Who last changed the password, according to the audit log."},
	{Name: "Findings", Type: "string", Description: "Discrepancies between the ledger, the Secret and the audit log."},
	{Name: "Age", Type: "string", Description: "How long ago the account was created."},
	{Name: "Revision", Type: "integer", Priority: 1, Description: "The revision of the latest operation."},
	{Name: "Format", Type: "string", Priority: 1, Description: "How the password is stored."},
	{Name: "Target", Type: "string", Priority: 1, Description: "The Secret of the login's declared rotation."},
	{Name: "Newer", Type: "string", Priority: 1, Description: "Which login of that rotation has the newer minted password."},
	{Name: "Rotated", Type: "string", Priority: 1, Description: "How long ago that password was minted."},
	{Name: "Rotated By", Type: "string", Priority: 1, Description: "Who minted it, according to the audit log."},
	{Name: "Due", Type: "string", Priority: 1, Description: "The day on which the next rotation is due, in UTC."},
}

// ConvertToTable prints what `kubectl get credentials` shows.
func (s *Storage) ConvertToTable(_ context.Context, object runtime.Object, options runtime.Object) (*metav1.Table, error) {
	table := &metav1.Table{}
	switch o := object.(type) {
	case *v1alpha1.CredentialList:
		table.ListMeta = o.ListMeta
		for i := range o.Items {
			table.Rows = append(table.Rows, s.row(&o.Items[i]))
		}
	case *v1alpha1.Credential:
		table.ResourceVersion = o.ResourceVersion
		table.Rows = append(table.Rows, s.row(o))
	}
	if o, ok := options.(*metav1.TableOptions); !ok || !o.NoHeaders {
		table.ColumnDefinitions = columns
	}
	return table, nil
}

func (s *Storage) row(c *v1alpha1.Credential) metav1.TableRow {
	return metav1.TableRow{
		Cells: append([]any{
			c.Name, v1alpha1.Short(c.Spec.Username), c.Status.Password.Origin, engineState(c), s.lastChange(c), by(c), findingTypes(c),
			s.age(c.CreationTimestamp.Time), c.Status.Password.Revision, c.Spec.Format,
		}, s.rotationCells(c)...),
		Object: runtime.RawExtension{Object: c},
	}
}

func (s *Storage) rotationCells(c *v1alpha1.Credential) []any {
	const none = "<none>"
	r := c.Status.Rotation
	switch {
	case r == nil:
		return []any{none, none, none, none, none}
	case r.RotatedAt == nil:
		return []any{c.Spec.TargetSecret, none, unknown, unknown, unknown}
	}
	rotatedBy := unknown
	if r.RotatedBy != "" {
		rotatedBy = actorName(r.RotatedBy, r.ImpersonatedBy)
	}
	return []any{c.Spec.TargetSecret, r.Newer, s.age(r.RotatedAt.Time), rotatedBy, r.DueAt.UTC().Format(time.DateOnly)}
}

func engineState(c *v1alpha1.Credential) string {
	if c.Status.Engine == nil {
		return v1alpha1.EngineUnknown
	}
	return c.Status.Engine.State
}

func (s *Storage) lastChange(c *v1alpha1.Credential) string {
	return s.age(ageOf(c).Changed)
}

const unknown = "<unknown>"

func (s *Storage) age(t time.Time) string {
	if t.IsZero() {
		return unknown
	}
	return duration.HumanDuration(s.viewer.now().Sub(t))
}

// by is who asked for the newest operation; where nobody is named, the attribution in brackets says why. A password that
// somebody wrote since is not that one's, but of one of the Secret's writers.
func by(c *v1alpha1.Credential) string {
	for _, f := range c.Status.Findings {
		if f.Type != string(history.FindingOutOfBand) {
			continue
		}
		if len(c.Status.Writers) == 0 {
			return "<by hand>"
		}
		var candidates []string
		for _, w := range c.Status.Writers {
			candidates = append(candidates, actorName(w.By, w.ImpersonatedBy))
		}
		return strings.Join(candidates, alternative)
	}
	if len(c.Status.History) == 0 {
		return unknown
	}
	o := c.Status.History[0]
	isItsGap := func(f v1alpha1.Finding) bool { return f.Type == string(history.FindingGap) && f.Revision == o.Revision }
	if o.By == "" && slices.ContainsFunc(c.Status.Findings, isItsGap) {
		return "<not known yet>"
	}
	if o.Attribution == v1alpha1.AttributionNotLogged {
		return "<not logged>"
	}
	if o.By == "" {
		return "<" + strings.ToLower(o.Attribution) + ">"
	}
	return actorName(o.By, o.ImpersonatedBy)
}

func actorName(user, impersonator string) string {
	if impersonator == "" {
		return named(user)
	}
	return named(impersonator) + actingAs + named(user)
}

const actingAs, alternative = ", acting as ", " or "

// named is a user's name, in quotes where it looks like words of the table's own, for nobody is called <platform>, or like
// another name.
func named(user string) string {
	if strings.HasPrefix(user, "<") || strings.HasPrefix(user, `"`) || strings.Contains(user, actingAs) || strings.Contains(user, alternative) ||
		strings.Contains(user, v1alpha1.Cut) || strings.TrimSpace(user) != user {
		user = strconv.QuoteToASCII(user)
	}
	return v1alpha1.Short(user)
}

// findingTypes lists each type once, in the order of the findings.
func findingTypes(c *v1alpha1.Credential) string {
	if len(c.Status.Findings) == 0 {
		return "<none>"
	}
	var types []string
	for _, f := range c.Status.Findings {
		if !slices.Contains(types, f.Type) {
			types = append(types, f.Type)
		}
	}
	return strings.Join(types, ",")
}

package client

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/mintlog/mintlog/mint/api/v1alpha1"
)

func TestPasswordAge(t *testing.T) {
	const day, limit = 24 * time.Hour, 90 * 24 * time.Hour
	now := time.Date(2026, 6, 1, 0, 0, 0, 0, time.UTC)
	ago := func(d time.Duration) time.Time { return now.Add(-d) }
	status := func(origin string, age time.Duration) v1alpha1.CredentialStatus {
		return v1alpha1.CredentialStatus{Password: v1alpha1.PasswordStatus{Origin: origin, At: new(metav1.NewMicroTime(ago(age)))}}
	}
	overwritten := func(origin string, writes ...time.Duration) v1alpha1.CredentialStatus {
		s := status(origin, 200*day)
		s.Findings, s.Writers = []v1alpha1.Finding{{Type: "OutOfBand"}}, []v1alpha1.Writer{{By: "root"}}
		for _, age := range writes {
			s.DirectWrites = append(s.DirectWrites, v1alpha1.DirectWrite{At: metav1.NewMicroTime(ago(age))})
		}
		return s
	}
	for name, c := range map[string]struct {
		status         v1alpha1.CredentialStatus
		want           Age
		overdue, maybe bool
	}{
		"minted recently":      {status("Minted", day), Age{"Known", ago(day), false}, false, false},
		"minted at the limit":  {status("Minted", limit), Age{"Known", ago(limit), false}, false, false},
		"minted long ago":      {status("Minted", 91*day), Age{"Known", ago(91 * day), false}, true, true},
		"revoked":              {status("Revoked", 91*day), Age{"None", ago(91 * day), false}, false, false},
		"never issued":         {status("NotIssued", 91*day), Age{"None", ago(91 * day), false}, false, false},
		"migrated recently":    {status("Migrated", day), Age{"Unknown", ago(day), false}, false, true},
		"migrated long ago":    {status("Migrated", 91*day), Age{"Unknown", ago(91 * day), false}, true, true},
		"a future origin":      {status("Imported", day), Age{"Unknown", ago(day), false}, false, true},
		"unreadable ledger":    {v1alpha1.CredentialStatus{Password: v1alpha1.PasswordStatus{Origin: "Revoked"}}, Age{State: "Unknown"}, false, true},
		"written after a mint": {overwritten("Minted", day, 100*day), Age{"Unknown", ago(day), true}, false, true},
		"written when revoked": {overwritten("Revoked", 100*day), Age{"Unknown", ago(100 * day), true}, true, true},
		"write not logged":     {overwritten("Minted"), Age{State: "Unknown", Overwritten: true}, false, true},
		"only an older write":  {overwritten("Minted", 300*day), Age{State: "Unknown", Overwritten: true}, false, true},
	} {
		t.Run(name, func(t *testing.T) {
			age := AgeOf(&v1alpha1.Credential{Status: c.status})
			assert.Equal(t, c.want, age)
			assert.Equal(t, c.overdue, age.Overdue(now, limit))
			assert.Equal(t, c.maybe, age.MayBeOverdue(now, limit))
		})
	}
}

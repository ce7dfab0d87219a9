package credential

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/mintlog/mintlog/mint/api/v1alpha1"
)

func TestPasswordAge(t *testing.T) {
	const day = 24 * time.Hour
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
		status v1alpha1.CredentialStatus
		want   passwordAge
	}{
		"minted":               {status("Minted", day), passwordAge{"Known", ago(day), false}},
		"revoked":              {status("Revoked", 91*day), passwordAge{"None", ago(91 * day), false}},
		"never issued":         {status("NotIssued", 91*day), passwordAge{"None", ago(91 * day), false}},
		"migrated":             {status("Migrated", day), passwordAge{"Unknown", ago(day), false}},
		"a future origin":      {status("Imported", day), passwordAge{"Unknown", ago(day), false}},
		"unreadable ledger":    {v1alpha1.CredentialStatus{Password: v1alpha1.PasswordStatus{Origin: "Revoked"}}, passwordAge{State: "Unknown"}},
		"written after a mint": {overwritten("Minted", day, 100*day), passwordAge{"Unknown", ago(day), true}},
		"written when revoked": {overwritten("Revoked", 100*day), passwordAge{"Unknown", ago(100 * day), true}},
		"write not logged":     {overwritten("Minted"), passwordAge{State: "Unknown", Overwritten: true}},
		"only an older write":  {overwritten("Minted", 300*day), passwordAge{State: "Unknown", Overwritten: true}},
	} {
		t.Run(name, func(t *testing.T) {
			assert.Equal(t, c.want, ageOf(&v1alpha1.Credential{Status: c.status}))
		})
	}
}

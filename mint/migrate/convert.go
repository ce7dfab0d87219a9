package migrate

import (
	"context"
	"errors"
	"fmt"
	"strings"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/mintlog/mintlog/mint/accountsecret"
	"github.com/mintlog/mintlog/mint/definition"
	"github.com/mintlog/mintlog/store/ledger"
)

// Plan says what Convert would do, by asking kube-apiserver for all of it in dry runs. It returns what would be left out.
func (m *Migration) Plan(ctx context.Context) ([]Note, error) {
	left, err := m.each(ctx, m.Namespaces, func(ctx context.Context, a *application) []Note {
		notes := []Note{a.note("", fmt.Sprintf("%s, chart %s %s", a.state, a.chart, a.version))}
		if others := a.others(); len(others) > 0 && a.kept.Labels[accountsecret.TenantLabel] == "true" {
			notes = append(notes, a.note("", fmt.Sprintf("tenants can read other passwords in the Secret %s: %s", a.kept.Name, strings.Join(others, ", "))))
		}
		for _, exposure := range a.exposures() {
			notes = append(notes, a.note("", exposure))
		}
		for _, of := range a.accounts {
			if of.secret != nil && a.objection(of) == "" {
				notes = append(notes, a.note(of.Name, "has an account Secret"))
			}
		}
		return append(notes, m.convert(ctx, a, "can be converted", metav1.DryRunAll)...)
	})
	return left.sorted(), err
}

// Convert gives each account that has none an account Secret with the password that is in use, and replaces those whose
// password has changed since. It returns what is left out.
func (m *Migration) Convert(ctx context.Context) ([]Note, error) {
	return m.write(ctx, func(ctx context.Context, a *application) []Note { return m.convert(ctx, a, "converted") })
}

// write is each for all, and writes down what is left out.
func (m *Migration) write(ctx context.Context, do func(context.Context, *application) []Note) ([]Note, error) {
	left, err := m.each(ctx, m.Namespaces, do)
	if err == nil {
		err = m.keep(ctx, left)
	}
	return left.sorted(), err
}

func (m *Migration) convert(ctx context.Context, a *application, done string, dryRun ...string) []Note {
	if err := m.record(ctx, a, dryRun); err != nil {
		return append(a.notes, a.leave("", fmt.Sprintf("not converted, because the Secret %s cannot be annotated: %s", a.kept.Name, answer(err))))
	}
	notes := a.notes
	for _, of := range a.accounts {
		var err error
		var outcome string
		if of.secret == nil {
			outcome, err = done, m.convertAccount(ctx, a, of, dryRun)
		} else if err = m.verify(ctx, a, of); errors.Is(err, errChanged) {
			outcome, err = done+" again, because its password changed", m.convertAccount(ctx, a, of, dryRun)
		} else if of.replaced() && of.key != "" && !a.reads(of) {
			outcome = stillWorks
		}
		if err != nil {
			notes = append(notes, a.leave(of.Name, err.Error()))
		} else if outcome != "" {
			notes = append(notes, a.note(of.Name, outcome))
		}
	}
	return notes
}

const stillWorks = "it was minted or revoked, but the old password still works until the new chart runs"

// convertAccount writes an account's Secret. An outdated one is deleted first, because only the mint server may update a
// password. If the run ends in between, the account is unconverted again.
func (m *Migration) convertAccount(ctx context.Context, a *application, of account, dryRun []string) error {
	secret, err := m.newSecret(ctx, a, of)
	if err != nil {
		return err
	}
	if a.block.Format.Kind == definition.Webhook {
		annotations := map[string]any{receiptPrefix + of.Segment: receipt(secret, string(a.kept.Data[of.key]))}
		err = m.patch(ctx, a, map[string]any{"annotations": annotations}, nil, dryRun...)
	}
	if err == nil && of.secret != nil {
		err = m.deleteSecret(ctx, of.secret, dryRun...)
	}
	if err == nil && (of.secret == nil || len(dryRun) == 0) {
		_, err = m.Client.CoreV1().Secrets(a.Namespace).Create(ctx, secret, metav1.CreateOptions{DryRun: dryRun})
	}
	if err != nil {
		return errors.New(answer(err))
	}
	return nil
}

// Undo deletes the account Secrets that hold nothing but what Convert wrote, of applications that still have the chart
// that they had then. It returns what is left out.
func (m *Migration) Undo(ctx context.Context) ([]Note, error) { return m.write(ctx, m.undo) }

func (m *Migration) undo(ctx context.Context, a *application) (notes []Note) {
	switched := m.mayHaveSwitched(a)
	for _, of := range a.accounts {
		if of.secret == nil || !untouched(of.secret) {
			continue
		}
		if switched {
			notes = append(notes, a.leave(of.Name, "its account Secret is kept, because the application may already run a chart that reads it"))
			continue
		}
		if err := m.deleteSecret(ctx, of.secret); err != nil {
			return append(notes, a.leave(of.Name, answer(err)))
		}
		notes = append(notes, a.note(of.Name, "deleted its account Secret"))
	}
	if !switched { // the next conversion begins anew
		annotations := a.unprotected()
		annotations[recordAnnotation] = nil
		if err := m.patch(ctx, a, map[string]any{"annotations": annotations}, nil); err != nil {
			notes = append(notes, a.leave("", answer(err)))
		}
	}
	return notes
}

// untouched reports whether an account Secret holds nothing but what Convert wrote.
func untouched(s *corev1.Secret) bool {
	book, err := ledger.Parse(s.Annotations[ledger.Annotation])
	return err == nil && len(book.Entries) == 1 && book.Newest().Operation == ledger.Migrate
}

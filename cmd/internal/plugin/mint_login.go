package plugin

import (
	"context"

	"github.com/spf13/cobra"
	apierrors "k8s.io/apimachinery/pkg/api/errors"

	"github.com/mintlog/mintlog/cmd/internal/plugin/login"
	"github.com/mintlog/mintlog/mint/api/v1alpha1"
)

func (m *minting) checkLoginFlags(cmd *cobra.Command) error {
	switch {
	case m.login.Given() == "" && !cmd.Flags().Changed("timeout"):
		return nil
	case m.vault.wanted():
		return usage("a login check cannot be combined with --to-kms")
	case m.timeout <= 0:
		return usage("--timeout must be positive")
	}
	m.login.database = m.form.database
	return invalidLoginFlags(m.login.Validate())
}

// prepareLogin runs before the mint, so that an unknown engine or an unreadable CA changes nothing. It returns nil without --address.
func (m *minting) prepareLogin(ctx context.Context, c *client, name string) (*login.Account, error) {
	if m.login.Address == "" {
		return nil, nil
	}
	var spec v1alpha1.CredentialSpec
	if m.login.engine == "" {
		credential, err := c.typed.Get(ctx, name)
		if apierrors.IsNotFound(err) {
			return nil, &failure{err: err, code: exitNotFound, hint: "Nothing was changed. If the account has no Secret yet, set --engine."}
		}
		if err != nil {
			return nil, c.explain(ctx, c.call(name), err)
		}
		spec = credential.Spec
	}
	account, err := m.login.Account(spec)
	return account, invalidLoginFlags(err)
}

// awaitLogin runs after the password was delivered, so that a failed check does not lose it.
func (m *minting) awaitLogin(ctx context.Context, t terminal, account *login.Account, minted v1alpha1.MintStatus) error {
	const hint = "The password was changed and delivered. Keep it, and check it again with: kubectl credentials wait --for login"
	ctx, cancel := context.WithTimeout(ctx, m.timeout)
	defer cancel()
	account.Username = minted.Username
	err := account.WaitAccepted(ctx, minted.Password, t.sayWaiting)
	if f := unfinishedWait(err, m.timeout, hint); f != nil {
		return f
	}
	if err != nil {
		return other(hint, "%w", err)
	}
	t.say("Logged in with the new password.")
	return nil
}

package credential

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apiserver/pkg/audit"
	"k8s.io/apiserver/pkg/authentication/user"
	genericapirequest "k8s.io/apiserver/pkg/endpoints/request"

	"github.com/mintlog/mintlog/internal/match"
	"github.com/mintlog/mintlog/mint/api/v1alpha1"
	"github.com/mintlog/mintlog/store/ledger"
	"github.com/mintlog/mintlog/test/framework/auditlog"
)

func TestSenderOfARequest(t *testing.T) {
	logged := auditlog.Mint(time.Now(), 1)
	ctx := audit.WithAuditContext(match.WithAddresses(t.Context(), logged.SourceIPs))
	audit.WithAuditID(ctx, types.UID(logged.AuditID))
	ctx = genericapirequest.WithUser(ctx, &user.DefaultInfo{Name: logged.User.Username, Groups: logged.User.Groups, Extra: logged.User.Extra})
	r, err := newRequest(ctx, ledger.Mint, logged.ObjectRef.Name, &v1alpha1.CredentialMint{}, nil)
	require.NoError(t, err)
	require.Equal(t, match.SenderDigest(logged.AuditID, logged.User, logged.SourceIPs), r.sender)

	t.Run("is unknown if kube-apiserver does not log the address", func(t *testing.T) {
		r, err := newRequest(match.WithAddresses(ctx, []string{"192.0.2.1, fe80::1%eth0"}), ledger.Mint, logged.ObjectRef.Name, &v1alpha1.CredentialMint{}, nil)
		require.NoError(t, err)
		require.Empty(t, r.sender)
	})
	t.Run("is known behind a proxy", func(t *testing.T) {
		r, err := newRequest(match.WithAddresses(ctx, []string{"192.0.2.1, 127.0.0.1"}), ledger.Mint, logged.ObjectRef.Name, &v1alpha1.CredentialMint{}, nil)
		require.NoError(t, err)
		require.Equal(t, match.SenderDigest(logged.AuditID, logged.User, logged.SourceIPs), r.sender)
	})
}

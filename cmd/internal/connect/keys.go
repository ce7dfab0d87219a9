package connect

import (
	"context"
	"crypto/ed25519"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/spf13/pflag"

	"github.com/mintlog/mintlog/internal/coverage"
	"github.com/mintlog/mintlog/projector/seals"
	"github.com/mintlog/mintlog/store/archive"
	"github.com/mintlog/mintlog/store/gap"
)

// Seals reads the mintlog-seals ConfigMap.
func (i *Installation) Seals(ctx context.Context) (*seals.Record, error) {
	if i.Cluster == nil {
		return nil, errors.New("the cluster is not reachable")
	}
	ctx, cancel := context.WithTimeout(ctx, kubernetesTimeout)
	defer cancel()
	return seals.Read(ctx, i.Client.CoreV1().ConfigMaps(i.Namespace))
}

// KeyFlags select the keys that signatures are checked against.
type KeyFlags struct{ Public, Revoked keyList }

func (f *KeyFlags) Bind(flags *pflag.FlagSet) {
	flags.Var(&f.Public, "public-key", "public signing keys, separated by commas or white space; default: those in the "+seals.ConfigMapName+" ConfigMap")
	flags.Var(&f.Revoked, "revoked-key", "public keys whose private key has leaked, in addition to those revoked in the cluster")
}

// Load returns the installation's record with the flags applied. If that cannot be read, it returns the error together
// with a record that holds the flags' keys only.
func (f *KeyFlags) Load(ctx context.Context, mintlog *Installation) (*seals.Record, error) {
	record, err := mintlog.Seals(ctx)
	if err != nil {
		record = &seals.Record{}
	}
	if len(f.Public) > 0 {
		record.Keys = f.Public
	}
	record.Revoked = append(record.Revoked, f.Revoked...)
	return record, err
}

// A keyList is a repeatable flag for public keys.
type keyList []ed25519.PublicKey

func (l *keyList) Set(given string) error {
	keys, err := archive.ParsePublicKeys(given)
	*l = append(*l, keys...)
	return err
}

func (l *keyList) String() string {
	var encoded []string
	for _, key := range *l {
		encoded = append(encoded, archive.EncodePublicKey(key))
	}
	return strings.Join(encoded, ",")
}

func (l *keyList) Type() string { return "strings" }

// ReadGaps returns the gaps that the projector copied to the mintlog-seals ConfigMap.
func (f *ClusterFlags) ReadGaps(ctx context.Context) ([]gap.Gap, error) {
	mintlog, err := f.FindInstallation(ctx, "gaps")
	if err != nil {
		return nil, err
	}
	record, err := mintlog.Seals(ctx)
	if err != nil {
		return nil, err
	}
	if !record.HasGaps {
		return nil, fmt.Errorf("the %s ConfigMap has no list of gaps: check that the projector is running", seals.ConfigMapName)
	}
	return coverage.Assess(record.Gaps, record.Probing, time.Now()).Gaps, nil
}

package main

import (
	"context"
	"crypto/ed25519"
	"encoding/json"
	"errors"
	"fmt"
	"strings"

	"github.com/spf13/pflag"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	corev1client "k8s.io/client-go/kubernetes/typed/core/v1"

	"github.com/mintlog/mintlog/cmd/printable"
	"github.com/mintlog/mintlog/projector/seals"
	"github.com/mintlog/mintlog/store/archive"
	"github.com/mintlog/mintlog/store/gap"
	"github.com/mintlog/mintlog/store/stream"
)

// recordSeals is the component that keeps the mintlog-seals ConfigMap up to date.
func recordSeals(p runtime, s *stream.Stream, configMaps corev1client.ConfigMapInterface, refold ...func(context.Context, string, string) error) part {
	refold = append(refold, func(context.Context, string, string) error { return errors.ErrUnsupported })
	return (&seals.Recorder{Stream: s, ConfigMaps: configMaps, Refold: refold[0], Log: p.log}).Run
}

// seals reads the mintlog-seals ConfigMap.
func (i *installation) seals(ctx context.Context) (*seals.Record, error) {
	if i.cluster == nil {
		return nil, errors.New("the cluster is not reachable")
	}
	ctx, cancel := context.WithTimeout(ctx, kubernetesTimeout)
	defer cancel()
	return seals.Read(ctx, i.client.CoreV1().ConfigMaps(i.namespace))
}

// keyFlags select the keys that signatures are checked against.
type keyFlags struct{ public, revoked keyList }

func (f *keyFlags) bind(flags *pflag.FlagSet) {
	flags.Var(&f.public, "public-key", "public signing keys, separated by commas or white space; default: those in the "+seals.ConfigMapName+" ConfigMap")
	flags.Var(&f.revoked, "revoked-key", "public keys whose private key has leaked, in addition to those revoked in the cluster")
}

// load returns the installation's record with the flags applied. If that cannot be read, it returns the error together
// with a record that holds the flags' keys only.
func (f *keyFlags) load(ctx context.Context, mintlog *installation) (*seals.Record, error) {
	record, err := mintlog.seals(ctx)
	if err != nil {
		record = &seals.Record{}
	}
	if len(f.public) > 0 {
		record.Keys = f.public
	}
	record.Revoked = append(record.Revoked, f.revoked...)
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

// describeGap is "SOURCE from TIME until TIME (REASON)", safe for a terminal.
func describeGap(g gap.Gap) string { return gapExtent(g) + " (" + printable.Escape(g.Reason) + ")" }

func gapExtent(g gap.Gap) string {
	if g.From.IsZero() {
		return printable.Name(g.Source) + " until " + utc(g.End())
	}
	return printable.Name(g.Source) + " from " + utc(g.From) + " until " + utc(g.End())
}

const sealsRecord, gapsKey = seals.ConfigMapName, "gaps.json"

// record is that ConfigMap; an empty one where there is none.
func (i *installation) record(ctx context.Context) (*corev1.ConfigMap, error) {
	record, err := i.client.CoreV1().ConfigMaps(i.namespace).Get(ctx, sealsRecord, metav1.GetOptions{})
	if err != nil && !apierrors.IsNotFound(err) {
		return nil, fmt.Errorf("read the ConfigMap %s: %w", sealsRecord, err)
	}
	return record, nil
}

// readRecord reads what it has under a key; nothing if that is not there.
func readRecord(record *corev1.ConfigMap, key string, into any) error {
	text, ok := record.Data[key]
	if !ok {
		return nil
	}
	if err := json.Unmarshal([]byte(text), into); err != nil {
		return fmt.Errorf("the ConfigMap %s is not readable: %w", sealsRecord, err)
	}
	return nil
}

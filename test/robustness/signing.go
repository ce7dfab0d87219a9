package main

import (
	"context"
	"crypto/ed25519"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/store/archive"
	"github.com/mintlog/mintlog/test/framework/victorialogs"
	"github.com/mintlog/mintlog/test/framework/wait"
)

// forger is the user that forged rows name. Nobody makes requests as this user.
const forger = "mallory"

func (h *house) keyFile() string { return filepath.Join(h.Directory(), "archive.key") }

// newKey replaces the archiver's key file, and notes the public key as an auditor would.
func (h *house) newKey() error {
	if err := os.RemoveAll(h.keyFile()); err != nil {
		return err
	}
	key, err := archive.OpenKey(h.keyFile())
	if err != nil {
		return err
	}
	h.mutex.Lock()
	defer h.mutex.Unlock()
	h.keys = append(h.keys, key.Public().(ed25519.PublicKey))
	return nil
}

func (h *house) publicKeys() []ed25519.PublicKey {
	h.mutex.Lock()
	defer h.mutex.Unlock()
	return slices.Clone(h.keys)
}

// reinstall stops all of mintlog and starts it with an empty stream, no checkpoint and a new key. The mintlog-seals
// ConfigMap stays, as the chart keeps it.
func (h *house) reinstall(ctx context.Context) error {
	h.streamChange.Lock()
	defer h.streamChange.Unlock()
	step := func() error {
		state, err := filepath.Glob(filepath.Join(h.StateDirectory(), "*"))
		streams, _ := filepath.Glob(filepath.Join(h.Directory(), disks["stream"], "jetstream"))
		if len(streams) == 0 {
			return errors.New("the JetStream directory was not found")
		}
		for _, path := range append(state, streams...) {
			err = errors.Join(err, os.RemoveAll(path))
		}
		return errors.Join(err, h.newKey())
	}
	return h.whileDown(ctx, components, step)
}

// forge inserts two unsigned copies of a successful request's row: one denied, and one by another user.
func (h *house) forge(ctx context.Context, credential string) error {
	ctx, cancel := context.WithTimeout(ctx, 10*time.Second) // the account may have no such request
	defer cancel()
	query := fmt.Sprintf(`_time:1h eventID:* objectRef.name:=%q class.outcome:=Succeeded | limit 1`, credential)
	return wait.Until(ctx, func(context.Context) error {
		return attempt(func(t require.TestingT) {
			rows := victorialogs.Rows(t, h.VictoriaLogsURL(), query)
			require.NotEmpty(t, rows)
			victorialogs.InsertUnsignedCopy(t, h.VictoriaLogsURL(), rows[0], map[string]string{"responseStatus.code": "403"})
			victorialogs.InsertUnsignedCopy(t, h.VictoriaLogsURL(), rows[0], map[string]string{"user_username": forger})
		})
	})
}

// attempt runs test helpers against a server that may be down, and returns their failure.
func attempt(do func(require.TestingT)) error {
	t, done := &failure{}, make(chan struct{})
	go func() {
		defer close(done)
		do(t)
	}()
	<-done
	return t.err
}

type failure struct{ err error }

func (f *failure) Errorf(format string, a ...any) { f.err = fmt.Errorf(format, a...) }
func (f *failure) FailNow()                       { runtime.Goexit() }

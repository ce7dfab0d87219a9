package wire

import (
	"context"
	"encoding/hex"
	"encoding/json"
	"errors"
	"io"
	"net"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/mint/kms/wire/wiretest"
)

type exchanged struct{ What, Client, Server string }

func recorded(t *testing.T, session string) []exchanged {
	t.Helper()
	text, err := os.ReadFile("testdata/wire.json")
	require.NoError(t, err)
	var sessions map[string]json.RawMessage
	require.NoError(t, json.Unmarshal(text, &sessions))
	var exchanges []exchanged
	require.NoError(t, json.Unmarshal(sessions[session], &exchanges))
	require.Len(t, exchanges, 14)
	return exchanges
}

// replay answers a client as the recorded server did, and returns what the client sent.
func replay(t *testing.T, exchanges []exchanged) (address string, sent func() []string) {
	t.Helper()
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	t.Cleanup(func() { _ = listener.Close() })
	done := make(chan []string, 1)
	go func() {
		var frames []string
		defer func() { done <- frames }()
		conn, err := listener.Accept()
		if err != nil {
			return
		}
		defer conn.Close()
		for _, e := range exchanges {
			frame := make([]byte, len(e.Client)/2)
			if strings.HasPrefix(e.What, "hello") {
				_, err = io.ReadFull(conn, frame)
			} else { // of another length, where another form was recorded
				frame = make([]byte, 4096)
				var n int
				n, err = conn.Read(frame)
				frame = frame[:n]
			}
			if err != nil {
				return
			}
			frames = append(frames, hex.EncodeToString(frame))
			answer, _ := hex.DecodeString(e.Server)
			if _, err := conn.Write(answer); err != nil {
				return
			}
		}
	}()
	return listener.Addr().String(), func() []string { return <-done }
}

func TestARecordedSessionIsSpokenByteForByte(t *testing.T) {
	for session, list := range map[string]error{"raw, names": nil, "object, refs": ErrNewer} {
		exchanges := recorded(t, session)
		address, sent := replay(t, exchanges)
		c, err := Dial(t.Context(), address, Credentials{NodeID: "mintlog-kms"})
		require.NoError(t, err)
		scope := Scope{Path: "/app", Env: "prod"}
		get := func(name, value string, want error) {
			t.Helper()
			v, err := c.Get(scope, name)
			require.ErrorIs(t, err, want)
			require.Equal(t, value, string(v))
		}

		names, err := c.List(scope)
		require.ErrorIs(t, err, list, session)
		require.Empty(t, names)
		require.NoError(t, c.Put(scope, "A", []byte("one")))
		require.NoError(t, c.Put(scope, "EMPTY", nil))
		require.NoError(t, c.Put(scope, "BINARY", []byte{0, 0xff, 0xfe, 0x80}))
		names, err = c.List(scope)
		require.ErrorIs(t, err, list, session)
		if list == nil {
			require.Equal(t, []string{"A", "BINARY", "EMPTY"}, names)
		}
		get("A", "one", nil)
		get("EMPTY", "", nil)
		get("BINARY", "\x00\xff\xfe\x80", nil)
		get("B", "", ErrNotFound)
		get("A", "", ErrFailed)
		get("A", "", ErrForbidden)
		remove := func() error { return c.call(0x43, request{Env: scope.Env, Path: scope.Path, Name: "A"}, &struct{}{}) }
		require.NoError(t, remove())
		require.ErrorIs(t, remove(), ErrNotFound)
		require.NoError(t, c.Close())

		frames := sent()
		require.Len(t, frames, len(exchanges))
		for i, e := range exchanges {
			if session == "object, refs" || e.What == "hello" {
				assert.Equal(t, e.Client, frames[i], "%s: %s", session, e.What)
			}
		}
	}
}

func TestWhatAKMSMayDoInsteadOfAnswering(t *testing.T) {
	server := wiretest.Start(t)
	server.Set("/a", "default", "KEY", []byte("canary-value"))
	f := func(answer *wiretest.Answer, want error) {
		t.Helper()
		server.Meddle(func(wiretest.Request) *wiretest.Answer { return answer })
		c, err := Dial(t.Context(), server.Address, Credentials{})
		require.NoError(t, err)
		defer c.Close()
		_, err = c.Get(Scope{"/a", "default"}, "KEY")
		require.Error(t, err)
		require.NotErrorIs(t, err, ErrNotFound)
		if want != nil {
			require.ErrorIs(t, err, want)
		}
		require.NotContains(t, err.Error(), "canary")
		_, err = c.List(Scope{"/a", "default"})
		require.Error(t, err)
	}
	f(wiretest.Cut, nil)
	f(wiretest.Failure, ErrFailed)
	f(wiretest.Forbidden, ErrForbidden)
	f(wiretest.Envelope, ErrNewer)
	f(&wiretest.Answer{Status: 9, Body: `{}`}, ErrUnreadable)
	f(&wiretest.Answer{Status: 2, Body: `{"error":"cannot store canary-value"}`}, ErrFailed)
	for _, body := range []string{"", "{}", `{"value":null}`, `{"value":"canary!"}`, `{"value":"Y2FuYXJ5`, `{"value":7,"names":"canary"}`} {
		f(&wiretest.Answer{Body: body}, ErrUnreadable)
	}
}

func TestAConnectionEndsWithItsContext(t *testing.T) {
	server := wiretest.Start(t)
	asked := make(chan bool, 1)
	server.Meddle(func(wiretest.Request) *wiretest.Answer { asked <- true; return wiretest.Mute })
	ctx, cancel := context.WithCancelCause(t.Context())
	c, err := Dial(ctx, server.Address, Credentials{})
	require.NoError(t, err)
	defer c.Close()
	stopped := errors.New("stopped")
	go func() { <-asked; cancel(stopped) }()
	began := time.Now()
	_, err = c.Get(Scope{"/a", "default"}, "KEY")
	require.ErrorIs(t, err, stopped)
	require.Less(t, time.Since(began), callTimeout)
}

func TestASecondConnectionOfANameIsToldOf(t *testing.T) {
	server := wiretest.Start(t)
	first, err := Dial(t.Context(), server.Address, Credentials{NodeID: "one"})
	require.NoError(t, err)
	defer first.Close()
	_, err = Dial(t.Context(), server.Address, Credentials{NodeID: "one"})
	require.ErrorContains(t, err, "another client may be using the same clientId")
}

func TestDialRetriesUntilItsNodeIDIsReleased(t *testing.T) {
	server := wiretest.Start(t)
	first, err := Dial(t.Context(), server.Address, Credentials{NodeID: "one"})
	require.NoError(t, err)
	dialed := make(chan error, 1)
	go func() {
		_, err := Dial(t.Context(), server.Address, Credentials{NodeID: "one"})
		dialed <- err
	}()
	require.Eventually(t, func() bool { return server.Duplicates() > 0 }, time.Minute, time.Millisecond)
	require.NoError(t, first.Close())
	require.NoError(t, <-dialed)
}

func TestAnAddressIsWhatPeopleWrite(t *testing.T) {
	f := func(written, want string) {
		t.Helper()
		got, err := Address(written)
		if want == "" {
			require.Error(t, err, written)
			return
		}
		require.NoError(t, err, written)
		require.Equal(t, want, got, written)
	}
	f("kms", "kms:9999")
	f("KMS.kms.:7000", "kms.kms:7000")
	f("zap://kms:7000", "kms:7000")
	f("zap://kms", "kms:9999")
	f("http://kms.kms.svc.cluster.local/api", "kms.kms.svc.cluster.local:9999")
	f("http://kms:8080", "kms:9999")
	f("https://kms:8443", "kms:9999")
	f("[::1]:7000", "[::1]:7000")
	f("", "")
	f("ftp://kms", "")
	f("kms:port", "")
	f("who@kms", "")
}

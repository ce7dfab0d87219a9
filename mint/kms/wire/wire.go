// Package wire speaks with a KMS over the binary ZAP protocol, in its first generation. It knows nothing of Kubernetes.
//
// A KMS of that generation asks nobody who he is, and files a secret under its path, environment and name glued together
// with slashes: to keep tenants apart is up to the caller. No error of this package quotes what a KMS answered, for that
// may quote a value.
package wire

import (
	"cmp"
	"context"
	"crypto/rand"
	"crypto/tls"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"strings"
	"syscall"
	"time"
)

const (
	dialTimeout  = 5 * time.Second
	helloTimeout = 5 * time.Second
	callTimeout  = 10 * time.Second

	// A rejected handshake is retried after pauses that double, for about 3 s in all.
	handshakeRetries    = 6
	firstHandshakePause = 50 * time.Millisecond
)

// What a KMS may answer instead of what was asked for.
var (
	ErrNotFound   = errors.New("the KMS has no such secret")
	ErrForbidden  = errors.New("the KMS denied access")
	ErrNewer      = errors.New("the KMS uses a later protocol generation: current Lux KMS requires signed envelopes, which mintlog does not support")
	ErrFailed     = errors.New("the KMS reported an internal error; see its log")
	ErrUnreadable = errors.New("the response from the KMS is malformed")
)

var errClosed = errors.New("the connection was closed without a response")

// A Scope is where secrets lie in a KMS.
type Scope struct{ Path, Env string }

// A Conn is one connection to a KMS, for one caller at a time. After an error of the network it is of no more use.
type Conn struct {
	ctx     context.Context // the connection's life
	release func() bool
	conn    net.Conn
	calls   uint32
}

// Dial connects to the KMS at host:port. The connection lives no longer than ctx.
//
// A KMS silently closes a connection whose node ID is in use, and may release the ID only some time after the previous
// connection has ended. Dial retries such a handshake.
func Dial(ctx context.Context, address string, who Credentials) (*Conn, error) {
	for retry := 0; ; retry++ {
		c, err := dialOnce(ctx, address, who)
		if who.NodeID == "" || !errors.Is(err, errClosed) {
			return c, err
		}
		if retry == handshakeRetries {
			return nil, fmt.Errorf("%w; another client may be using the same %s", err, ClientIDKey)
		}
		select {
		case <-ctx.Done():
			return nil, err
		case <-time.After(firstHandshakePause << retry):
		}
	}
}

func dialOnce(ctx context.Context, address string, who Credentials) (*Conn, error) {
	dialer := &net.Dialer{Timeout: dialTimeout}
	dial := dialer.DialContext
	if who.TLS != nil {
		dial = (&tls.Dialer{NetDialer: dialer, Config: who.TLS}).DialContext // the timeout holds for the handshake too
	}
	conn, err := dial(ctx, "tcp", address)
	if err != nil {
		return nil, fmt.Errorf("connect to the KMS: %w", plain(err))
	}
	c := &Conn{ctx: ctx, conn: conn}
	c.release = context.AfterFunc(ctx, func() { _ = conn.Close() })
	answer, err := c.exchange(helloTimeout, hello(cmp.Or(who.NodeID, "mintlog-"+rand.Text())))
	if err == nil {
		_, err = payload(answer)
	}
	if err != nil {
		_ = c.Close()
		return nil, fmt.Errorf("handshake with the KMS: %w", err)
	}
	return c, nil
}

// Close ends the connection.
func (c *Conn) Close() error {
	c.release()
	return c.conn.Close()
}

// The operations.
const (
	opGet  = 0x40
	opPut  = 0x41
	opList = 0x42
)

type request struct {
	Env   string  `json:"env"`
	Name  string  `json:"name,omitempty"`
	Path  string  `json:"path"`
	Value *[]byte `json:"value,omitempty"`
}

// Get is the value of a secret, or ErrNotFound. An empty value is a value.
func (c *Conn) Get(s Scope, name string) ([]byte, error) {
	var answer struct {
		Value *[]byte `json:"value"`
	}
	if err := c.call(opGet, request{Env: s.Env, Path: s.Path, Name: name}, &answer); err != nil {
		return nil, err
	}
	if answer.Value == nil {
		return nil, ErrUnreadable
	}
	return *answer.Value, nil
}

// Put stores a value under a name, over the one that is there.
func (c *Conn) Put(s Scope, name string, value []byte) error {
	var answer struct {
		OK bool `json:"ok"`
	}
	if value == nil {
		value = []byte{}
	}
	err := c.call(opPut, request{Env: s.Env, Path: s.Path, Name: name, Value: &value}, &answer)
	if err == nil && !answer.OK {
		return ErrUnreadable
	}
	return err
}

// List are the names in a scope. A KMS may name what Get does not find.
func (c *Conn) List(s Scope) ([]string, error) {
	var answer struct {
		Names   *[]string       `json:"names"`
		Secrets json.RawMessage `json:"secrets"` // a whole subtree, as newer ones answer
	}
	err := c.call(opList, request{Env: s.Env, Path: s.Path}, &answer)
	switch {
	case err != nil:
		return nil, err
	case answer.Names != nil:
		return *answer.Names, nil
	case answer.Secrets != nil:
		return nil, ErrNewer
	}
	return nil, ErrUnreadable // not an empty scope
}

// call asks for an operation and reads the answer's JSON. Some errors get no answer: then it ends with its time.
func (c *Conn) call(op uint16, asked, answer any) error {
	body, err := json.Marshal(asked)
	if err != nil {
		return err
	}
	c.calls++
	data := binary.LittleEndian.AppendUint32(nil, c.calls)
	data = binary.LittleEndian.AppendUint32(data, kindRequest)
	data, err = c.exchange(callTimeout, append(data, message(op, body)...))
	if err != nil {
		return fmt.Errorf("call the KMS: %w", err)
	}
	if len(data) < 8 || binary.LittleEndian.Uint32(data) != c.calls || binary.LittleEndian.Uint32(data[4:]) != kindResponse {
		return ErrUnreadable
	}
	said, err := payload(data[8:])
	if err != nil {
		return err
	}
	if len(said) == 0 {
		return ErrUnreadable
	}
	if err := refusal(said[0], said[1:]); err != nil {
		return err
	}
	if json.Unmarshal(said[1:], answer) != nil {
		return ErrUnreadable
	}
	return nil
}

// refusal is what a status other than 0 stands for.
func refusal(status byte, body []byte) error {
	var answer struct {
		Error string `json:"error"`
	}
	if status != 0 && json.Unmarshal(body, &answer) == nil && strings.HasPrefix(answer.Error, "envelope:") {
		return ErrNewer // it wants requests to be signed
	}
	switch status {
	case 0:
		return nil
	case 1:
		return ErrNotFound
	case 2:
		return ErrFailed
	case 3:
		return ErrForbidden
	}
	return ErrUnreadable
}

// exchange sends a frame and returns the next that comes.
func (c *Conn) exchange(timeout time.Duration, data []byte) ([]byte, error) {
	answer, err := exchange(c.conn, time.Now().Add(timeout), data)
	if err != nil && c.ctx.Err() != nil {
		err = context.Cause(c.ctx) // which closed the connection
	}
	return answer, plain(err)
}

// plain is an error of the network without addresses and ports, so that it reads the same each time.
func plain(err error) error {
	var network net.Error
	var operation *net.OpError
	switch {
	case errors.As(err, &network) && network.Timeout():
		return errors.New("timed out")
	case errors.Is(err, io.EOF), errors.Is(err, io.ErrUnexpectedEOF), errors.Is(err, syscall.ECONNRESET):
		return errClosed
	case errors.As(err, &operation):
		return operation.Err
	}
	return err
}

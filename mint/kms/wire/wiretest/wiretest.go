// Package wiretest runs a KMS of the first generation for tests, which can fail in every way that real ones do.
package wiretest

import (
	"bytes"
	"crypto/tls"
	"encoding/binary"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"math/rand/v2"
	"net"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"
)

// A Request is one call, as the server read it.
type Request struct {
	Op    byte
	Path  string  `json:"path"`
	Env   string  `json:"env"`
	Name  string  `json:"name"`
	Value *[]byte `json:"value"`
}

// The operations.
const (
	Get    = 0x40
	Put    = 0x41
	List   = 0x42
	Delete = 0x43
)

// An Answer is a status and a body. Mute is none: the caller waits in vain.
type Answer struct {
	Status byte
	Body   string
}

// What a KMS may answer instead.
var (
	Mute      = &Answer{Status: 255}
	Cut       = &Answer{Status: 254} // the answer ends in its middle, and so does the connection
	Failure   = &Answer{2, `{"error":"store: sealed"}`}
	Forbidden = &Answer{3, `{"error":"forbidden"}`}
	Envelope  = &Answer{2, `{"error":"envelope: missing"}`}
	NotFound  = &Answer{1, `{"error":"not found"}`}
)

// A Server keeps secrets in memory, under path, environment and name glued together.
type Server struct {
	Address string
	Mute    bool // takes connections and says nothing; set it before the first
	TLS     *tls.Config

	listener net.Listener
	serving  sync.WaitGroup

	mu         sync.Mutex
	secrets    map[string][]byte
	meddle     func(Request) *Answer
	calls      int
	duplicates int
	nodes      map[string]bool
	conns      map[net.Conn]bool
}

// Start serves on loopback until the test ends.
func Start(t testing.TB, options ...func(*Server)) *Server {
	t.Helper()
	s, err := Listen(options...)
	require.NoError(t, err)
	t.Cleanup(s.Close)
	return s
}

// Listen serves on loopback until Close.
func Listen(options ...func(*Server)) (*Server, error) {
	s := &Server{Address: "127.0.0.1:0", secrets: map[string][]byte{}, nodes: map[string]bool{}, conns: map[net.Conn]bool{}}
	for _, option := range options {
		option(s)
	}
	listener, err := net.Listen("tcp", s.Address)
	if err != nil {
		return nil, err
	}
	s.Address = listener.Addr().String()
	if s.listener = listener; s.TLS != nil {
		s.listener = tls.NewListener(listener, s.TLS)
	}
	s.serving.Go(func() {
		for {
			conn, err := s.listener.Accept()
			if err != nil {
				return
			}
			s.serving.Go(func() { s.serve(conn) })
		}
	})
	return s, nil
}

// Close ends the server and its connections.
func (s *Server) Close() {
	_ = s.listener.Close()
	s.mu.Lock()
	for conn := range s.conns {
		_ = conn.Close()
	}
	s.nodes = nil // who comes now is turned away
	s.mu.Unlock()
	s.serving.Wait()
}

// Meddle has f asked first what to answer; nil is what a KMS in order does. A nil f ends that.
func (s *Server) Meddle(f func(Request) *Answer) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.meddle = f
}

// Calls is how many calls have come.
func (s *Server) Calls() int {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.calls
}

// Duplicates is how many handshakes were rejected because their node ID was in use.
func (s *Server) Duplicates() int {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.duplicates
}

// OnDefaultPort is an option to listen on port 9999, which an http:// or https:// address implies. It picks a random
// address in Linux's loopback network, so that servers do not collide.
func OnDefaultPort(s *Server) {
	s.Address = fmt.Sprintf("127.%d.%d.%d:9999", 1+rand.IntN(254), rand.IntN(256), 1+rand.IntN(254))
}

func glue(path, env, name string) string { return path + "/" + env + "/" + name }

// Set stores a value; nil takes the secret away.
func (s *Server) Set(path, env, name string, value []byte) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if value == nil {
		delete(s.secrets, glue(path, env, name))
		return
	}
	s.secrets[glue(path, env, name)] = value
}

// Value is what is stored.
func (s *Server) Value(path, env, name string) (string, bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	value, ok := s.secrets[glue(path, env, name)]
	return string(value), ok
}

func (s *Server) serve(conn net.Conn) {
	defer conn.Close()
	s.mu.Lock()
	closing := s.nodes == nil
	s.conns[conn] = true
	s.mu.Unlock()
	defer func() { s.mu.Lock(); delete(s.conns, conn); s.mu.Unlock() }()
	if closing {
		return
	}
	hello, err := read(io.LimitReader(conn, 4+80))
	if err != nil || len(hello) != 80 {
		return
	}
	if s.Mute {
		_, _ = io.Copy(io.Discard, conn)
		return
	}
	node := string(hello[16 : 16+min(60, binary.LittleEndian.Uint32(hello[76:]))])
	if !s.enter(node) {
		return // without a word
	}
	defer s.leave(node)
	answer := append(message(nil), make([]byte, 64)...)
	binary.LittleEndian.PutUint32(answer[12:], 80)
	if write(conn, answer) != nil {
		return
	}
	for {
		data, err := read(conn)
		if err != nil || len(data) < 24+10 {
			return
		}
		m := data[8:]
		body := m[24+2:]
		if binary.LittleEndian.Uint32(m[8:]) != 16 || binary.LittleEndian.Uint32(m[20:]) != uint32(2+len(body)) {
			return // the raw form: a first release does not read it
		}
		request := Request{Op: m[7]}
		if json.Unmarshal(body, &request) != nil || !s.reply(conn, data[:4], request) {
			return
		}
	}
}

func (s *Server) enter(node string) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.nodes == nil || s.nodes[node] {
		s.duplicates++
		return false
	}
	s.nodes[node] = true
	return true
}

func (s *Server) leave(node string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.nodes, node)
}

func (s *Server) reply(conn net.Conn, id []byte, request Request) bool {
	answer := s.answer(request)
	if answer == Mute {
		_, _ = io.Copy(io.Discard, conn)
		return false
	}
	data := binary.LittleEndian.AppendUint32(bytes.Clone(id), 2)
	data = append(data, message(append([]byte{answer.Status}, answer.Body...))...)
	if answer == Cut {
		_, _ = conn.Write(binary.LittleEndian.AppendUint32(nil, uint32(len(data))+100))
		return false
	}
	return write(conn, data) == nil
}

func (s *Server) answer(request Request) *Answer {
	s.mu.Lock()
	s.calls++
	meddle := s.meddle
	s.mu.Unlock()
	if meddle != nil {
		if answer := meddle(request); answer != nil {
			return answer
		}
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	key := glue(request.Path, request.Env, request.Name)
	value, found := s.secrets[key]
	switch {
	case request.Op == List:
		return ok(map[string]any{"names": s.names(glue(request.Path, request.Env, ""))})
	case request.Op == Put && request.Value != nil:
		s.secrets[key] = *request.Value
	case request.Op == Put:
		return Failure
	case !found:
		return NotFound
	case request.Op == Get:
		return ok(map[string]any{"value": value})
	case request.Op == Delete:
		delete(s.secrets, key)
	default:
		return Mute
	}
	return ok(map[string]any{"ok": true})
}

// names are those below a prefix, by their last part alone: so it may name what Get does not find.
func (s *Server) names(prefix string) []string {
	names := []string{}
	for _, key := range slices.Sorted(maps.Keys(s.secrets)) {
		if rest, below := strings.CutPrefix(key, prefix); below {
			names = append(names, rest[strings.LastIndex(rest, "/")+1:])
		}
	}
	return names
}

func ok(body map[string]any) *Answer {
	text, _ := json.Marshal(body) // strings and bytes
	return &Answer{Body: string(text)}
}

func message(payload []byte) []byte {
	m := append([]byte("ZAP\x00\x01\x00\x00\x00\x00\x00\x00\x00"), 0, 0, 0, 0)
	binary.LittleEndian.PutUint32(m[12:], uint32(16+len(payload)))
	return append(m, payload...)
}

func read(conn io.Reader) ([]byte, error) {
	var length [4]byte
	if _, err := io.ReadFull(conn, length[:]); err != nil {
		return nil, err
	}
	data := make([]byte, min(binary.LittleEndian.Uint32(length[:]), 10<<20))
	_, err := io.ReadFull(conn, data)
	return data, err
}

func write(conn net.Conn, data []byte) error {
	_, err := conn.Write(append(binary.LittleEndian.AppendUint32(nil, uint32(len(data))), data...))
	return err
}

package stream

import (
	"errors"
	"fmt"
	"strings"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"
)

// CheckDomain validates Options.Domain, which becomes one token of a NATS subject.
func CheckDomain(domain string) error {
	if strings.ContainsAny(domain, ".*> \t\r\n") {
		return errors.New("must be a JetStream domain name without dots, wildcards or spaces")
	}
	return nil
}

// ServerLimitation describes what mintlog cannot do on the connected NATS server because of its version. It is empty for
// 2.14 and later, and while there is no connection.
func (s *Stream) ServerLimitation() string { return limitationOf(s.conn.ConnectedServerVersion()) }

func limitationOf(version string) string {
	var major, minor int
	if _, err := fmt.Sscanf(version, "%d.%d", &major, &minor); err != nil || major > 2 || minor >= 14 {
		return ""
	}
	limitation := "NATS " + version + " cannot reset a stalled consumer"
	if minor < 12 {
		limitation += " and stores bursts of denied requests more slowly"
	}
	return limitation + "; 2.14 or later is recommended"
}

// JetStream error codes for a server that is too small for the streams.
const (
	codeNoPeers       jetstream.ErrorCode = 10005
	codeNotClustered  jetstream.ErrorCode = 10074
	codeAckPendingCap jetstream.ErrorCode = 10121
)

// reservedBytes is the sum of the streams' size limits, which JetStream reserves up front.
func (s *Stream) reservedBytes() (total int64) {
	for _, c := range s.streamConfigs() {
		total += c.MaxBytes
	}
	return total
}

// withRequirement adds to an error from creating the streams what the server must provide.
func (s *Stream) withRequirement(err error) error {
	var api *jetstream.APIError
	if errors.Is(err, nats.ErrNoResponders) {
		return fmt.Errorf("%w: JetStream must be enabled for this account; behind a leaf node, set --nats-domain", err)
	}
	if !errors.As(err, &api) {
		return err
	}
	switch api.ErrorCode {
	case codeInsufficientStorage:
		return fmt.Errorf("%w: the streams reserve %d MiB on each server; raise max_file_store, or lower --stream-max-bytes and --evidence-max-bytes",
			err, s.reservedBytes()>>20)
	case codeNotClustered, codeNoPeers:
		return fmt.Errorf("%w: --nats-replicas=%d needs that many JetStream servers, each with %d MiB of storage", err, s.options.Replicas, s.reservedBytes()>>20)
	case codeAckPendingCap:
		return fmt.Errorf("%w: max_ack_pending must be at least %d", err, readings[ProjectorEvents].inHand)
	}
	return err
}

package verify

import (
	"bytes"
	"cmp"
	"context"
	"encoding/binary"
	"fmt"
	"hash/maphash"
	"net/url"
	"runtime"
	"slices"
	"strings"

	"github.com/klauspost/compress/zstd"
	"golang.org/x/sync/errgroup"
	corev1 "k8s.io/api/core/v1"

	"github.com/mintlog/mintlog/internal/coverage"
	"github.com/mintlog/mintlog/internal/match"
	"github.com/mintlog/mintlog/store/attribution"
	"github.com/mintlog/mintlog/store/event"
	"github.com/mintlog/mintlog/store/ledger"
)

const (
	shardCount    = 128
	maxOpenShards = 4
	usualEvents   = 8        // of an account, for which room is allocated at once
	blockBytes    = 64 << 10 // of records that are compressed together
)

// histories groups the archive's events by account. Events arrive in time order, so all accounts are open until the end.
// They are kept compressed, in shards, and decoded a few shards at a time. Nothing is written to disk, because Secrets
// contain password hashes.
type histories struct {
	listed map[uint64]bool // hashes of the accounts' names, which also choose their shards
	// auditIDs has a hash of the account and audit ID of each ledger entry. It is sorted once the first event is added.
	auditIDs []uint64
	isSorted bool
	seed     maphash.Seed
	shards   [shardCount]shard
	encoder  *zstd.Encoder
	record   []byte // reused for each event
	err      error
}

type accountName struct{ namespace, credential string }

func nameOfSecret(secret *corev1.Secret) accountName {
	return accountName{secret.Namespace, credentialOf(secret)}
}

func nameOfEvent(e *event.Event) accountName {
	namespace, credential := e.Account()
	return accountName{namespace, credential}
}

// A shard is a sequence of records: kind, length and value.
type shard struct {
	blocks [][]byte // compressed
	open   []byte
}

const (
	secretRecord byte = iota
	eventRecord
	unsignedRecord

	headerBytes = 1 + 4
)

// An account is a Secret with the archive's events about it.
type account struct {
	secret   corev1.Secret
	events   []event.Event
	unsigned []event.Event // that no signed row has
}

func credentialOf(secret *corev1.Secret) string {
	return strings.TrimSuffix(secret.Name, event.AccountSecretSuffix)
}

func newHistories() *histories {
	encoder, err := zstd.NewWriter(nil, zstd.WithEncoderLevel(zstd.SpeedFastest), zstd.WithEncoderConcurrency(1), zstd.WithWindowSize(64<<10))
	return &histories{listed: map[uint64]bool{}, seed: maphash.MakeSeed(), encoder: encoder, err: err}
}

func (h *histories) addSecret(secret *corev1.Secret) {
	hash := maphash.Comparable(h.seed, nameOfSecret(secret))
	h.listed[hash] = true
	if book, err := ledger.Parse(secret.Annotations[ledger.Annotation]); err == nil {
		for _, entry := range book.Entries {
			h.auditIDs, h.isSorted = append(h.auditIDs, hash^maphash.String(h.seed, entry.AuditID)), false
		}
	}
	value, err := secret.Marshal()
	h.append(secretRecord, hash, value, err)
}

func (h *histories) addEvent(e event.Event, unsigned bool) {
	hash := maphash.Comparable(h.seed, nameOfEvent(&e))
	if !h.listed[hash] || !e.Eligible() || !event.Plausible(e.RequestReceivedTimestamp) || !event.Plausible(e.StageTimestamp) {
		return
	}
	if h.isFruitless(&e, hash) {
		return
	}
	original := e
	e.SourceIPs, e.User.Groups, e.RequestURI, e.Source = nil, nil, "", "" // a history depends only on their digest
	match.KeepSender(&e, &original)
	isOriginalWrite := e.IsWrite() && original.Source != coverage.ReplaySource // the signature of a replayed row proves nothing
	if isOriginalWrite {
		if sender := match.CommittedSender(&original); sender != "" {
			e.RequestURI = "?" + match.SenderParameter + "=" + url.QueryEscape(sender)
		}
	}
	kind := eventRecord
	if unsigned {
		kind = unsignedRecord
	}
	h.record = appendEvent(h.record[:0], &e)
	h.append(kind, hash, h.record, nil)
}

// isFruitless reports whether a request neither succeeded nor has the audit ID of a ledger entry. It cannot affect a
// history, and anyone can send any number of them.
func (h *histories) isFruitless(e *event.Event, account uint64) bool {
	if _, isRequest := attribution.Request(e); !isRequest || e.Outcome() == event.Succeeded {
		return false
	}
	if !h.isSorted {
		slices.Sort(h.auditIDs)
		h.isSorted = true
	}
	_, isInLedger := slices.BinarySearch(h.auditIDs, account^maphash.String(h.seed, e.AuditID))
	return !isInLedger
}

// append adds a record, or keeps the error from encoding it until each is called.
func (h *histories) append(kind byte, hash uint64, value []byte, err error) {
	if h.err = cmp.Or(h.err, err); h.err != nil {
		return
	}
	s := &h.shards[hash%shardCount]
	s.open = append(binary.BigEndian.AppendUint32(append(s.open, kind), uint32(len(value))), value...)
	if len(s.open) >= blockBytes {
		s.blocks, s.open = append(s.blocks, bytes.Clone(h.encoder.EncodeAll(s.open, nil))), s.open[:0]
	}
}

// each calls handle concurrently with every account, and frees it.
func (h *histories) each(ctx context.Context, handle func(*account)) error {
	decoder, err := zstd.NewReader(nil, zstd.WithDecoderConcurrency(1))
	if err != nil {
		return err
	}
	defer decoder.Close()
	var group errgroup.Group
	group.SetLimit(min(runtime.GOMAXPROCS(0), maxOpenShards))
	for i := range h.shards {
		group.Go(func() error {
			accounts, err := h.shards[i].decode(decoder)
			if err = cmp.Or(h.err, err, ctx.Err()); err != nil {
				return fmt.Errorf("compare the histories: %w", err)
			}
			h.shards[i] = shard{}
			for _, a := range accounts {
				handle(a)
			}
			return nil
		})
	}
	return group.Wait()
}

func (s *shard) decode(decoder *zstd.Decoder) (accounts map[accountName]*account, err error) {
	accounts = map[accountName]*account{}
	var records []byte
	for _, block := range s.blocks {
		if records, err = decoder.DecodeAll(block, records[:0]); err != nil {
			return nil, err
		}
		if err := decodeRecords(records, accounts); err != nil {
			return nil, err
		}
	}
	return accounts, decodeRecords(s.open, accounts)
}

func decodeRecords(records []byte, accounts map[accountName]*account) (err error) {
	for len(records) > 0 && err == nil {
		kind, end := records[0], headerBytes+binary.BigEndian.Uint32(records[1:])
		value := records[headerBytes:end]
		if records = records[end:]; kind == secretRecord {
			a := &account{events: make([]event.Event, 0, usualEvents)}
			err = a.secret.Unmarshal(value)
			accounts[nameOfSecret(&a.secret)] = a
			continue
		}
		e := readEvent(string(value))
		switch a := accounts[nameOfEvent(&e)]; {
		case a == nil: // its name only has the hash of an account's
		case kind == unsignedRecord:
			a.unsigned = append(a.unsigned, e)
		default:
			a.events = append(a.events, e)
		}
	}
	return err
}

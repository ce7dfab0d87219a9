package main

import (
	"bufio"
	"context"
	"crypto/ed25519"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"math"
	"net/http"
	"net/url"
	"os"
	"runtime/debug"
	"strings"
	"time"

	"github.com/google/uuid"
	"github.com/prometheus/client_golang/prometheus"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/mintlog/mintlog/projector/seals"
	"github.com/mintlog/mintlog/projector/verify"
	"github.com/mintlog/mintlog/store/archive"
	"github.com/mintlog/mintlog/store/event"
	"github.com/mintlog/mintlog/store/history"
	"github.com/mintlog/mintlog/store/ledger"
	"github.com/mintlog/mintlog/store/stream"
	"github.com/mintlog/mintlog/test/framework/auditlog"
	"github.com/mintlog/mintlog/test/framework/victorialogs"
)

// mintsEach is how many mints an account has, each with its commit.
const mintsEach = 5

// accountSpacing spreads the mints of 100,000 accounts over the two hours until their next.
const accountSpacing = 70 * time.Millisecond

// verify archives what a stream holds, and checks it with the histories of its accounts. The Secrets are decoded from a file: what
// kube-apiserver takes to list them is not measured.
func (b *bencher) verify(ctx context.Context) ([]figure, error) {
	name, events := "verify", b.options.events
	logs, err := victorialogs.Run(ctx, b.path(name+"-logs"), b.path(name+"-logs.log"), "-memory.allowedBytes=1GiB")
	if err != nil {
		return nil, err
	}
	defer logs.Kill()
	s, err := stream.Open(ctx, stream.Options{Directory: b.path(name + "-stream"), MaxBytes: 8 << 30, Log: slog.New(slog.DiscardHandler)})
	if err != nil {
		return nil, err
	}
	defer s.Close() // a second time where all goes well
	accounts := events / mintsEach / 2
	begin := time.Now().Add(-12 * time.Hour)
	if err := publishAccounts(ctx, s, begin, accounts); err != nil {
		return nil, err
	}
	archived := archive.New(logs.URL, archive.DefaultCluster, nil)
	key := ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize))
	if _, err := probedSince(key, begin).insert(logs.URL); err != nil {
		return nil, err
	}
	var rate float64
	used := cpu()
	if rate, err = archiveAll(ctx, archived, s, key, events); err != nil {
		return nil, err
	}
	archiving := cpu() - used
	if err := s.Close(); err != nil { // what it holds is not counted
		return nil, err
	}
	record := &seals.Record{Keys: []ed25519.PublicKey{key.Public().(ed25519.PublicKey)}}
	var reading, verifying, verifyingCPU []time.Duration
	var peak float64
	for range 3 {
		read, err := readAndHash(logs.URL)
		if err != nil {
			return nil, err
		}
		costs, err := verifyAll(ctx, archived, record, begin, accounts)
		if err != nil {
			return nil, err
		}
		reading, verifying, verifyingCPU = append(reading, read), append(verifying, costs.time), append(verifyingCPU, costs.cpu)
		peak = max(peak, costs.memory)
	}
	onCore := func(cpu time.Duration) string {
		return perSecond(float64(events)/cpu.Seconds()) + " on one core, without VictoriaLogs"
	}
	what := fmt.Sprintf("verify, %d events and %d accounts: ", events, accounts)
	took, baseline := percentile(verifying, 50), percentile(reading, 50)
	return []figure{
		{fmt.Sprintf("archiving %d events: signed, stored and read back", events), perSecond(rate), onCore(archiving), "-", "≥ 10,000/s"},
		{what + "time, median of 3; baseline: reading and hashing all rows", ms(took), ms(baseline), ratio(took, baseline), "≤ 4"},
		{what + "CPU time", ms(percentile(verifyingCPU, 50)), "-", "-", "-"},
		{what + "peak growth of resident memory", mib(peak), "-", "-", "≤ 128 MiB"},
	}, nil
}

// readAndHash times the least that any verification must do. It uses the same HTTP client as verify.
func readAndHash(server string) (time.Duration, error) {
	began := time.Now()
	response, err := http.PostForm(server+"/select/logsql/query", url.Values{"query": {"*"}})
	if err != nil {
		return 0, err
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		return 0, fmt.Errorf("VictoriaLogs returned %d", response.StatusCode)
	}
	_, err = io.Copy(sha256.New(), response.Body)
	return time.Since(began), err
}

func publishAccounts(ctx context.Context, s *stream.Stream, begin time.Time, accounts int) error {
	fmt.Fprintf(os.Stderr, "publishing %d events of %d accounts\n", 2*mintsEach*accounts, accounts)
	for account := 0; account < accounts; account += 100 {
		var list []event.Event
		for i := account; i < min(account+100, accounts); i++ {
			list = append(list, eventsOf(begin, i)...)
		}
		if err := s.Publish(ctx, list); err != nil {
			return err
		}
	}
	return nil
}

// randomID is reproducible, and as incompressible as a real ID.
func randomID(kind string, account, n int) uuid.UUID {
	return uuid.NewSHA1(uuid.Nil, fmt.Append(nil, kind, account, n))
}

func randomHex(kind string, account, n int) string {
	return strings.ReplaceAll(randomID(kind, account, n).String(), "-", "")
}

func accountNamed(i int) (namespace, credential string) {
	return fmt.Sprintf("tenant-%d", i%500), fmt.Sprintf("postgres-%d.app", i)
}

// eventsOf are the mints of an account and their commits.
func eventsOf(begin time.Time, i int) []event.Event {
	var list []event.Event
	for n := range mintsEach {
		e := auditlog.Mint(begin.Add(time.Duration(n)*2*time.Hour+time.Duration(i)*accountSpacing), 0)
		e.AuditID = randomID("audit", i, n).String()
		e.ObjectRef.Namespace, e.ObjectRef.Name = accountNamed(i)
		list = append(list, e, auditlog.Commit(e, time.Millisecond))
	}
	return list
}

// secretOf is the account's Secret as the mint server and the projector have left it.
func secretOf(begin time.Time, i int) *corev1.Secret {
	namespace, credential := accountNamed(i)
	book, shown := ledger.Ledger{Account: randomHex("account", i, 0)}, history.History{}
	for n, e := range eventsOf(begin, i) {
		if n%2 == 0 {
			id := randomHex("entry", i, n)
			book = book.Append(ledger.Entry{
				ID: id, Operation: ledger.Mint, At: e.RequestReceivedTimestamp.Add(2 * time.Millisecond), AuditID: e.AuditID,
				Caller: book.CallerDigest(e.AuditID, e.User.Username), Stored: book.StoredDigest(e.AuditID, nil),
			})
			shown.Entries = append([]history.Entry{{ID: id, Revision: book.Newest().Revision, By: e.User.Username, Response: history.Success}}, shown.Entries...)
		}
	}
	return &corev1.Secret{ObjectMeta: metav1.ObjectMeta{
		Namespace: namespace, Name: credential + event.AccountSecretSuffix, UID: types.UID("uid-" + credential),
		Annotations: map[string]string{ledger.Annotation: book.Encode(), history.Annotation: shown.Encode()},
	}}
}

// archiveAll returns how many rows a second are read back, from when the first are until all are.
func archiveAll(ctx context.Context, to *archive.Archive, s *stream.Stream, key ed25519.PrivateKey, events int) (float64, error) {
	ctx, stop := context.WithCancel(ctx)
	registry := prometheus.NewRegistry()
	archiver := archive.NewArchiver(archive.ArchiverOptions{Archive: to, Stream: s, Key: key, Log: slog.New(slog.DiscardHandler), Registerer: registry})
	ended := make(chan error, 1)
	go func() { ended <- archiver.Run(ctx) }()
	defer func() { stop(); <-ended }()
	return rateOf(ctx, float64(events+1), func() (float64, error) { return counted(registry, "mintlog_archive_acknowledged_total", "") }) // and a seal
}

// writeSecrets returns a nameless file with the accounts' Secrets, each in protobuf after its length. Generating them is
// no part of a verification, and holding them would distort its memory.
func writeSecrets(begin time.Time, accounts int) (*os.File, error) {
	file, err := os.CreateTemp("", "mintlog-bench-secrets")
	if err != nil {
		return nil, err
	}
	buffered := bufio.NewWriter(file)
	err = os.Remove(file.Name())
	for i := 0; i < accounts && err == nil; i++ {
		var encoded []byte
		if encoded, err = secretOf(begin, i).Marshal(); err == nil {
			_, err = buffered.Write(append(binary.AppendUvarint(nil, uint64(len(encoded))), encoded...))
		}
	}
	if err = errors.Join(err, buffered.Flush()); err != nil {
		return nil, errors.Join(err, file.Close())
	}
	return file, nil
}

func readSecrets(file *os.File, handle func(*corev1.Secret)) error {
	buffered := bufio.NewReader(io.NewSectionReader(file, 0, math.MaxInt64))
	for {
		length, err := binary.ReadUvarint(buffered)
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return err
		}
		encoded := make([]byte, length)
		if _, err := io.ReadFull(buffered, encoded); err != nil {
			return err
		}
		var secret corev1.Secret
		if err := secret.Unmarshal(encoded); err != nil {
			return err
		}
		handle(&secret)
	}
}

// verifyCosts are what one verification took.
type verifyCosts struct {
	time, cpu time.Duration
	memory    float64 // the peak growth of resident memory
}

func verifyAll(ctx context.Context, archived *archive.Archive, record *seals.Record, begin time.Time, accounts int) (verifyCosts, error) {
	secrets, err := writeSecrets(begin, accounts)
	if err != nil {
		return verifyCosts{}, err
	}
	defer secrets.Close()
	defer debug.SetGCPercent(debug.SetGCPercent(100)) // the default, whatever GOGC the build used
	debug.FreeOSMemory()
	if err := os.WriteFile("/proc/self/clear_refs", []byte("5"), 0); err != nil { // the most resident counts from here
		return verifyCosts{}, err
	}
	before, err := memory(os.Getpid(), "VmRSS") // of what was done before
	if err != nil {
		return verifyCosts{}, err
	}
	began, used := time.Now(), cpu()
	report, err := verify.Cluster(ctx, verify.Options{
		Archive: archived, Record: record, OwnUsers: []string{auditlog.MintServer}, Now: began,
		Secrets: func(_ context.Context, handle func(*corev1.Secret)) error { return readSecrets(secrets, handle) },
	})
	if err != nil {
		return verifyCosts{}, err
	}
	took, used := time.Since(began), cpu()-used
	resident, err := memory(os.Getpid(), "VmHWM")
	lacksRows := !record.ChangeRows.Until.IsZero() && report.Log.ChangeRows != accounts*mintsEach+deferredRows
	if report.Result != verify.Intact || report.Accounts != accounts || lacksRows {
		err = errors.Join(err, fmt.Errorf("an honest archive is %s, with %d of %d accounts: %+v", report.Result, report.Accounts, accounts, report.Log))
	}
	return verifyCosts{took, used, resident - before}, err
}

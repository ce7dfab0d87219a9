package main

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"time"

	"github.com/mintlog/mintlog/test/sandbox/process"
)

const (
	whoLogSize   = 1 << 30
	whoLogRounds = 5
	secretEvery  = 20 // lines, of which one is a Secret event
	// whoLogFilter selects what "who secret/orders-db -n tenant-acme" does, without merging stages or folding repeats.
	whoLogFilter = `select(.objectRef.resource == "secrets" and (.objectRef.namespace // "tenant-acme") == "tenant-acme"
		and (.objectRef.name // "orders-db") == "orders-db") | [.requestReceivedTimestamp, .verb, .user.username, .impersonatedUser.username]`
)

// writeSecretLog writes a log in which every Secret event is a distinct request. One in five concerns orders-db.
func writeSecretLog(to io.Writer, size int64) error {
	var secrets, rest [][]byte
	for _, e := range others {
		if e.ObjectRef.Resource != "secrets" {
			rest = append(rest, auditLine(e, ""))
		}
	}
	for _, name := range []string{"", "orders-db", "tls", "registry", "webhook-ca", "backup", "smtp", "oauth", "cache", "search"} {
		e, object := others[2], *others[2].ObjectRef
		if object.Name, e.ObjectRef = name, &object; name == "" {
			e.Verb = "list"
		}
		e.RequestURI = "/api/v1/namespaces/tenant-acme/secrets/" + name
		secrets = append(secrets, auditLine(e, ""))
	}
	id := bytes.Index(secrets[0], []byte(others[2].AuditID))
	w := bufio.NewWriterSize(to, 1<<20)
	for n := 0; size > 0; n++ {
		line := rest[n%len(rest)]
		if n%secretEvery == 0 {
			line = secrets[n/secretEvery%len(secrets)]
			copy(line[id:], fmt.Sprintf("%08x", n))
		}
		if _, err := w.Write(line); err != nil {
			return err
		}
		size -= int64(len(line))
	}
	return w.Flush()
}

// A commandCost is what one run of a program took.
type commandCost struct {
	elapsed, cpu time.Duration
	resident     float64
}

// runCosted runs a program whose output must contain want. It samples the peak memory, because the figure that the
// kernel reports at exit includes this process's.
func runCosted(ctx context.Context, stdin io.Reader, want string, line ...string) (cost commandCost, err error) {
	var out bytes.Buffer
	command := exec.CommandContext(ctx, line[0], line[1:]...)
	command.Env, command.Stdin, command.Stdout = []string{"LC_ALL=C"}, stdin, &out
	began, ended := time.Now(), make(chan error, 1)
	if err := command.Start(); err != nil {
		return cost, err
	}
	go func() { ended <- command.Wait() }()
	for {
		select {
		case <-time.After(10 * time.Millisecond):
			peak, _ := memory(command.Process.Pid, "VmHWM") // it may just have exited
			cost.resident = max(cost.resident, peak)
		case err := <-ended:
			cost.elapsed, cost.cpu = time.Since(began), command.ProcessState.UserTime()+command.ProcessState.SystemTime()
			if err != nil || !bytes.Contains(out.Bytes(), []byte(want)) {
				return cost, errors.Join(fmt.Errorf("%s failed or did not print %q", line[0], want), err)
			}
			return cost, nil
		}
	}
}

// whoLog compares "who secret/NAME --log" with grep and jq on a file in the page cache.
func (b *bencher) whoLog(ctx context.Context) ([]figure, error) {
	mintlog, err := process.Binary("mintlog")
	if err != nil {
		return nil, err
	}
	file, err := os.Create(b.path("secrets.log"))
	if err != nil {
		return nil, err
	}
	defer os.Remove(file.Name())
	if err := errors.Join(writeSecretLog(file, whoLogSize), file.Close()); err != nil {
		return nil, err
	}
	who := func(log string, stdin io.Reader) (commandCost, error) {
		return runCosted(ctx, stdin, "POSSIBLE READS", mintlog, "who", "secret/orders-db", "-n", "tenant-acme", "--log", log)
	}
	var ours, grep, oursCPU, grepCPU []time.Duration
	var resident float64
	for range whoLogRounds {
		mine, err := who(file.Name(), nil)
		theirs, grepErr := runCosted(ctx, nil, "orders-db", "grep", "-F", "orders-db", file.Name())
		if err := errors.Join(err, grepErr); err != nil {
			return nil, err
		}
		ours, oursCPU, resident = append(ours, mine.elapsed), append(oursCPU, mine.cpu), max(resident, mine.resident)
		grep, grepCPU = append(grep, theirs.elapsed), append(grepCPU, theirs.cpu)
	}
	jq := figure{"the same, elapsed; baseline: the equivalent jq filter, once", ms(median(ours)), "not installed", "-", "≥ 20"}
	if _, err := exec.LookPath("jq"); err == nil {
		theirs, err := runCosted(ctx, nil, `"list"`, "jq", "-c", whoLogFilter, file.Name())
		if err != nil {
			return nil, err
		}
		jq.beside, jq.ratio = ms(theirs.elapsed), ratio(theirs.elapsed, median(ours))
	}
	reader, writer := io.Pipe()
	defer reader.Close()
	go func() { writer.CloseWithError(writeSecretLog(writer, 10*whoLogSize)) }()
	tenfold, err := who("-", reader)
	return []figure{
		{fmt.Sprintf("who secret/NAME --log, 1 GiB with 5 %% Secret events, elapsed, median of %d; baseline: grep -F NAME", whoLogRounds),
			ms(median(ours)), ms(median(grep)), ratio(median(grep), median(ours)), "≥ 0.5"},
		{"the same, CPU time", ms(median(oursCPU)), ms(median(grepCPU)), ratio(median(grepCPU), median(oursCPU)), "-"},
		jq,
		{"the same, peak resident memory for 10 GiB on standard input; baseline: the 1 GiB file", mib(tenfold.resident), mib(resident),
			ratio(tenfold.resident, resident), "≤ 100 MiB"},
	}, err
}

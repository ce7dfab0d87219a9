package file

import (
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/ingest/envelope"
	"github.com/mintlog/mintlog/test/framework/auditlog"
)

// With logrotate's "create", and in a container runtime, the writer reopens the log after the new file exists.
func TestLineWrittenAfterRename(t *testing.T) {
	b := newBench(t)
	b.append(at(minute(0), mintLine("a")))
	f := b.step()
	defer f.close()
	require.NoError(t, os.Rename(b.path, b.path+".1"))
	b.append()
	b.stepOn(f)
	appendTo(t, b.path+".1", at(minute(1), mintLine("b")))
	b.append(at(minute(2), mintLine("c")))
	b.stepOn(f)
	assert.Equal(t, []string{"a", "b", "c"}, b.recorder.ids())
	assert.Empty(t, b.recorder.recorded())
	assert.Len(t, f.files, 1)
}

func TestTruncationWhilePublishing(t *testing.T) {
	b := newBench(t)
	other := at(minute(0), otherLine("x"))
	filler := strings.Repeat(other, (batchBytes+1<<20)/len(other))
	b.append(at(minute(0), mintLine("before")), filler, at(minute(1), mintLine("unread")))
	b.recorder.fail = func() error {
		b.recorder.fail = nil
		require.NoError(t, os.Truncate(b.path, 0))
		b.append(at(minute(2), mintLine("after")), filler, at(minute(3), mintLine("last")))
		return nil
	}
	b.step().close()
	assert.Equal(t, []string{"before", "after", "last"}, b.recorder.ids())
	gaps := b.recorder.recorded()
	require.Len(t, gaps, 1)
	assert.Contains(t, gaps[0].Reason, "truncated")
	assert.True(t, gaps[0].Explains(minute(1)))
}

// kube-apiserver logs each "<" of a path or body as six bytes, and repeats a name in several members.
func TestOversizedLine(t *testing.T) {
	edit := func(line string, pairs ...string) string { return strings.NewReplacer(pairs...).Replace(line) }
	withBody := func(line, padding string) string {
		return edit(line, `"requestReceivedTimestamp"`, `"requestObject":{"a":["credentials.cozystack.io`+padding+`"],"b":`+
			envelope.EventStart+`v1"}},"requestReceivedTimestamp"`)
	}
	for name, test := range map[string]struct {
		line func(padding string) string
		gaps int
	}{
		"another resource with a keyword in its body": {func(p string) string { return withBody(otherLine("x"), p) }, 0},
		"a read":           {func(p string) string { return withBody(edit(mintLine("x"), `"create"`, `"get"`), p) }, 0},
		"a denied request": {func(p string) string { return edit(mintLine("x"), `"code":201`, `"message":"`+p+`","code":403`) }, 0},
		"an impossible name": {func(p string) string {
			return edit(mintLine("x"), "postgres-orders.app", p[:len(p)/12*6], "ResponseComplete", "RequestReceived")
		}, 0},
		"a change":                    {func(p string) string { return withBody(mintLine("x"), p) }, 1},
		"a change after a torn event": {func(p string) string { l := withBody(otherLine("y"), p); return l[:len(l)-220] + mintLine("x") }, 1},
	} {
		t.Run(name, func(t *testing.T) {
			for _, excess := range []int{1 << 10, 1 << 20} { // within the scanner's buffer, and beyond it
				b := newBench(t)
				b.append(test.line(strings.Repeat(`\u003c`, (envelope.MaxEvent+excess)/6)), mintLine("next"))
				f := b.step()
				f.close()
				b.tailer = f.tailer
				assert.Equal(t, []string{"next"}, b.recorder.ids())
				assert.Len(t, b.recorder.recorded(), test.gaps)
				assert.Equal(t, test.gaps > 0, b.dropped(oversized) > 0, "the counter of a critical alert")
			}
		})
	}
	t.Run("in a container log", func(t *testing.T) {
		for line, gaps := range map[string]int{otherLine("x"): 0, mintLine("x"): 1} {
			b := newBench(t)
			b.options.Format = envelope.CRI
			for line = withBody(line, strings.Repeat("a", envelope.MaxEvent+1<<20)); len(line) > 1<<20; line = line[1<<20:] {
				b.append("2026-08-21T10:00:00Z stdout P " + line[:1<<20] + "\n")
			}
			b.append("2026-08-21T10:00:00Z stdout F " + line)
			b.step().close()
			assert.Len(t, b.recorder.recorded(), gaps)
		}
	})
}

func TestEventTruncatedByTheProvider(t *testing.T) {
	for line, gaps := range map[string]int{otherLine("x"): 0, mintLine("x"): 1} {
		head, _, _ := strings.Cut(line, `"requestReceivedTimestamp"`)
		for _, rest := range []string{`"responseObject":{"a":"b`, `"responseObject":{"a":["credentials.cozystack.io",{}`} {
			b := newBench(t)
			b.options.Format = envelope.CloudWatch
			b.append(auditlog.CloudWatch([]string{head + rest}) + "\n")
			b.step().close()
			assert.Len(t, b.recorder.recorded(), gaps, rest)
		}
	}
}

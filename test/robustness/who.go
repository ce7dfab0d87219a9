package main

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"regexp"
	"strings"
	"time"

	"github.com/mintlog/mintlog/internal/coverage"
	"github.com/mintlog/mintlog/store/archive"
	"github.com/mintlog/mintlog/store/attribution"
	"github.com/mintlog/mintlog/store/event"
	"github.com/mintlog/mintlog/test/framework/sandbox"
)

// A whoOutput is what "mintlog who -o json" printed.
type whoOutput struct {
	rows  []whoRow
	spans []span
	// endsEarly says that the answer ends at a watermark before the end of the requested range.
	endsEarly bool
	text      string // stdout and stderr
}

type whoRow struct {
	Source, What, Who, ActingAs, AuditID, OperationID string
	Effect                                            attribution.Effect
	Stage                                             event.Stage
	Signature                                         attribution.Signature
}

// A span is a period that who reports as not covered. The bounds are inclusive, and a zero bound is open.
type span struct {
	from, until time.Time
	line        string
}

func (s span) contains(t time.Time) bool {
	return !t.Before(s.from) && (s.until.IsZero() || !t.After(s.until))
}

func (s span) touches(a Answer) bool { return s.contains(a.Began) || s.contains(a.Ended) }

// who runs "mintlog who" from a given time until now.
func (h *house) who(ctx context.Context, since time.Time, arguments ...string) (whoOutput, error) {
	arguments = append([]string{"who", "-o=json", "--since=" + since.UTC().Format(time.RFC3339)}, arguments...)
	command := h.Command(ctx, sandbox.ClusterAdmin, "mintlog", append(arguments, h.keyFlags()...)...)
	var notes bytes.Buffer
	command.Stderr = &notes
	rows, err := command.Output()
	if err != nil {
		return whoOutput{}, fmt.Errorf("mintlog %s: %w: %s", strings.Join(arguments, " "), err, &notes)
	}
	out, err := parseWho(string(rows), notes.String())
	out.text = string(rows) + notes.String()
	return out, err
}

func (h *house) keyFlags() (flags []string) {
	for _, key := range h.publicKeys() {
		flags = append(flags, "--public-key="+archive.EncodePublicKey(key))
	}
	return flags
}

var spanLine = regexp.MustCompile(`^Not covered: (\S+) to (\S+): (.+)`)

// parseWho returns an error if who could not check its coverage. Such an answer would excuse every missing change.
func parseWho(stdout, stderr string) (out whoOutput, err error) {
	for line := range strings.Lines(stdout) {
		var row whoRow
		if err := json.Unmarshal([]byte(line), &row); err != nil {
			return out, fmt.Errorf("who printed %q: %w", line, err)
		}
		out.rows = append(out.rows, row)
	}
	for line := range strings.Lines(stderr) {
		if strings.Contains(line, coverage.UnprovenNote) {
			return out, fmt.Errorf("who printed %q", strings.TrimSpace(line))
		}
		out.endsEarly = out.endsEarly || strings.Contains(line, "on their way to the archive")
		if !strings.HasPrefix(line, "Not covered") {
			continue
		}
		s, match := span{line: strings.TrimSpace(line)}, spanLine.FindStringSubmatch(line)
		if match == nil || strings.HasPrefix(match[3], "cannot ") {
			return out, fmt.Errorf("who printed %q", s.line)
		}
		if match[1] != "start" {
			s.from, err = time.Parse(time.RFC3339, match[1])
		}
		if match[2] != "now" && err == nil {
			s.until, err = time.Parse(time.RFC3339, match[2])
		}
		if err != nil {
			return out, fmt.Errorf("who printed %q: %w", s.line, err)
		}
		out.spans = append(out.spans, s)
	}
	return out, nil
}

// askWho checks the output of who for each account of a run.
func (h *house) askWho(ctx context.Context, r *Record, v *Verdict) {
	for i, account := range r.Accounts {
		out, err := h.who(ctx, r.Began.Add(-time.Minute), account.Credential, "--namespace="+sandbox.TenantAcme)
		r.Accounts[i].Who = out.text
		if err != nil {
			v.missing("%s", err)
			continue
		}
		r.Faults = h.since(r.Began)
		r.checkWho(i, out, v)
		if len(account.Versions) > 0 { // otherwise the run has failed to read its ledgers
			r.check(i, v).whoNames(out.rows)
		}
	}
}

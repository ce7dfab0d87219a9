package logfile

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/spf13/pflag"

	"github.com/mintlog/mintlog/cmd/internal/audit"
	"github.com/mintlog/mintlog/cmd/internal/cli"
	"github.com/mintlog/mintlog/cmd/printable"
	"github.com/mintlog/mintlog/ingest/envelope"
	"github.com/mintlog/mintlog/internal/coverage"
	"github.com/mintlog/mintlog/store/event"
)

// Hint follows the error for input without audit events.
const Hint = "Use the file that kube-apiserver's --audit-log-path names, or a JSON or CSV export of it."

// A Summary is what the logs held.
type Summary struct {
	Counts
	audit.Coverage
	AKS bool // a file holds AKS's diagnostic records
	// Clusters are those that the export names and --cluster selects, sorted.
	Clusters []string
	// Unidentified are the skipped files that name requests, but have none of the fields of an audit log.
	Unidentified []string

	files     int64
	isDamaged bool // an input could not be read in full
	isPartial bool // an input lacks records, or has some in an unknown form
}

// BindCluster adds --cluster, unless the command has it for VictoriaLogs.
func BindCluster(flags *pflag.FlagSet) {
	const usage = "only this cluster of an export that holds several"
	if flag := flags.Lookup("cluster"); flag != nil {
		flag.Usage += "; with --log, " + usage
	} else {
		flags.Var(cli.Text{Value: new(string), Check: cli.NotEmpty}, "cluster", usage)
	}
}

// Cluster returns the value of --cluster if it was set.
func Cluster(flags *pflag.FlagSet) string {
	if !flags.Changed("cluster") {
		return ""
	}
	return flags.Lookup("cluster").Value.String()
}

// read scans the logs, and fails if they have no audit event at all. The times are for the coverage only: events are not
// filtered by time.
func (s *Source) read(ctx context.Context, from, until, now time.Time, selection *Selection, found func(e event.Event, cluster string)) error {
	inputs, err := Expand(s.Paths)
	if err != nil {
		return fmt.Errorf("--log %w", err)
	}
	results, err := Scan(ctx, inputs, Options{Stdin: s.Stdin, Progress: s.Progress, Cluster: s.Cluster, Selection: selection, Event: found})
	if err != nil {
		return err
	}
	logs := &Summary{Coverage: audit.Coverage{Coverage: coverageOf(results, from, until, now)}}
	var failures []error
	for _, r := range results {
		if errors.Is(r.Err, errForgeable) {
			return fmt.Errorf("%s: %w", printable.Name(r.Path), r.Err)
		}
		if err := logs.add(r, s.Warn); err != nil {
			failures = append(failures, fmt.Errorf("%s: %w", printable.Name(r.Path), err))
		}
	}
	switch {
	case logs.Events == 0 && len(failures) == 0:
		return fmt.Errorf("--log: the input has no audit events. %s", Hint)
	case logs.Events == 0:
		return errors.Join(failures...)
	case len(failures) > 0:
		logs.Incomplete = fmt.Errorf("the result may be incomplete:\n%w", errors.Join(failures...))
	}
	logs.Summary = logs.text(now.Location())
	s.Logs = logs
	return logs.selectClusters(results, s)
}

// isCluster reports whether name is the end of a cluster's ID, such as its last part.
func isCluster(id, name string) bool {
	return strings.HasSuffix(strings.ToLower("/"+id), strings.ToLower("/"+name))
}

// ClusterName shortens the ID of a cluster to its last part, unless another cluster has the same.
func (s *Summary) ClusterName(id string) string {
	name := id[strings.LastIndexByte(id, '/')+1:]
	if slices.ContainsFunc(s.Clusters, func(other string) bool { return other != id && isCluster(other, name) }) {
		return id
	}
	return name
}

func (s *Summary) selectClusters(results []*Result, q *Source) error {
	all := map[string]bool{}
	for _, r := range results {
		maps.Copy(all, r.clusters)
	}
	s.Clusters = slices.Sorted(maps.Keys(all))
	names := func() string {
		var names []string
		for _, id := range s.Clusters[:min(len(s.Clusters), 20)] {
			names = append(names, printable.Word(s.ClusterName(id)))
		}
		return strings.Join(names, ", ")
	}
	available := names()
	s.Clusters = slices.DeleteFunc(s.Clusters, func(id string) bool { return q.Cluster != "" && !isCluster(id, q.Cluster) })
	switch {
	case len(s.Clusters) > 1:
		q.Warn("The input holds several clusters: %s. Select one with --cluster.", names())
	case q.Cluster != "" && len(all) == 0:
		q.Warn("--cluster has no effect: the input names no cluster.")
	case q.Cluster != "" && len(s.Clusters) == 0:
		return fmt.Errorf("--cluster %s: the input has only %s", printable.Word(q.Cluster), available)
	}
	return nil
}

// noteSecretPolicy adds to the coverage that the audit policy records no Secrets or, if they matter, no reads of them.
func (s *Summary) noteSecretPolicy(wantsReads bool) {
	span := coverage.Span{Cause: coverage.ReadsNotLogged, Detail: "the log has no reads of any Secret by get or list", Remedy: "The audit policy may omit them."}
	switch {
	case s.isDamaged, s.isPartial, s.SecretEvents && (s.SecretReads || !wantsReads): // they may be in what was not read
		return
	case !s.SecretEvents:
		span.Detail = "the log has no events for any Secret"
	case s.AKS:
		span.Remedy = "AKS omits them from the category kube-audit-admin; export kube-audit."
	}
	s.Coverage.Exclude(span)
}

// add adds one file, and returns why it may hide requests.
func (s *Summary) add(r *Result, warn func(string, ...any)) error {
	cause, _ := r.unread()
	s.isDamaged, s.isPartial = s.isDamaged || r.isDamaged(), s.isPartial || cause != ""
	if err := r.NotAnAuditLog(); err != nil && r.InDirectory && r.Relevant == 0 {
		warn("Skipped %s: %s.", printable.Name(r.Path), err)
		if r.suspicion == namesRequests {
			s.Unidentified = append(s.Unidentified, r.Path)
		}
		return nil
	} else if err != nil && r.Relevant > 0 && r.isReadByRecord() {
		return fmt.Errorf("no Kubernetes audit event was read: %s. %s", r.Cause, Hint)
	} else if err != nil {
		return fmt.Errorf("%w. %s", err, Hint)
	}
	if r.Events > 0 {
		s.files++
		s.AKS = s.AKS || r.Shape.Format == envelope.AKS
		s.Add(r.Counts)
		if r.Format() != envelope.Plain.String() {
			warn("Detected format: %s", r.Format())
		}
		if r.Shape.Format == envelope.GKE || r.hasEntries {
			warn("GKE entries do not show impersonation or selectors, show dry runs only for accounts, and include reads only if Data Access logs are enabled.")
		}
		if r.isAKSAudit {
			warn("The AKSAudit table has no impersonated users, so a request through a proxy shows only the proxy.")
		}
		if r.isWindows1252 {
			warn("%s is not valid UTF-8, and was read as Windows-1252.", printable.Name(r.Path))
		}
	}
	if r.Err == nil && r.Relevant > 0 {
		return fmt.Errorf("%s could hold Secret requests (%s); mintlog-audit check or mintlog ingest check shows where", cli.Quantity(r.Relevant, "unreadable line"), r.Cause)
	}
	return r.Err
}

// text is the line that ends a report.
func (s *Summary) text(zone *time.Location) string {
	const layout = "2006-01-02 15:04"
	verb, period := "Covered", "an unknown period"
	if s.isPartial || slices.ContainsFunc(s.Coverage.Missing, func(span coverage.Span) bool { return !span.From.IsZero() && !span.Until.IsZero() }) {
		verb = "Searched"
	}
	if !s.First.IsZero() {
		period = cli.FormatTime(s.First, zone, layout) + " to " + cli.FormatTime(s.Last, zone, layout)
	}
	return fmt.Sprintf("%s %s: %s, %s, %d unreadable.", verb, period, cli.Quantity(s.files, "file"), cli.Quantity(s.Lines, "line"), s.Unreadable)
}

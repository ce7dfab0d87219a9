package admin

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/mintlog/mintlog/cmd/internal/cli"
	"github.com/mintlog/mintlog/cmd/internal/connect"
	"github.com/mintlog/mintlog/cmd/printable"
	"github.com/mintlog/mintlog/cmd/version"
	"github.com/mintlog/mintlog/mint/doctor"
	"github.com/mintlog/mintlog/mint/enrolment"
)

const doctorTimeout = 2 * time.Minute

// errSick ends a doctor that has found something that does not work.
var errSick = errors.New("one or more checks failed: see the suggested fixes above")

// doctorFlags say what is looked at, and with whose rights.
type doctorFlags struct {
	kubernetes connect.ClusterFlags
	archive    connect.ArchiveFlags
	stream     connect.NATSFlags
	credential string
	apiServers []string
	wait       time.Duration
	output     string

	mintAddress, servingSecret string
	metrics                    []string
	timeout, retention         time.Duration

	// streamFailure is why --nats auto could not reach the stream's pod. The other checks still run, because they name the cause.
	streamFailure error
}

func doctorCommand() *cobra.Command {
	f := &doctorFlags{wait: 35 * time.Second}
	c := &cobra.Command{
		Use:   "doctor",
		Short: "Check a running installation and suggest fixes",
		Long: `doctor checks a running installation with your own permissions. Each check reports
OK, WARN or FAIL and suggests a fix, or SKIPPED if it does not apply (in JSON,
"skipped": true with the verdict OK). doctor changes nothing, but its dry-run mint
appears in the audit log. Of Secrets it reads only metadata, except for the mint
server's TLS Secret and, with --nats auto, its own key for the stream.

It leads with the causes that it finds: a node that is down, a lost quorum, an OOM
kill, an invalid certificate or a flood. Problems that follow from one are marked
(in JSON, "cause": true and "consequence": true).

It exits with status 1 if any check fails. Without --victorialogs, it reaches the
installation's VictoriaLogs through kube-apiserver. With --nats in mode parts, it
identifies the component at which audit events stop.`,
		Example: `  mintlog doctor
  mintlog doctor --nats auto
  mintlog doctor --victorialogs http://victoria-logs:9428 --nats nats://nats:4222 -o json`,
		RunE: func(c *cobra.Command, _ []string) error { return f.run(c) },
	}
	flags := c.Flags()
	f.kubernetes.BindPerson(flags)
	f.archive.Bind(flags)
	f.archive.BindInsert(flags)
	f.stream.Bind(flags)
	f.stream.AllowAuto(flags, "doctor")
	cli.BindOutput(flags, &f.output)
	flags.Var(cli.Text{Value: &f.credential, Check: isCredential}, "credential", "NAMESPACE/RELEASE.ACCOUNT to use for the dry-run mint (default: any existing credential)")
	flags.StringArrayVar(&f.apiServers, "apiserver", nil, "URL of a kube-apiserver, such as https://10.0.0.11:6443; repeat it to test each one (default: the endpoints of the kubernetes Service)")
	flags.Var(cli.Duration{Value: &f.wait, Least: time.Second}, "wait", "how long to wait for the dry run's audit events; the audit webhook batches them for up to 30s")
	flags.Var(cli.Duration{Value: &f.timeout, Least: time.Nanosecond}, "timeout", "time limit for all checks (default: five times --wait, at least 2m)")
	flags.Var(cli.Duration{Value: &f.retention, Least: time.Minute}, "retention", "how long the archive must keep events (default: the mint server's --retention)")
	flags.StringVar(&f.servingSecret, "serving-secret", "", "TLS Secret of the mint server (default: mintlog-mint-tls)")
	flags.Var(cli.Text{Value: &f.mintAddress, Check: cli.IsAddress}, "mint-address", "host:port of the mint server, to check the certificate it serves instead of the one in its Secret")
	flags.StringArrayVar(&f.metrics, "metrics", nil, "metrics URL of a component, to check its version, log format and webhook client certificates; repeatable (default: ingest pods, through kube-apiserver)")
	f.kubernetes.BindDeprecatedIdentities(flags)
	return cli.NoArguments(c)
}

func isCredential(given string) error {
	namespace, name, _ := strings.Cut(given, "/")
	return cli.Unless(namespace != "" && name != "" && !strings.ContainsAny(name, "/") && !strings.ContainsAny(given, "?#%"), "must have the form tenant-acme/postgres-orders.app")
}

func (f *doctorFlags) run(c *cobra.Command) (err error) {
	ctx, cancel := context.WithTimeout(c.Context(), cmp.Or(f.timeout, max(doctorTimeout, 5*f.wait)))
	defer cancel()
	p := connect.NewSession(slog.LevelError) // what becomes of the connection stands in the check's own words
	defer func() { err = errors.Join(err, p.Close()) }()
	o, err := f.options(ctx, p, c.ErrOrStderr())
	if err != nil {
		return err
	}
	d, err := doctor.New(o)
	if err != nil {
		return err
	}
	results := d.Run(ctx, func(r doctor.Result, finished, of int) {
		fmt.Fprintf(c.ErrOrStderr(), "[%d/%d] %s: %s after %.1fs\n", finished, of, checkLabel(r), verdictLabel(r.Verdict, r.Skipped), r.Seconds)
	})
	failStreamCheck(results, f.streamFailure)
	verdict := doctor.OK
	for _, r := range results {
		verdict = verdict.Worse(r.Verdict)
	}
	if f.output == "json" {
		err = printable.WriteJSON(c.OutOrStdout(), map[string]any{"verdict": verdict, "checks": results}, "    ")
	} else {
		err = printResults(c.OutOrStdout(), printable.Width(c.OutOrStdout()), results)
	}
	if verdict == doctor.Fail {
		err = errors.Join(err, errSick)
	}
	return errors.Join(err, f.streamFailure, c.Context().Err())
}

// options are what the flags say, and what the installation says of itself.
func (f *doctorFlags) options(ctx context.Context, p connect.Session, notes io.Writer) (o doctor.Options, err error) {
	for _, one := range f.apiServers {
		if u, err := url.Parse(one); err != nil || u.Host == "" || u.Scheme != "https" {
			return o, errors.New("--apiserver must be a URL such as https://10.0.0.11:6443")
		}
	}
	for _, one := range f.metrics {
		if u, err := url.Parse(one); err != nil || u.Host == "" || u.Scheme != "http" && u.Scheme != "https" {
			return o, errors.New("--metrics must be a URL such as http://localhost:9404/metrics")
		}
	}
	if err := errors.Join(f.stream.Validate(), f.archive.Validate()); err != nil {
		return o, err
	}
	c, err := f.kubernetes.Connect("doctor")
	if err != nil {
		return o, err
	}
	mintlog, _ := c.Installation(ctx) // where it cannot be seen the checks look at the usual one, and say what is wrong
	o = doctor.Options{Config: c.Config, Identities: enrolment.Usual, APIServers: f.apiServers, Wait: f.wait}
	if found, err := f.kubernetes.FindIdentities(ctx, c); err == nil {
		o.Identities = found
	}
	o.Retention = cmp.Or(f.retention, mintlog.Retention, connect.DefaultRetention)
	o.MintAddress, o.ServingSecret, o.Metrics, o.Version = f.mintAddress, f.servingSecret, f.metrics, version.Number()
	o.Strict = cmp.Or(mintlog.Attribution, connect.Eventual) != connect.Eventual
	o.AttributionDeadline, o.FrontProxyNames = mintlog.AttributionDeadline, mintlog.FrontProxyNames
	o.Credential.Namespace, o.Credential.Name, _ = strings.Cut(f.credential, "/")
	if err := f.discoverStream(ctx, mintlog); err != nil {
		return o, err
	}
	if err := f.archive.Discover(ctx, mintlog); err != nil {
		fmt.Fprintln(notes, "The archive is not checked:", cli.ErrorText(err))
	}
	o.HasInsertURL = f.archive.Access.InsertURL != ""
	if f.archive.URL != "" {
		if o.Archive, err = f.archive.OpenOf(mintlog); err != nil {
			return o, err
		}
	}
	if f.stream.URL != "" {
		o.Stream, err = f.stream.Open(ctx, p)
	}
	return o, err
}

// discoverStream returns an error only if --nats auto cannot apply to the installation.
func (f *doctorFlags) discoverStream(ctx context.Context, mintlog *connect.Installation) error {
	err := f.stream.Discover(ctx, mintlog)
	if err == nil || errors.Is(err, connect.ErrNoReadyPod) { // the checks report an outage
		return nil
	}
	if f.stream.IsAuto() { // no address was found
		return err
	}
	f.stream.URL, f.streamFailure = "", fmt.Errorf("the stream was not checked: %w", err)
	return nil
}

// failStreamCheck replaces the skipped check of a stream that could not be reached, so that the report's verdict is not OK.
func failStreamCheck(results []doctor.Result, failure error) {
	if failure == nil {
		return
	}
	finding := doctor.Finding{Verdict: doctor.Fail, Seen: failure.Error(), Mend: "check the stream's node, and that you may port-forward to its pods"}
	for i, r := range results {
		if r.Check == "stream" {
			results[i] = doctor.Result{Check: r.Check, Verdict: doctor.Fail, Findings: []doctor.Finding{finding}}
		}
	}
}

// checkLabel corrects a spelling that JSON output must keep.
func checkLabel(r doctor.Result) string {
	return strings.Replace(r.Check, "enrolments", "enrollments", 1)
}

func verdictLabel(verdict doctor.Verdict, skipped bool) string {
	if skipped {
		return "SKIPPED"
	}
	return string(verdict)
}

func printResults(out io.Writer, width int, results []doctor.Result) error {
	room := 0
	if width > 0 {
		for _, r := range results {
			room = max(room, len(checkLabel(r)))
		}
		room = max(width-room-len("   VERDICT   "), 20)
	}
	if err := printCauses(out, width, results); err != nil {
		return err
	}
	rows := [][]string{{"CHECK", "VERDICT", "SEEN"}}
	for _, r := range results {
		name := checkLabel(r)
		for _, f := range r.Findings {
			if f.Consequence {
				f.Seen, f.Mend = f.Seen+" "+consequenceMark, ""
			}
			lines := printable.Fold(printable.Escape(f.Seen), "", room)
			if f.Mend != "" && f.Verdict != doctor.OK {
				lines = append(lines, printable.Fold("fix: "+printable.Escape(f.Mend), "  ", room)...)
			}
			verdict := verdictLabel(f.Verdict, f.Skipped)
			for _, line := range lines {
				rows = append(rows, []string{name, verdict, line})
				name, verdict = "", ""
			}
		}
	}
	if err := printable.WriteTable(out, rows); err != nil {
		return err
	}
	if denied := countDenied(results); 2*denied > len(results) {
		_, err := fmt.Fprintf(out, "%d of %d checks lacked a permission, so this says little about the installation. Run doctor as a cluster administrator.\n", denied, len(results))
		return err
	}
	return nil
}

const consequenceMark = "[consequence]"

// printCauses leads with the faults that explain other findings, if there are any.
func printCauses(out io.Writer, width int, results []doctor.Result) error {
	var lines []string
	for _, r := range results {
		for _, f := range r.Findings {
			if f.Cause {
				lines = append(lines, printable.Fold("- "+printable.Escape(f.Seen), "  ", width)...)
				lines = append(lines, printable.Fold("  fix: "+printable.Escape(f.Mend), "    ", width)...)
			}
		}
	}
	if len(lines) == 0 {
		return nil
	}
	_, err := fmt.Fprintf(out, "Fix these causes first. A problem marked %s probably follows from them.\n%s\n\n", consequenceMark, strings.Join(lines, "\n"))
	return err
}

func countDenied(results []doctor.Result) (count int) {
	isDenied := func(f doctor.Finding) bool { return strings.HasPrefix(f.Seen, "not checked: missing permission") }
	for _, r := range results {
		if slices.ContainsFunc(r.Findings, isDenied) {
			count++
		}
	}
	return count
}

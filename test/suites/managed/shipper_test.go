package managed

import (
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/clientcmd"

	"github.com/mintlog/mintlog/mint/api/v1alpha1"
	"github.com/mintlog/mintlog/mint/doctor"
	"github.com/mintlog/mintlog/test/framework/auditlog"
	"github.com/mintlog/mintlog/test/framework/sandbox"
	"github.com/mintlog/mintlog/test/framework/sandbox/process"
	"github.com/mintlog/mintlog/test/framework/wait"
)

// A shipper posts the audit log to the webhook as gzipped CloudWatch messages, when it is told to.
type shipper struct {
	client *http.Client
	url    string
	sent   int // lines
}

func newShipper(t *testing.T, webhook *sandbox.AuditWebhook) *shipper {
	config, err := clientcmd.BuildConfigFromFlags("", webhook.Kubeconfig)
	require.NoError(t, err)
	client, err := rest.HTTPClientFor(config)
	require.NoError(t, err)
	return &shipper{client: client, url: config.Host}
}

// deliver posts the new lines, newest first and twice: a cloud promises neither order nor a single delivery.
func (s *shipper) deliver(t *testing.T) {
	lines := auditLines(t)[s.sent:]
	s.sent += len(lines)
	slices.Reverse(lines)
	for batch := range slices.Chunk(slices.Concat(lines, lines), 200) {
		response, err := s.client.Post(s.url, "application/json", strings.NewReader(auditlog.Gzip(auditlog.CloudWatch(batch))))
		require.NoError(t, err)
		require.NoError(t, response.Body.Close())
		require.Equal(t, http.StatusOK, response.StatusCode)
	}
}

// serve runs mintlog without access to the audit log files.
func serve(t *testing.T, webhook *sandbox.AuditWebhook, deadline string) *process.Process {
	s := cluster()
	arguments := slices.DeleteFunc(s.AllArguments(), func(a string) bool { return strings.HasPrefix(a, "--audit-log=") })
	for _, flag := range append(webhook.Flags(), "--format=cloudwatch") {
		arguments = append(arguments, "--webhook-"+strings.TrimPrefix(flag, "--"))
	}
	client, err := rest.HTTPClientFor(rest.AnonymousClientConfig(s.RESTConfig(sandbox.ClusterAdmin, 0)))
	require.NoError(t, err)
	mintlog, err := s.RunWith(t.Context(), process.Options{
		Name: "mintlog-" + deadline, Path: s.Binary(), Arguments: append(arguments, "--attribution-deadline="+deadline),
		Ready: process.Answers(client, "https://"+s.MintAddress()+"/readyz"),
	})
	require.NoError(t, err)
	require.NoError(t, s.LayAPI(t.Context()))
	return mintlog
}

func TestALateWrappedLogIsPendingAndThenAttributed(t *testing.T) {
	s := cluster()
	webhook, err := sandbox.NewAuditWebhook(t.TempDir())
	require.NoError(t, err)
	impatient := serve(t, webhook, "1s")
	require.NoError(t, s.LayKind(t.Context()))
	credentials, err := s.LayApplication(t.Context(), sandbox.TenantAcme, "orders", "app")
	require.NoError(t, err)
	credential := credentials[0]
	minted, err := s.Mint(t.Context(), sandbox.Call{Person: sandbox.TenantRoot, As: sandbox.Jane, Path: credential + "/mint"})
	require.NoError(t, err)
	await := func(attribution string) (c *v1alpha1.Credential) {
		wait.For(t, func() (err error) {
			c, err = s.View(t.Context(), sandbox.Call{Person: sandbox.Jane, Path: credential})
			if err == nil && string(c.Status.History[0].Attribution) != attribution {
				err = fmt.Errorf("the mint is %s, not %s", c.Status.History[0].Attribution, attribution)
			}
			return err
		})
		return c
	}

	// The same delay raises a finding under a short deadline, and none under a long one.
	require.NotEmpty(t, await("Unattributed").Status.Findings)
	require.NoError(t, impatient.Stop())
	patient := serve(t, webhook, "15m")
	defer func() { require.NoError(t, patient.Stop()) }()
	require.Empty(t, await("Pending").Status.Findings)

	cloud := newShipper(t, webhook)
	cloud.deliver(t)
	status := await("AuditLog").Status
	require.Equal(t, []string{sandbox.Jane, sandbox.TenantRoot}, []string{status.History[0].By, status.History[0].ImpersonatedBy})
	require.Empty(t, status.Findings)
	require.False(t, strings.Contains(strings.Join(auditLines(t), ""), minted.Password), "the audit log has the password")

	who := []string{"who", credential, "-n", sandbox.TenantAcme, "-o", "csv"}
	fromFile := run(t, sandbox.ClusterAdmin, "mintlog "+strings.Join(who, " ")+" --log "+s.AuditLog(0))
	require.Contains(t, fromFile, "Mint,jane,root")
	asFromFile := strings.NewReplacer(",Signed,", ",Unchecked,", minted.ID, "") // a file has no signatures and no histories
	wait.For(t, func() error {
		fromArchive, err := s.Output(t.Context(), sandbox.ClusterAdmin, "mintlog", who...)
		if fromArchive = asFromFile.Replace(fromArchive); err == nil && fromArchive != fromFile {
			err = fmt.Errorf("the archive has\n%s\nand the file\n%s", fromArchive, fromFile)
		}
		return err
	})
	doctorOnlyWarns(t, cloud, credential)
}

func doctorOnlyWarns(t *testing.T, cloud *shipper, credential string) {
	wait.For(t, func() error {
		printed := make(chan string, 1)
		go func() {
			out, _ := cluster().Output(t.Context(), sandbox.ClusterAdmin, "mintlog", "doctor", "-o=json", "--wait=6s", "--credential="+sandbox.TenantAcme+"/"+credential)
			printed <- out
		}()
		wait.True(t, func() bool { cloud.deliver(t); return len(printed) > 0 })
		var report struct{ Checks []doctor.Result }
		require.NoError(t, json.Unmarshal([]byte(<-printed), &report))
		events := report.Checks[slices.IndexFunc(report.Checks, func(r doctor.Result) bool { return r.Check == "events" })]
		if !strings.Contains(fmt.Sprint(events.Findings), "RequestReceived did not") {
			return fmt.Errorf("the final event has not arrived: %v", events.Findings)
		}
		require.Equal(t, doctor.Warn, events.Verdict)
		return nil
	})
}

package shippers

import (
	"fmt"
	"net/url"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/yaml"

	"github.com/mintlog/mintlog/test/framework/auditlog"
	"github.com/mintlog/mintlog/test/framework/sandbox/process"
)

const cloudGuide = "docs/guides/install-on-eks-or-aks.md"

// renderAsInGuide renders the chart with a cloud's values, the guide's own, and network policies.
func renderAsInGuide(t *testing.T, cloud string) string {
	t.Helper()
	helm, err := process.Binary("helm")
	require.NoError(t, err)
	values := filepath.Join(t.TempDir(), "values.yaml")
	require.NoError(t, os.WriteFile(values, []byte(codeBlock(t, cloudGuide, "yaml")), 0o600))
	manifest, err := exec.CommandContext(t.Context(), helm, "template", "mintlog", "../../../deploy/chart/mintlog", "-n", "mintlog",
		"--values", "../../../deploy/shippers/"+cloud+"/values.yaml", "--values", values,
		"--set", "mode=all,networkPolicies.enabled=true,networkPolicies.apiServers={10.0.0.0/24}").CombinedOutput()
	require.NoError(t, err, "%s", manifest)
	return string(manifest)
}

// codeBlock returns a page's first block in a language.
func codeBlock(t *testing.T, page, language string) string {
	t.Helper()
	_, rest, found := strings.Cut(read(t, page), "```"+language+"\n")
	require.True(t, found, "%s has no %s block", page, language)
	block, _, _ := strings.Cut(rest, "```")
	return block
}

func TestCloudConfigurations(t *testing.T) {
	mint := auditlog.Mint(time.Now(), 0)
	commit := auditlog.Commit(mint, time.Millisecond)
	lines := auditlog.Lines(mint, commit)
	const diagnostic = `{"category":"kube-audit-admin","properties":{"log":%s,"stream":"stdout"}}`

	var shipper appsv1.Deployment
	require.NoError(t, yaml.UnmarshalStrict([]byte(strings.Split(read(t, "deploy/shippers/vector.yaml"), "\n---\n")[1]), &shipper))
	pod := shipper.Spec.Template

	for cloud, c := range map[string]struct{ source, fields, message string }{
		"eks": { // Firehose concatenates a subscription's messages, without line breaks
			"aws_s3", `"bucket":"b","object":"2026/05/04/08/o","region":"eu-west-1"`,
			`{"messageType":"CONTROL_MESSAGE","logGroup":"","logStream":"","logEvents":[{"message":"health check"}]}` +
				auditlog.CloudWatch(lines[:1]) + auditlog.CloudWatch(lines[1:]),
		},
		"aks": {
			"kafka", `"headers":{},"message_key":null,"offset":7,"partition":0,"topic":"audit"`,
			`{"records": [` + fmt.Sprintf(diagnostic, quote(lines[0]+"\n")) + ",\r\n" + fmt.Sprintf(diagnostic, quote(lines[1]+"\n")) + "]}",
		},
	} {
		t.Run(cloud, func(t *testing.T) {
			text := read(t, "deploy/shippers/"+cloud+"/vector.yaml")
			var vector struct {
				Sources, Sinks map[string]map[string]any
			}
			require.NoError(t, yaml.Unmarshal([]byte(text), &vector))
			source, sink := vector.Sources["audit"], vector.Sinks["mintlog"]
			require.Equal(t, c.source, source["type"])
			require.NotContains(t, source, "decoding", "the record below is that of the default decoding")
			require.Equal(t, map[string]any{"codec": "json"}, sink["encoding"])
			assert.Equal(t, map[string]any{"enabled": true}, sink["acknowledgements"], "otherwise a restart loses events")
			retries, _ := sink["retry_strategy"].(map[string]any)
			assert.Equal(t, "custom", retries["type"])
			assert.Subset(t, retries["status_codes"], []any{401.0, 404.0, 429.0, 503.0}, "mintlog has stored nothing of such a batch")

			for _, key := range regexp.MustCompile(`SECRET\[source\.(\w+)\]`).FindAllStringSubmatch(text, -1) {
				assert.Regexp(t, `--from-(literal|file) '?`+key[1]+"=", read(t, cloudGuide)+read(t, "docs/reference/audit-delivery.md"))
			}
			for _, file := range regexp.MustCompile(`_file: (\S+)`).FindAllStringSubmatch(text, -1) {
				assert.True(t, slices.ContainsFunc(pod.Spec.Containers[0].VolumeMounts, func(m corev1.VolumeMount) bool {
					return m.MountPath == path.Dir(file[1])
				}), "%s is not mounted", file[1])
			}

			manifest := renderAsInGuide(t, cloud)
			uri, err := url.Parse(sink["uri"].(string))
			require.NoError(t, err)
			assert.Contains(t, manifest, "kind: Service\nmetadata:\n  name: "+strings.TrimSuffix(uri.Hostname(), ".mintlog.svc")+"\n")
			assert.Contains(t, manifest, "{name: audit, port: "+uri.Port()+",")
			assert.Contains(t, manifest, `{"app.kubernetes.io/name":"`+pod.Labels["app.kubernetes.io/name"]+`"}`, "a NetworkPolicy admits the shipper")
			assert.Contains(t, manifest, "storageClassName: ")
			argument := func(flag string) string {
				return regexp.MustCompile(flag + `=([\w-]+)`).FindStringSubmatch(manifest)[1]
			}
			assert.Contains(t, read(t, cloudGuide), "-subj /CN="+argument("--webhook-client-name")+" ")

			r := startReceiver(t, argument("--webhook-format"))
			r.post(t, uri.Path, fmt.Sprintf(`[{%s,"message":%s,"source_type":%q,"timestamp":"2026-05-04T08:00:00Z"}]`, c.fields, quote(c.message), c.source))
			r.await(t, mint, commit)
		})
	}

	t.Run("the CloudFormation stack refers only to what it defines", func(t *testing.T) {
		text := read(t, "deploy/shippers/eks/stack.yaml")
		var stack struct{ Parameters, Resources map[string]any }
		require.NoError(t, yaml.Unmarshal([]byte(text), &stack))
		references := regexp.MustCompile(`(?:!Ref |!GetAtt |DependsOn: |\$\{)(\w+)`).FindAllStringSubmatch(text, -1)
		require.NotEmpty(t, references)
		for _, name := range references {
			assert.True(t, name[1] == "AWS" || stack.Resources[name[1]] != nil || stack.Parameters[name[1]] != nil, name[0])
		}
		assert.Contains(t, text, "RedrivePolicy: {deadLetterTargetArn: ", "otherwise an oversized object is recorded as a loss for 14 days")
		assert.Contains(t, text, "ServiceAccount: "+pod.Spec.ServiceAccountName+"\n")
	})

	t.Run("CloudWatch filters keep requests and commits", func(t *testing.T) {
		for _, file := range []string{cloudGuide, "deploy/shippers/eks/stack.yaml"} {
			pattern := regexp.MustCompile(`(?:--filter-pattern|FilterPattern:) '([^']*)'`).FindStringSubmatch(read(t, file))
			require.NotNil(t, pattern, file)
			require.Regexp(t, `^\?\w+( \?\w+)*$`, pattern[1], "terms that start with ? are alternatives")
			for _, line := range lines {
				assert.Regexp(t, `\b(`+strings.NewReplacer("?", "", " ", "|").Replace(pattern[1])+`)\b`, line, file)
			}
		}
	})
}

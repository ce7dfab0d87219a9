package adopt

import (
	_ "embed"
	"encoding/json"
	"strings"
	"text/template"
	"time"

	"github.com/prometheus/common/model"
	"k8s.io/apimachinery/pkg/util/yaml"
)

// clusterLabel marks the objects of a schedule, so that adopt never overwrites others of the same name.
const clusterLabel = "mintlog.github.io/rotates"

//go:embed schedule.yaml
var scheduleTemplate string

const targetFlag = "--to-secret="

// scheduledTarget returns the --to-secret argument of the existing CronJob, or "".
func (p *Plan) scheduledTarget() string {
	cronJob := p.state.find("CronJob", p.scheduleName())
	for _, c := range p.clients {
		if c.object != cronJob || len(c.containers) == 0 {
			continue
		}
		for _, argument := range c.containers[0].Args {
			if strings.HasPrefix(argument, targetFlag) {
				return argument
			}
		}
	}
	return ""
}

// scheduleObjects returns the CronJob that restarts these workloads, preceded by its ServiceAccount, Role and RoleBinding.
func (p *Plan) scheduleObjects(workloads []*object) ([]*object, error) {
	credentials := p.credentials()
	arguments := []string{"switch", credentials[0], credentials[1], targetFlag + p.Secret}
	byResource := map[string][]string{}
	for _, w := range workloads {
		arguments = append(arguments, "--restart="+describe(w))
		resource := resources[w.GetKind()].Resource
		byResource[resource] = append(byResource[resource], w.GetName())
	}
	if len(workloads) == 0 {
		arguments = append(arguments, "--restart=auto") // without --restart, nothing is revoked
	}
	arguments = append(arguments, "--strict-pods", "--if-older="+p.Every)
	if p.uri != nil {
		arguments = append(arguments, "--uri="+p.uri.String())
	}
	var caSecret string
	if p.cluster.Spec.Certificates.ServerTLSSecret == "" { // a custom certificate may not name the Service
		caSecret = p.cluster.Status.Certificates.ServerCASecret
		arguments = append(arguments, "--address="+p.cluster.Status.WriteService, "--database="+p.cluster.database, "--tls-ca=/ca/ca.crt")
	}
	every, err := model.ParseDuration(p.Every)
	if err != nil {
		return nil, err
	}
	schedule := "17 3 * * *"
	if time.Duration(every) < 7*24*time.Hour { // a daily run would be late by a large part of the period
		schedule = "17 * * * *"
	}
	parsed, err := template.New("").Funcs(template.FuncMap{"json": func(value any) (string, error) {
		encoded, err := json.Marshal(value)
		return string(encoded), err
	}}).Parse(scheduleTemplate)
	if err != nil {
		return nil, err
	}
	var rendered strings.Builder
	pod := p.state.installation.pod
	err = parsed.Execute(&rendered, map[string]any{
		"Name": p.scheduleName(), "Credentials": credentials, "Secret": p.Secret, "Workloads": byResource, "Schedule": schedule,
		"Image": pod.Containers[0].Image, "PullSecrets": pod.ImagePullSecrets, "Arguments": arguments, "CASecret": caSecret,
	})
	if err != nil {
		return nil, err
	}
	var objects []*object
	for document := range strings.SplitSeq(rendered.String(), "\n---\n") {
		o := &object{}
		if err := yaml.Unmarshal([]byte(document), &o.Object); err != nil {
			return nil, err
		}
		o.SetNamespace(p.Namespace)
		o.SetName(p.scheduleName())
		o.SetLabels(map[string]string{clusterLabel: p.Cluster})
		objects = append(objects, o)
	}
	return objects, nil
}

// includes reports whether have differs from want only by additional fields, such as defaults.
func includes(have, want any) bool {
	switch want := want.(type) {
	case map[string]any:
		fields, _ := have.(map[string]any)
		for name, value := range want {
			if !includes(fields[name], value) {
				return false
			}
		}
		return true
	case []any:
		items, _ := have.([]any)
		if len(items) != len(want) {
			return false
		}
		for i := range want {
			if !includes(items[i], want[i]) {
				return false
			}
		}
		return true
	}
	return have == want
}

package adopt

import (
	"cmp"
	_ "embed"
	"encoding/json"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"text/template"
	"time"

	"github.com/prometheus/common/model"
	"k8s.io/apimachinery/pkg/util/yaml"

	"github.com/mintlog/mintlog/internal/annotation"
)

//go:embed schedule.yaml
var scheduleTemplate string

const targetFlag, periodFlag = "--to-secret=", "--if-older="

func (p *Plan) cronJob() *object { return p.state.find("CronJob", p.scheduleName()) }

// scheduledArguments returns those of the existing CronJob.
func (p *Plan) scheduledArguments() []string {
	cronJob := p.cronJob()
	for _, c := range p.neighbors {
		if c.object == cronJob && len(c.containers) > 0 {
			return c.containers[0].Args
		}
	}
	return nil
}

// scheduled returns the value of a flag in the existing CronJob, or "".
func (p *Plan) scheduled(flag string) string {
	for _, argument := range p.scheduledArguments() {
		if value, found := strings.CutPrefix(argument, flag); found {
			return value
		}
	}
	return ""
}

func defaultSchedule(every string) string {
	if period, _ := model.ParseDuration(every); time.Duration(period) < 7*24*time.Hour {
		return "17 * * * *" // a daily run would be late by a large part of the period
	}
	return "17 3 * * *"
}

// timing prefers the flags, and then what the user has set in the CronJob.
func (p *Plan) timing() (schedule, timeZone string) {
	schedule, timeZone = defaultSchedule(p.Every), "Etc/UTC"
	if cronJob := p.cronJob(); cronJob != nil {
		timeZone = text(cronJob, "spec", "timeZone")
		if current := text(cronJob, "spec", "schedule"); current != defaultSchedule(p.scheduled(periodFlag)) {
			schedule = current
		}
	}
	return cmp.Or(p.Schedule, schedule), cmp.Or(p.TimeZone, timeZone)
}

// declared returns the rotations on the AccountSet, and the index of the one with either login, or -1.
func (p *Plan) declared() (rotations []annotation.Rotation, index int, err error) {
	if set := p.state.find("AccountSet", p.Cluster); set != nil {
		rotations, err = annotation.ParseRotations(set.GetAnnotations()[annotation.Rotations])
	}
	return rotations, slices.IndexFunc(rotations, func(r annotation.Rotation) bool {
		return slices.Contains(r.Credentials, p.credentials()[0]) || slices.Contains(r.Credentials, p.credentials()[1])
	}), err
}

// planDeclaration tells the mint server the period. Deployment tools leave an annotation alone that their source lacks.
func (p *Plan) planDeclaration(keepsPrevious bool) error {
	every, err := model.ParseDuration(p.Every)
	if err != nil {
		return err
	}
	credentials := p.credentials()
	want := annotation.Rotation{Credentials: credentials[:], Secret: p.Target().String(), Every: every, KeepsPrevious: keepsPrevious}
	schedule, _ := p.timing()
	if pause := longestPause(schedule); pause > day {
		want.LongestPause = model.Duration(pause)
		p.Warnings = append(p.Warnings, fmt.Sprintf("the schedule %q pauses for up to %d days, so a rotation can be that late, and a failed one is not resumed sooner", schedule, pause/day))
	}
	rotations, i, err := p.declared()
	switch {
	case err != nil:
		p.obstacle("accountset/%s: %v", p.Cluster, err)
	case i < 0:
		rotations = append(rotations, want)
	case reflect.DeepEqual(rotations[i], want):
		return nil
	default:
		rotations[i] = want
	}
	value, err := json.Marshal(rotations)
	step := annotate(p.newAccountSet().Unstructured(), annotation.Rotations, string(value))
	step.ifOmitted = "a late rotation may raise no alert, because this period is not declared on accountset/" + p.Cluster
	p.addOptional(step, p.state.denied.declaration, "Declare the period on accountset/%s, so that a late rotation is reported", p.Cluster)
	return err
}

// checksLogins reports whether the CronJob can reach the database. A custom certificate may not name the Service.
func (p *Plan) checksLogins() bool { return p.cluster.Spec.Certificates.ServerTLSSecret == "" }

// noteUnseenSessions says why the CronJob does not wait for the connections of the old login, if it does not.
func (p *Plan) noteUnseenSessions() {
	const consequence = "the CronJob does not wait for connections, and protects only the pods that reference the Secret, because "
	switch installed := p.state.mintServer; {
	case !p.checksLogins():
		p.note(consequence + "the Cluster has a custom certificate")
	case !installed.IsAtLeast(waitsForSessionsSince):
		p.note(consequence+"%s is not known to have --strict: upgrade mintlog, and run this command again", installed.Image())
	}
}

// scheduleObjects returns the CronJob that restarts these workloads, preceded by its ServiceAccount, Roles and RoleBindings.
func (p *Plan) scheduleObjects(workloads []*object, hasClients bool) ([]*object, error) {
	credentials := p.credentials()
	arguments := append([]string{"switch", credentials[0], credentials[1]}, targetArguments(p.Target())...)
	byResource := map[string][]string{}
	for _, w := range workloads {
		arguments = append(arguments, "--restart="+describe(w))
		resource := resources[w.GetKind()].Resource
		byResource[resource] = append(byResource[resource], w.GetName())
	}
	if len(workloads) == 0 && hasClients {
		arguments = append(arguments, "--restart=auto") // without --restart, nothing is revoked
	}
	strict := p.runsStrictly()
	if strict {
		arguments = append(arguments, strictFlag, periodFlag+p.Every)
	} else {
		arguments = append(arguments, "--strict-pods", periodFlag+p.Every)
	}
	if uri := p.scheduled("--uri="); uri != "" { // the image of 0.5.0 fails without it
		arguments = append(arguments, "--uri="+uri)
	}
	var caSecret string
	if p.checksLogins() {
		var connection []string
		connection, caSecret = p.connectionArguments()
		arguments = append(arguments, connection...)
		if caSecret != "" {
			arguments = append(arguments, "--tls-ca=/ca/ca.crt")
		}
		if !strict && p.state.mintServer.IsAtLeast(waitsForSessionsSince) {
			arguments = append(arguments, "--wait-for-sessions")
		}
	}
	schedule, timeZone := p.timing()
	pod := p.state.mintServer.Pod
	objects, err := render(scheduleTemplate, map[string]any{
		"Name": p.scheduleName(), "Namespace": p.Namespace, "Cluster": p.Cluster, "TargetNamespace": p.TargetNamespace,
		"Credentials": credentials, "Secret": p.Secret, "Workloads": byResource, "Schedule": schedule, "TimeZone": timeZone,
		"Image": pod.Containers[0].Image, "PullSecrets": pod.ImagePullSecrets, "Arguments": arguments, "CASecret": caSecret, "Strict": strict,
	})
	if err != nil {
		return nil, err
	}
	for _, o := range objects {
		name, rotated := p.scheduleName(), p.Cluster
		if o.GetNamespace() == "" {
			o.SetNamespace(p.Namespace)
		} else { // the clients' namespace may have a Cluster of the same name
			name, rotated = p.Namespace+"."+name, p.Namespace+"."+rotated
		}
		o.SetName(name)
		o.SetLabels(map[string]string{annotation.RotatesLabel: rotated})
	}
	return objects, nil
}

// connectionArguments say where the CronJob finds the database, and which Secret has its CA, if any.
func (p *Plan) connectionArguments() (arguments []string, caSecret string) {
	if p.External == nil {
		return []string{"--address=" + p.cluster.Status.WriteService, "--database=" + p.cluster.database}, p.cluster.Status.Certificates.ServerCASecret
	}
	if len(p.External.CA) > 0 {
		caSecret = p.applierName()
	}
	return p.serverArguments(), caSecret
}

// render returns the objects of a template of YAML documents.
func render(manifests string, values map[string]any) (objects []*object, err error) {
	parsed, err := template.New("").Funcs(template.FuncMap{"json": func(value any) (string, error) {
		encoded, err := json.Marshal(value)
		return string(encoded), err
	}}).Parse(manifests)
	if err != nil {
		return nil, err
	}
	var rendered strings.Builder
	if err := parsed.Execute(&rendered, values); err != nil {
		return nil, err
	}
	for document := range strings.SplitSeq(rendered.String(), "\n---\n") {
		o := &object{}
		if err := yaml.Unmarshal([]byte(document), &o.Object); err != nil {
			return nil, err
		}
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

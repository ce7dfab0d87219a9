package adopt

import (
	"context"
	"maps"
	"slices"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/mintlog/mintlog/internal/annotation"
	"github.com/mintlog/mintlog/internal/consumer"
)

const strictFlag = "--strict"

// readConfigMaps reads those that the clients of the two Secrets reference. It leaves out those that the caller may not read.
func (a *Adopter) readConfigMaps(ctx context.Context, s *State) error {
	clients, err := findClients(slices.Concat(s.objects, s.targetObjects), s.databaseUID())
	if err != nil {
		return err
	}
	s.configMaps = map[string]consumer.Data{}
	for _, c := range clients {
		readsLogin := c.reads(s.source.Name) || c.reads(a.Secret)
		if !readsLogin || c.GetNamespace() != a.clientNamespace() {
			continue
		}
		for _, source := range consumer.SettingsOf(c.template, s.readConfigMap).Unread {
			configMap, err := a.typed.CoreV1().ConfigMaps(a.clientNamespace()).Get(ctx, source.Name, metav1.GetOptions{})
			switch {
			case err == nil:
				s.configMaps[source.Name] = consumer.DataOfConfigMap(configMap)
			case !apierrors.IsNotFound(err) && !apierrors.IsForbidden(err):
				return err
			}
		}
	}
	return nil
}

// readConfigMap is a consumer.Reader. Like the CronJob, it sees nothing of other Secrets.
func (s *State) readConfigMap(source consumer.Source) (consumer.Data, bool) {
	if source.Kind != consumer.ConfigMap {
		return nil, true
	}
	data, wasRead := s.configMaps[source.Name]
	return data, wasRead
}

// doubts returns those that would stop switch --strict once the plan is applied.
func (p *Plan) doubts() []consumer.Doubt {
	rules := consumer.Rules{Usernames: p.Logins[:], Application: p.Cluster, Kind: p.state.kind()}
	held := consumer.Login{Username: p.Logins[0], Password: "a-minted-password"}
	data := consumer.Data{}
	var doubts []consumer.Doubt
	if target := p.state.target; target != nil {
		rules.Annotations, data, doubts = target.Annotations, consumer.DataOf(target), consumer.WriterDoubts(target)
	}
	if holdsLogin(p.state.target) {
		held = data.Login()
	} else {
		data[usernameKey], data[passwordKey] = []byte(held.Username), []byte(held.Password)
	}
	if p.cronJob() == nil {
		copied, _ := p.missingKeys(data)
		maps.Copy(data, copied)
	}
	delete(data, annotation.RollbackKey)
	doubts = append(doubts, rules.Find(data, held).Doubts(rules, p.Secret, held.Username)...)
	for _, c := range p.clients {
		readsLogin := c.reads(p.oldSecret()) || c.reads(p.Secret)
		client := consumer.Client{Name: describe(c.object), Secret: p.Secret, Settings: consumer.SettingsOf(c.template, p.state.readConfigMap)}
		if readsLogin && c.root == c.object && !client.DeclaresUsername() {
			doubts = append(doubts, client.UsernameDoubts(client.Settings.Mentions(p.Secret, rules.Usernames))...)
		}
	}
	return doubts
}

// runsStrictly reports whether the CronJob gets --strict. If that would stop a rotation which works without it, the CronJob
// goes without until the doubts are settled.
func (p *Plan) runsStrictly() bool {
	if !p.checksLogins() || !p.state.mintServer.IsAtLeast(runsStrictlySince) {
		return false
	}
	return slices.Contains(p.scheduledArguments(), strictFlag) || len(p.doubts()) == 0
}

// warnOfDoubts says what the user must settle.
func (p *Plan) warnOfDoubts() {
	if !p.checksLogins() || !p.state.mintServer.IsAtLeast(runsStrictlySince) {
		return
	}
	for _, doubt := range p.doubts() {
		p.Warnings = append(p.Warnings, doubt.String())
	}
	if !p.runsStrictly() {
		p.Warnings = append(p.Warnings, "the CronJob runs without --strict until you settle those doubts and run this command again")
	}
}

package rotation

import (
	"cmp"
	"slices"

	corev1 "k8s.io/api/core/v1"

	"github.com/mintlog/mintlog/internal/annotation"
	"github.com/mintlog/mintlog/internal/consumer"
	"github.com/mintlog/mintlog/mint/client/rotation/internal/planner"
)

// A podUsage is how a pod, or a pod template, reads the target Secret.
type podUsage struct {
	consumer.Usage
	secret string
	pod    *corev1.PodTemplateSpec
	reads  map[string][]consumer.Read // by Secret
}

func (o Options) podUsageOf(pod *corev1.PodTemplateSpec, target layout) podUsage {
	use := podUsage{secret: o.Secret, pod: pod, reads: consumer.ReadsBySecret(consumer.References(&pod.Spec))}
	if annotation.Lists(pod.Annotations[annotation.ReadsLogin], o.Secret) {
		use.reads[o.Secret] = append(use.reads[o.Secret], consumer.Read{Key: consumer.AllKeys})
	}
	use.Usage = target.keys.Usage(use.reads[o.Secret])
	return use
}

// inspect reads the objects that the pod references. It returns what may keep its containers from getting a whole login,
// and whether it shows another source of one.
func (u podUsage) inspect(name string, target layout) (containers planner.Containers, otherLogin bool) {
	client := consumer.Client{Name: name, Secret: u.secret, Settings: consumer.SettingsOf(u.pod, target.readSource)}
	for _, container := range u.OnlyPassword {
		if !u.rendersPassword(container) {
			containers.OnlyPassword = append(containers.OnlyPassword, planner.Half{Container: container, Remedy: consumer.UsernameRemedy(u.secret, "")})
		}
	}
	if !client.DeclaresUsername() {
		containers.OnlyPassword = append(containers.OnlyPassword, u.withFixedUsername(client, target)...)
		containers.Doubts = u.doubts(client, target, containers.OnlyPassword)
		for _, source := range client.Settings.Unread {
			containers.Unread = append(containers.Unread, source.String())
		}
	}
	containers.ProxyKey = u.unreadProxyKey(target)
	return containers, client.Settings.MayHaveOtherLogin(u.secret, target.rules.Usernames)
}

// rendersPassword reports whether a container is an init container that may pass the password on to one with the username.
func (u podUsage) rendersPassword(container string) bool {
	isInit := slices.ContainsFunc(u.pod.Spec.InitContainers, func(c corev1.Container) bool { return c.Name == container })
	return isInit && len(u.OnlyUsername) > 0
}

// withFixedUsername returns the containers that read the Secret as a whole, and have a variable that replaces its username.
func (u podUsage) withFixedUsername(client consumer.Client, target layout) (containers []planner.Half) {
	for _, username := range target.rules.Usernames {
		login := consumer.Login{Username: username, Password: target.logins[0].Password}
		for _, fixed := range client.Settings.FixedUsernames(u.secret, target.rules, login) {
			isCertain := fixed.Proven || !target.namesUsername()
			if fixed.Variable == "" || !isCertain || !u.readsWholeSecret(fixed.Container) {
				continue
			}
			remedy := "it gets a fixed one from " + fixed.Describe() + ", so " + consumer.UsernameRemedy(u.secret, fixed.UsernameVariable())
			containers = append(containers, planner.Half{Container: fixed.Container, Remedy: remedy})
		}
	}
	return containers
}

// doubts leaves out the containers that are certain to get only the password.
func (u podUsage) doubts(client consumer.Client, target layout, certain []planner.Half) (doubts []consumer.Doubt) {
	isCertain := func(container string) bool {
		return slices.ContainsFunc(certain, func(h planner.Half) bool { return h.Container == container })
	}
	mentions := client.Settings.Mentions(u.secret, target.rules.Usernames)
	// A login that predates the pair is often named after its application, so only a username's place counts for it.
	if held := target.logins[0]; !slices.Contains(target.rules.Usernames, held.Username) {
		for _, fixed := range client.Settings.FixedUsernames(u.secret, target.rules, held) {
			mentions = append(mentions, fixed.Mention)
		}
	}
	doubts = client.UsernameDoubts(slices.DeleteFunc(mentions, func(m consumer.Mention) bool { return isCertain(m.Container) }))
	for _, container := range u.Unpaired {
		if !isCertain(container) {
			doubts = append(doubts, client.HalfLoginDoubt(container))
		}
	}
	if key := target.lonePasswordKey(); key != "" && len(certain) == 0 && u.readsKey(consumer.AllKeys) && !u.readsKey(corev1.BasicAuthUsernameKey) {
		doubts = append(doubts, client.LonePasswordDoubt(key))
	}
	return doubts
}

// readsWholeSecret reports whether a container reads every key, or may read the Secret through the API.
func (u podUsage) readsWholeSecret(container string) bool {
	reads := u.reads[u.secret]
	hasAllKeys := func(read consumer.Read) bool {
		appliesToIt := cmp.Or(read.Container, container) == container // the annotation names no container
		return appliesToIt && read.Key == consumer.AllKeys
	}
	return len(reads) == 0 || slices.ContainsFunc(reads, hasAllKeys)
}

func (u podUsage) readsKey(key string) bool {
	return slices.ContainsFunc(u.reads[u.secret], func(read consumer.Read) bool { return read.Key == key })
}

// unreadProxyKey returns a proxy's list of logins that the pod does not read, so that the proxy runs elsewhere, or "".
func (u podUsage) unreadProxyKey(target layout) string {
	if !u.Reads() || u.readsKey(consumer.AllKeys) {
		return ""
	}
	for _, key := range target.keys.Names(func(key consumer.Key) bool { return key.ChecksLogins }) {
		if !u.readsKey(key) {
			return key
		}
	}
	return ""
}

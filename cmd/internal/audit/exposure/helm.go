package exposure

import (
	"cmp"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/mintlog/mintlog/cmd/internal/audit"
	"github.com/mintlog/mintlog/store/event"
)

// helmRelease stands for all revisions of a release, or without a name for all releases. Its row has the kind Secret.
const helmRelease Kind = "helm"

var releaseSecret = regexp.MustCompile(`^sh\.helm\.release\.v1\.(.+)\.v(\d+)$`)

// isHelm takes the name of a program or a field manager. Flux runs Helm as helm-controller.
func isHelm(name string) bool { return strings.EqualFold(name, "helm") || name == "helm-controller" }

// releaseOrSecret returns the release that a Secret is a revision of, or else the Secret.
func releaseOrSecret(secret object) object {
	if parts := releaseSecret.FindStringSubmatch(secret.name); parts != nil {
		return object{helmRelease, secret.namespace, parts[1]}
	}
	return secret
}

// secretsOf returns what a request for Secrets selects. Helm reads a release by its labels.
func secretsOf(e *event.Event) object {
	key := object{Secret, e.ObjectRef.Namespace, e.ObjectRef.Name}
	if key.name != "" {
		return releaseOrSecret(key)
	}
	if e.Verb == "create" {
		return object{GeneratedSecret, key.namespace, ""}
	}
	terms := strings.Split(audit.Parameters(e).Get("labelSelector"), ",")
	if !slices.Contains(terms, "owner=helm") {
		return key
	}
	key.kind = helmRelease
	for _, term := range terms {
		if name, ok := strings.CutPrefix(term, "name="); ok && key.namespace != "" {
			key.name = strings.TrimPrefix(name, "=")
		}
	}
	return key
}

// newestRevisions returns the newest Secret that the log shows of each release, and prefers one that still exists.
func (c *Collector) newestRevisions() map[object]object {
	revision := func(secret object) int {
		n, _ := strconv.Atoi(secret.name[strings.LastIndex(secret.name, "v")+1:]) // 0 for no Secret
		return n
	}
	newest, existing := map[object]object{}, map[object]object{}
	for secret := range c.histories {
		release := releaseOrSecret(secret)
		if release == secret {
			continue
		}
		if revision(secret) >= revision(newest[release]) {
			newest[release] = secret
		}
		if c.exists(secret) && revision(secret) >= revision(existing[release]) {
			existing[release] = secret
		}
	}
	maps.Copy(newest, existing)
	return newest
}

func (c *Collector) exists(secret object) bool {
	return c.histories[secret].Last > c.lastDeletion(secret).At
}

// releaseRow ends only when the release is uninstalled: an upgrade carries the values over, and prunes old revisions.
func (c *Collector) releaseRow(newest object, s sight) Row {
	h, deleted := c.histories[newest], c.lastDeletion(newest)
	if c.exists(newest) {
		deleted = write{}
	}
	row := changedSince(s, deleted, Deleted)
	if last := later(h.Kept, h.Written); row.State == NotWritten && last.time().After(s.at) {
		row.setChange(row.Action, NotChanged, last)
	}
	row.Name, row.Reason = cmp.Or(s.secret, newest.name), "holds its values and rendered Secrets"
	return row
}

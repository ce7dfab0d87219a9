package switches

import (
	"math/rand/v2"
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

type login struct{ username, password string }

// A trait is one way in which a setup differs from the plainest one: a Secret that the same program has switched to blue,
// one container that reads it with envFrom, and a switch that restarts its Deployment.
type trait struct {
	name  string
	apply func(*setup)
}

// A scenario is a list of traits, which are applied in order.
type scenario []trait

func (s scenario) name() string {
	var names []string
	for _, t := range s {
		names = append(names, t.name)
	}
	return strings.Join(names, ",")
}

func (s scenario) has(name string) bool {
	return slices.ContainsFunc(s, func(t trait) bool { return t.name == name })
}

func (s scenario) setup(deployment string) *setup {
	result := &setup{deployment: deployment, restart: []string{"deploy/" + deployment}, main: plainKeys}
	for _, t := range s {
		t.apply(result)
	}
	return result
}

// An access is how the containers get the Secret's keys.
type access int

const (
	viaEnvFrom access = iota
	viaKeyReferences
	viaVolume
	viaAPI
	viaCopy // a second Secret that nothing updates
)

// A setup is a Secret, its Deployment and the flags of the switch.
type setup struct {
	deployment string

	filledByHand bool
	olderLogin   login // predates mintlog; zero if the Secret holds blue
	metadata     metav1.ObjectMeta
	isSynced     bool // a controller puts the original data back after the run
	unrelated    []keysFunc

	main     client
	sidecars []client
	access   access

	restart, flags []string
}

func (s *setup) clients() []client { return append([]client{s.main}, s.sidecars...) }

// The groups of traits. A scenario has at most one of each, except for keys.
var (
	origins = []trait{
		{"filled-by-hand", func(s *setup) { s.filledByHand = true }},
		olderLogin("older-login", "u8Jd2KpX5wQn7BvC3zRt6YhM"),
		olderLogin("short-password", "Tz4nW8qLc1"),
		olderLogin("password-with-symbols", "p7<Gd!2@x9Lm4Qw8Zr5Vb"),
	}
	mainClients = []trait{mainClient(onlyURL), mainClient(chartKeys), mainClient(passwordOnly)}
	accesses    = []trait{
		{"key-references", func(s *setup) { s.access = viaKeyReferences }},
		{"volume", func(s *setup) { s.access = viaVolume }},
		{"api-reader", func(s *setup) { s.access = viaAPI }},
		{"reads-a-copy", func(s *setup) { s.access = viaCopy }},
	}
	commands = []trait{
		{"no-restart", func(s *setup) { s.restart = nil }},
		{"restart-auto", func(s *setup) { s.restart = []string{"auto"} }},
		{"deleted-workload", func(s *setup) { s.restart = append(s.restart, "deploy/deleted") }},
		{"scheduled", func(s *setup) { s.flags = []string{"--strict-pods", "--if-older=1s"} }},
		{"leaked", func(s *setup) { s.flags = []string{"--leaked=" + s.deployment + ".blue"} }},
		{"uri", func(s *setup) { s.flags = []string{"--uri=postgresql://db/orders"} }},
		{"repeated-uri", func(s *setup) { s.flags = []string{"--uri=postgresql://old/orders", "--uri=postgresql://db/orders"} }},
	}
	managers = []trait{
		{"helm-managed", func(s *setup) { s.metadata.Labels = map[string]string{"app.kubernetes.io/managed-by": "Helm"} }},
		{"plain-owner", func(s *setup) { s.metadata.OwnerReferences = ownedBy("example.org/v1", "Shop", false) }},
		{"idle-owner", func(s *setup) { s.metadata.OwnerReferences = ownedBy("example.org/v1", "Shop", true) }},
		{"marked-for-copying", func(s *setup) {
			s.metadata.Annotations = map[string]string{"reflector.v1.k8s.emberstack.com/reflection-allowed": "true"}
		}},
		{"synced-by-vault", func(s *setup) {
			s.isSynced = true
			s.metadata.Labels = map[string]string{"app.kubernetes.io/managed-by": "hashicorp-vso"}
			s.metadata.OwnerReferences = ownedBy("secrets.hashicorp.com/v1beta1", "VaultStaticSecret", false)
		}},
		{"synced-by-external-secrets", func(s *setup) {
			s.isSynced = true
			s.metadata.Labels = map[string]string{"reconcile.external-secrets.io/managed": "true"}
			s.metadata.Annotations = map[string]string{"reconcile.external-secrets.io/data-hash": "0a1b2c3d"}
		}},
	}
	unrelatedKeys = []trait{
		unrelated("address", "host", "db", "port", "5432"),
		unrelated("other-service-user", "SMTP_USER", "USERNAME", "SMTP_TOKEN", "t0ken"),
		unrelated("other-service-login", "REDIS_USER", "USERNAME", "REDIS_PASSWORD", "c4Hs9XeN2mVa7KdW"),
		unrelated("other-service-uri", "CACHE_URL", "redis://USERNAME:c4Hs9XeN2mVa7KdW@cache:6379/0"),
		unrelated("word-like-username", "DEPLOYMENT_COLOR", "USERNAME"),
		unrelated("database-like-username", "dbname", "USERNAME"),
		unrelated("address-like-username", "REPORTS_URL", "https://USERNAME.example.org/USERNAME"),
		unrelated("file-with-the-word", "theme.yaml", "banner: the USERNAME shop\ncolor: USERNAME\n"),
		unrelated("binary", "keystore", "\x00\xfe\xed\r\n"),
	}
)

func olderLogin(name, password string) trait {
	return trait{name, func(s *setup) { s.filledByHand, s.olderLogin = true, login{"app", password} }}
}

// mainClient replaces the usual container. A Secret with other key names than a switch writes was filled by hand.
func mainClient(c client) trait {
	return trait{c.name, func(s *setup) { s.main, s.filledByHand = c, true }}
}

func sidecarTraits() []trait {
	var traits []trait
	for _, c := range sidecars {
		traits = append(traits, trait{c.name, func(s *setup) { s.sidecars = append(s.sidecars, c) }})
	}
	return traits
}

// unrelated adds keys that no client of the database reads.
func unrelated(name string, keysAndValues ...string) trait {
	return trait{name, func(s *setup) { s.unrelated = append(s.unrelated, templates(keysAndValues...)) }}
}

func ownedBy(apiVersion, kind string, isController bool) []metav1.OwnerReference {
	return []metav1.OwnerReference{{APIVersion: apiVersion, Kind: kind, Name: "shop", UID: "5d0c9a3e-7b1f-4c62-9e48-2f6a8d1b3c70", Controller: &isController}}
}

// basicScenarios has each trait alone, and the pairs that have a meaning of their own.
func basicScenarios() []scenario {
	all := slices.Concat(origins, mainClients, accesses, commands, managers, unrelatedKeys, sidecarTraits())
	scenarios := []scenario{{{"plain", func(*setup) {}}}}
	byName := map[string]trait{}
	for _, t := range all {
		scenarios = append(scenarios, scenario{t})
		byName[t.name] = t
	}
	for _, pair := range [][2]string{
		{"api-reader", "scheduled"},
		{"reads-a-copy", "restart-auto"},
		{"older-login", "only-url"},
		{"short-password", "npgsql"},
		{"short-password", "uri-list"},
		{"password-with-symbols", "json"},
		{"password-with-symbols", "uri-key"},
	} {
		scenarios = append(scenarios, scenario{byName[pair[0]], byName[pair[1]]})
	}
	return scenarios
}

// drawScenarios returns random combinations. Most have few traits, so that the earlier releases often succeed.
func drawScenarios(seed uint64, count int) []scenario {
	random := rand.New(rand.NewPCG(seed, 0))
	var scenarios []scenario
	for len(scenarios) < count {
		var s scenario
		for _, group := range []struct {
			traits  []trait
			percent int
		}{
			{origins, 40}, {mainClients, 5}, {accesses, 40}, {commands, 60}, {managers, 15},
			{unrelatedKeys, 60}, {unrelatedKeys, 30}, {sidecarTraits(), 60}, {sidecarTraits(), 20},
		} {
			t := group.traits[random.IntN(len(group.traits))]
			if random.IntN(100) < group.percent && !s.has(t.name) {
				s = append(s, t)
			}
		}
		if len(s) > 1 {
			scenarios = append(scenarios, s)
		}
	}
	return scenarios
}

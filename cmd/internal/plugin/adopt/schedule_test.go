package adopt

import (
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/mintlog/mintlog/internal/consumer"
)

func TestLongestPause(t *testing.T) {
	for schedule, days := range map[string]time.Duration{
		"17 3 * * *": 1, "@hourly": 1, "*/5 * * * 1-5": 3, "0 3 * * 0": 7, "@monthly": 31, "0 0 29 2 *": 1461, "0 0 30 2 *": 0, "daily": 0,
	} {
		t.Run(schedule, func(t *testing.T) { assert.Equal(t, days*day, longestPause(schedule)) })
	}
}

func TestScheduleThatSkipsDays(t *testing.T) {
	w := adoptedWorld(t)
	assert.NotContains(t, w.declaration(), "longestPause")
	assert.Empty(t, w.plan().Warnings)
	w.request.Schedule = "0 3 * * 0"
	w.adopt()
	assert.Contains(t, w.declaration(), `"longestPause":"1w"`)
	assert.Contains(t, strings.Join(w.plan().Warnings, "\n"), "pauses for up to 7 days")
}

func TestCronJobWaitsForSessions(t *testing.T) {
	const digest = "@sha256:0123"
	for name, c := range map[string]struct {
		image, chartVersion string
		waits               bool
	}{
		"this release":               {"mintlog:0.7.0", "0.7.0", true},
		"a later release":            {"localhost:5000/mintlog:v1.0.0" + digest, "", true},
		"the release before":         {"mintlog:0.6.0", "0.6.0", false},
		"a tag older than the chart": {"mintlog:0.6.0", "0.7.0", false},
		"a digest":                   {"localhost:5000/mintlog" + digest, "0.7.0", true},
		"a digest of 0.6.0":          {"mintlog" + digest, "0.6.0", false},
		"a date":                     {"mintlog:2026.12.1", "0.6.0", false},
		"no version":                 {"mintlog:main", "", false},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t)
			w.mintServer.Pod.Containers[0].Image, w.mintServer.ChartVersion = c.image, c.chartVersion
			w.addClient("Deployment", "web", loginSpec)
			w.adopt()
			assert.Equal(t, c.waits, regexp.MustCompile(`"--(wait-for-sessions|strict)"`).Match(w.json(w.plan().cronJob())))
			assert.Equal(t, !c.waits, strings.Contains(w.notes(), "does not wait for connections"))
		})
	}
}

func TestCronJobRunsStrictly(t *testing.T) {
	const colored = `{containers: [{name: main, env: [{name: COLOR, value: green}], envFrom: [{secretRef: {name: orders-app}}]}]}`
	const configured = `{containers: [{name: main, envFrom: [{configMapRef: {name: web}}, {secretRef: {name: orders-app}}]}]}`
	isStrict := func(w *world) bool { return strings.Contains(string(w.json(w.plan().cronJob())), `"--strict"`) }
	newAdoption := func(t *testing.T, spec string) *world {
		w := newWorld(t)
		w.mintServer.Pod.Containers[0].Image = "mintlog:0.8.0"
		w.addClient("Deployment", "web", spec)
		return w
	}
	for name, c := range map[string]struct {
		spec    string
		arrange func(*world)
		doubt   string
	}{
		"an ordinary client": {loginSpec, func(*world) {}, ""},
		"a variable":         {colored, func(*world) {}, `gets the word "green" from its variable COLOR`},
		"a ConfigMap":        {configured, func(w *world) { w.configMaps = map[string]consumer.Data{"web": {"COLOR": []byte("blue")}} }, "configmap/web"},
		"a key":              {loginSpec, func(w *world) { w.source.Data["theme"] = []byte("blue") }, `key "theme"`},
	} {
		t.Run(name, func(t *testing.T) {
			w := newAdoption(t, c.spec)
			c.arrange(w)
			assert.Contains(t, strings.Join(w.plan().Warnings, "\n"), c.doubt)
			w.adopt()
			assert.Equal(t, c.doubt == "", isStrict(w))
			assert.Equal(t, c.doubt == "", len(w.plan().Warnings) == 0)
		})
	}
	t.Run("a later doubt does not remove the flag", func(t *testing.T) {
		w := newAdoption(t, loginSpec)
		w.adopt()
		w.addClient("Deployment", "worker", colored)
		w.adopt()
		assert.True(t, isStrict(w))
	})
}

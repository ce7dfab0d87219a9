package logfile

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/cmd/internal/audit"
	"github.com/mintlog/mintlog/store/event"
	"github.com/mintlog/mintlog/test/framework/auditlog"
)

// namespaceCollector notes the namespace of each event.
type namespaceCollector map[string]bool

func (c namespaceCollector) Observe(e *event.Event) bool {
	c[e.ObjectRef.Namespace] = true
	return false
}

func (namespaceCollector) Add(*audit.Request) {}

func TestRequestsOfOneNamespace(t *testing.T) {
	events := auditlog.Mints(time.Now(), 0, 4)
	for i, namespace := range []string{"billing", "shop", "shop-test", "qa"} {
		events[i].ObjectRef = &event.ObjectRef{Resource: "pods", Namespace: namespace, Name: "web"}
	}
	log := strings.Join(auditlog.Lines(events...), "\n") + "\n"
	for namespace, want := range map[string]namespaceCollector{
		"shop":   {"shop": true},
		"qa":     {"qa": true},
		"absent": {},
		"":       {"billing": true, "shop": true, "shop-test": true, "qa": true},
	} {
		t.Run(namespace, func(t *testing.T) {
			source, seen := &Source{Paths: []string{Stdin}, Stdin: strings.NewReader(log), Warn: t.Logf}, namespaceCollector{}
			_, err := source.Requests(t.Context(), audit.RequestQuery{Namespace: namespace, Now: time.Now()}, seen)
			require.NoError(t, err)
			assert.Equal(t, want, seen)
		})
	}
}

package installation

import (
	"context"
	"strings"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/mintlog/mintlog/internal/cozystack"
)

// Settings are the flags of the components that commands must agree with. A field is zero if no readable workload sets it.
type Settings struct {
	Attribution         string
	AttributionDeadline time.Duration
	ClusterName         string
	CozystackUsers      cozystack.Users
	FrontProxyNames     []string
	OwnUsers            []string
	Retention           time.Duration
	StreamURL           string

	ArchiveURL, ArchiveInsertURL string // they may contain a password
	ArchiveTenant                string
}

// ReadSettings needs get on the workloads by name. It skips each one that the caller may not read, or that the mode lacks.
func (i Installation) ReadSettings(ctx context.Context) (settings Settings) {
	for _, name := range []string{"mintlog-mint", "mintlog-archiver", "mintlog-projector"} {
		if d, err := i.client.AppsV1().Deployments(i.Namespace).Get(ctx, name, metav1.GetOptions{}); err == nil {
			settings.add(ofDeployment(d))
		}
	}
	if s, err := i.client.AppsV1().StatefulSets(i.Namespace).Get(ctx, "mintlog", metav1.GetOptions{}); err == nil {
		settings.add(ofStatefulSet(s))
	}
	return settings
}

func (s *Settings) add(w Workload) {
	for _, argument := range w.Pod.Containers[0].Args {
		switch flag, value, _ := strings.Cut(argument, "="); flag {
		case "--attribution":
			s.Attribution = value
		case "--attribution-deadline":
			s.AttributionDeadline, _ = time.ParseDuration(value) // the component has rejected an invalid one
		case "--cluster":
			s.ClusterName = value
		case "--" + cozystack.UsersFlag:
			_ = s.CozystackUsers.Set(value)
		case "--front-proxy-names":
			s.FrontProxyNames = splitList(value)
		case "--own-user":
			s.OwnUsers = splitList(value)
		case "--retention":
			s.Retention, _ = time.ParseDuration(value)
		case "--nats":
			s.StreamURL = value
		case "--victorialogs":
			s.ArchiveURL = value
		case "--victorialogs-insert-url":
			s.ArchiveInsertURL = value
		case "--victorialogs-tenant":
			s.ArchiveTenant = value
		}
	}
}

func splitList(value string) []string {
	return strings.FieldsFunc(value, func(r rune) bool { return r == ',' })
}

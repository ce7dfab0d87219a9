package adopt

import (
	"strings"

	"k8s.io/apimachinery/pkg/util/version"
)

const versionLabel = "app.kubernetes.io/version"

// The first releases whose switch can do what a CronJob may need.
var (
	rewritesKeysSince      = version.MajorMinor(0, 6)
	waitsForSessionsSince  = version.MajorMinor(0, 7)
	crossesNamespacesSince = version.MajorMinor(0, 7)
)

func (i installation) image() string { return i.pod.Containers[0].Image }

// version returns the release of the installed image, or nil. The tag decides, because a value can override the chart's.
func (i installation) version() *version.Version {
	name, _, _ := strings.Cut(i.image(), "@")
	_, tag, _ := strings.Cut(name[strings.LastIndex(name, "/")+1:], ":")
	if tagged, err := version.ParseGeneric(tag); err == nil && tagged.Major() < 1000 { // a larger one is a date
		return tagged
	}
	labeled, _ := version.ParseGeneric(i.chartVersion)
	return labeled
}

func (i installation) isAtLeast(release *version.Version) bool {
	return i.version() != nil && i.version().AtLeast(release)
}

func (i installation) isBefore(release *version.Version) bool {
	return i.version() != nil && i.version().LessThan(release)
}

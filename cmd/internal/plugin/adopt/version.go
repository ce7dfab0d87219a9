package adopt

import "k8s.io/apimachinery/pkg/util/version"

// The first releases whose switch can do what a CronJob may need.
var (
	rewritesKeysSince      = version.MajorMinor(0, 6)
	waitsForSessionsSince  = version.MajorMinor(0, 7)
	crossesNamespacesSince = version.MajorMinor(0, 7)
	hasApplierSince        = version.MajorMinor(0, 8)
	runsStrictlySince      = version.MajorMinor(0, 8)
)

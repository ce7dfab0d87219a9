package credential

import (
	"fmt"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/mintlog/mintlog/mint/accountsecret"
	"github.com/mintlog/mintlog/mint/definition"
	"github.com/mintlog/mintlog/mint/informers"
)

// waiting says why an application cannot take a password over that was stored at a time, "" if nothing that is known
// stands in the way. Where the engine's operator reads the Secret itself, nothing is known.
func waiting(release *informers.Release, block definition.Block, secretName string, stored time.Time) string {
	if block.ValuesPath == "" {
		return ""
	}
	lacks := release.Lacks(stored)
	if lacks && release.Suspended {
		return "the HelmRelease " + release.Name + " is suspended: the password is applied when it is resumed"
	}
	if !slices.ContainsFunc(release.ValuesFrom, func(e informers.ValuesEntry) bool { return e.Secret == secretName }) {
		return "the HelmRelease " + release.Name + " has no entry in spec.valuesFrom for the password; if this persists, check its Events"
	}
	if lacks {
		return "the HelmRelease " + release.Name + " is not upgraded to the new password yet, and the old one works; if this persists, check its conditions"
	}
	return ""
}

// keptByChart says that the application uses a password of its chart's own, "" if the accounts role found none.
func keptByChart(secret *corev1.Secret) string {
	chart := secret.Annotations[accountsecret.ChartAnnotation]
	if chart == "" {
		return ""
	}
	return fmt.Sprintf("the application's chart keeps a password of its own in the Secret %s: the application uses that one and ignores minted passwords", chart)
}

package annotation

import (
	"encoding/json"
	"fmt"
	"slices"

	"github.com/prometheus/common/model"

	"github.com/mintlog/mintlog/internal/targetref"
)

// Rotations declares the scheduled rotations of an AccountSet or a HelmRelease, as a JSON list. The mint server can read
// neither the CronJob nor the target Secret, and must also notice that they are gone.
const Rotations = "mintlog.github.io/rotations"

// RotatesLabel marks the objects of a schedule that adopt created. Its value is the name of the Cluster and its AccountSet.
const RotatesLabel = "mintlog.github.io/rotates"

// A Rotation says that two credentials take turns in a Secret.
type Rotation struct {
	Credentials []string       `json:"credentials"`
	Secret      string         `json:"secret"` // as targetref.Parse reads it
	Every       model.Duration `json:"every"`
	// KeepsPrevious means that a switch does not revoke, so each password lasts for two periods.
	KeepsPrevious bool `json:"keepsPrevious,omitempty"`
	// LongestPause is the most time between two runs of a schedule that skips days.
	LongestPause model.Duration `json:"longestPause,omitempty"`
}

// Target returns the Secret of a rotation that is declared in a namespace.
func (r Rotation) Target(namespace string) targetref.Ref { return targetref.Parse(r.Secret, namespace) }

// maxRotationsSize bounds the work of the mint server, which parses a tenant's annotation for each account.
const maxRotationsSize = 8192

// ParseRotations parses the value of the Rotations annotation, which may be empty.
func ParseRotations(value string) (rotations []Rotation, err error) {
	if value == "" {
		return nil, nil
	}
	if len(value) > maxRotationsSize {
		return nil, fmt.Errorf("the annotation %s must be at most %d bytes", Rotations, maxRotationsSize)
	}
	incomplete := func(r Rotation) bool { return len(r.Credentials) != 2 || r.Secret == "" || r.Every <= 0 }
	if json.Unmarshal([]byte(value), &rotations) != nil || slices.ContainsFunc(rotations, incomplete) {
		return nil, fmt.Errorf(`the annotation %s must be a JSON list of objects with two "credentials", a "secret" and a duration in "every"`, Rotations)
	}
	return rotations, nil
}

// AppliesLabel is on the objects of an applier, and has the name of its AccountSet.
const AppliesLabel = "mintlog.github.io/applies"

// Package version reports mintlog's version. The VERSION file is its only source: "make generate" copies the number into
// the chart, the examples and the docs.
package version

import (
	_ "embed"
	"runtime/debug"
	"strings"

	"golang.org/x/mod/module"
)

//go:embed VERSION
var release string

// Number is the version, such as "v0.3.0".
func Number() string { return "v" + strings.TrimSpace(release) }

// Text is the version, followed by the commit if the build recorded it.
func Text() string {
	if info, ok := debug.ReadBuildInfo(); ok {
		if commit := commitOf(info); commit != "" {
			return Number() + " (commit " + commit + ")"
		}
	}
	return Number()
}

func commitOf(info *debug.BuildInfo) string {
	for _, setting := range info.Settings {
		if setting.Key == "vcs.revision" {
			return setting.Value[:min(12, len(setting.Value))]
		}
	}
	// "go install …@main" records only a pseudo-version. Other versions contain no commit.
	commit, _ := module.PseudoVersionRev(info.Main.Version)
	return commit
}

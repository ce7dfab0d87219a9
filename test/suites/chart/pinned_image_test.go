package chart

import (
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/test/framework/release"
)

const onCozystack = "--api-versions=core.cozystack.io/v1alpha1"

func TestPinnedReleaseKnowsItsArguments(t *testing.T) {
	for _, r := range release.Since("0.6.0") {
		surface, err := os.ReadFile("../../compat/testdata/" + r.Version + "/surface.txt")
		require.NoError(t, err)
		offered := strings.Split(string(surface), "\n")
		for _, mode := range []string{"all", "parts"} {
			t.Run(r.Version+"/"+mode, func(t *testing.T) {
				for _, w := range workloads(t, render(t, onCozystack, "--set=victorialogs.url=http://logs:9428,mode="+mode+",image.tag="+r.Version)) {
					arguments := w.pod.Containers[0].Args
					for _, argument := range arguments[1:] {
						flag, _, _ := strings.Cut(argument, "=")
						assert.True(t, slices.Contains(offered, "mintlog "+arguments[0]+" "+flag), "%s gets %s", w.name, flag)
					}
				}
			})
		}
	}
}

func TestCozystackUsersByImage(t *testing.T) {
	digest := "sha256:" + strings.Repeat("0", 64)
	for values, want := range map[string]bool{
		"image.tag=":                             true,
		"image.tag=0.7.0":                        true,
		"image.tag=latest":                       true,
		"image.tag=0.6.0-with-our-patches":       true,
		"image.tag=10.6.0":                       true,
		"image.tag=0.6.0,image.digest=" + digest: true,
		"image.tag=0.6.0,cozystack.audit=true":   true,
		"image.tag=0.6.0":                        false,
		"image.tag=v0.5.0@" + digest:             false,
	} {
		t.Run(values, func(t *testing.T) {
			assert.Equal(t, want, strings.Contains(string(render(t, onCozystack, "--set="+values)), "--cozystack-users="))
		})
	}
}

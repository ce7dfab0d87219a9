package compat_test

import (
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/test/compat/surface"
	"github.com/mintlog/mintlog/test/framework/sandbox"
)

// periodsFile is in replicas.zip, beside objectsFile and rowsFile.
const periodsFile = "periods.json"

// The kinds of period.
const (
	covered      = "covered" // with one mint by jane
	hole         = "hole"    // one kube-apiserver's events were lost
	acceptedHole = "accepted hole"
)

type period struct {
	Kind        string
	From, Until time.Time
}

func (p period) strictWho() []string {
	return []string{"who", "--strict", "--operation=mint", "-o", "json", "--since=" + p.From.Format(time.RFC3339), "--until=" + p.Until.Format(time.RFC3339)}
}

// Two archivers stored these watermarks for three kube-apiservers.
func TestStoredWatermarks(t *testing.T) {
	t.Parallel()
	for _, fixture := range surface.Files(t, "replicas.zip") {
		t.Run(filepath.Base(filepath.Dir(fixture)), func(t *testing.T) {
			i := newInstallation(t, openForStoredData(t))
			i.extract(fixture)
			i.restoreObjects()
			archive := "--victorialogs=" + i.restoreArchive()
			_, err := i.Run(t.Context(), "mint", i.Binary(), append([]string{"mint", "--metrics-address="}, i.MintArguments("")...)...)
			require.NoError(t, err)
			require.NoError(t, i.LayAPI(t.Context()))
			require.NoError(t, i.AwaitServed(t.Context(), sandbox.TenantAcme, []string{minted}))

			periods := parse[[]period](t, readFile(t, i.path(periodsFile)))
			require.NotEmpty(t, periods)
			for _, p := range periods {
				printed, err := i.mintlog(append(p.strictWho(), archive)...)
				if p.Kind == covered {
					assert.NoError(t, err, p)
					assert.Equal(t, 1, strings.Count(printed, `"who":"jane"`), p)
				} else if assert.ErrorContains(t, err, "Not covered", p) {
					assert.Equal(t, p.Kind == acceptedHole, strings.Contains(err.Error(), acceptedReason), err)
				}
			}
			printed, _ := i.mintlog("verify", archive, "--since="+periods[0].From.Format(time.RFC3339), "-o", "json") // fails for the hole
			assert.Contains(t, printed, acceptedReason)
			assert.NotContains(t, printed, "Tampered")
		})
	}
}

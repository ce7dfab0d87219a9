// Package corpus judges switch on Secrets and workloads whose true meaning is known. It imports none of the product's rules.
package corpus

import (
	"bytes"
	"encoding/json"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/test/framework/need"
	"github.com/mintlog/mintlog/test/framework/release"
)

var (
	seed      = flag.Uint64("seed", 1, "seed of the generated shapes")
	generated = flag.Int("generated", 200, "number of generated shapes")
)

// exceptions has the shapes that a switch without --strict serves worse than 0.7.0, with the reason. Each must be in
// CHANGELOG.md.
var exceptions = map[string]string{
	"second-username-key": "Nothing tells MIGRATE_USER from another database's BILLING_USER, so it is kept with a warning.",
}

func allShapes(t *testing.T) (written, all []shape) {
	paths, err := filepath.Glob("testdata/*.yaml")
	require.NoError(t, err)
	for _, path := range paths {
		written = append(written, withUsernames(readShapes(t, path))...)
	}
	return written, slices.Concat(written, withUsernames(generateShapes(*seed, *generated)))
}

func currentDriver(t *testing.T) string {
	program := filepath.Join(t.TempDir(), "driver")
	output, err := exec.CommandContext(t.Context(), "go", "build", "-o", program, "./driver").CombinedOutput()
	require.NoError(t, err, "%s", output)
	return program
}

func drive(t *testing.T, driver string, shapes []shape, strict bool) (results []result) {
	var setups []map[string]any
	for _, s := range shapes {
		setups = append(setups, s.setup(t, strict))
	}
	input, err := json.Marshal(setups)
	require.NoError(t, err)
	command := exec.CommandContext(t.Context(), driver)
	command.Stdin, command.Stderr = bytes.NewReader(input), os.Stderr
	output, err := command.Output()
	require.NoError(t, err)
	require.NoError(t, json.Unmarshal(output, &results))
	require.Len(t, results, len(shapes))
	return results
}

// logCounts prints the verdicts for the written shapes, which come first, and for the generated ones.
func logCounts(t *testing.T, program string, written int, shapes []shape, results []result) {
	var counts [2][right + 1]int
	for i, s := range shapes {
		counts[min(i/written, 1)][s.judge(results[i])]++
	}
	for i, group := range []string{"written", "generated"} {
		text := ""
		for v := right; v >= wrongSilently; v-- {
			text += fmt.Sprintf("; %d %s", counts[i][v], v)
		}
		t.Logf("%s, %s shapes%s", program, group, text)
	}
}

func TestPolicies(t *testing.T) {
	need.Time(t)
	written, shapes := allShapes(t)
	driver := currentDriver(t)
	t.Run("--strict is never wrong, and accepts what is ordinary", func(t *testing.T) {
		results := drive(t, driver, shapes, true)
		logCounts(t, "--strict", len(written), shapes, results)
		for i, s := range shapes {
			verdict := s.judge(results[i])
			assert.False(t, verdict.isWrong(), "%s is wrong: %s", s.Name, results[i])
			if s.Ordinary {
				assert.Equal(t, right, verdict, "%s: %s", s.Name, results[i])
			}
		}
	})
	t.Run("without it, nothing is wrong without a warning", func(t *testing.T) {
		results := drive(t, driver, shapes, false)
		logCounts(t, "without --strict", len(written), shapes, results)
		for i, s := range shapes {
			assert.NotEqual(t, wrongSilently, s.judge(results[i]), "%s: %s", s.Name, results[i])
			if _, isException := exceptions[s.Name]; !isException && s.Hazard == "" {
				assert.False(t, s.keepsOldUsername(results[i]), "%s has the new password and the old username: %s", s.Name, results[i])
			}
			if results[i].Error != "" {
				assert.NotEqual(t, s.Usernames[1], string(results[i].Data["username"]), "%s is refused after the write: %s", s.Name, results[i])
			}
			if s.Ordinary {
				assert.False(t, results[i].warns(), "%s: %s", s.Name, results[i])
			}
		}
	})
}

func TestNoShapeIsServedWorseThanByTheLastRelease(t *testing.T) {
	need.Extended(t)
	written, shapes := allShapes(t)
	current := drive(t, currentDriver(t), shapes, false)
	for _, r := range release.Since("0.6.0") {
		released := drive(t, r.Driver(t, "test/compat/corpus/driver"), shapes, false)
		logCounts(t, r.Version, len(written), shapes, released)
		if r.Version != "0.7.0" {
			continue
		}
		for i, s := range shapes {
			was, is := s.judge(released[i]), s.judge(current[i])
			_, isException := exceptions[s.Name]
			assert.Equal(t, isException, is < was, "%s was %s, and is %s\n%q\n%s", s.Name, was, is, s.Keys, current[i])
		}
	}
}

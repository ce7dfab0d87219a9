package main

import (
	"bytes"
	"encoding/json"
	"io"
	"os/exec"
	"reflect"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/test/framework/need"
	"github.com/mintlog/mintlog/test/framework/release"
)

// A response is what a script sees of one run.
type response struct {
	succeeded bool
	documents []any
}

func responseOf(t *testing.T, stdout []byte, err error) response {
	r := response{succeeded: err == nil}
	for decoder := json.NewDecoder(bytes.NewReader(stdout)); decoder.More(); {
		var document object
		require.NoError(t, decoder.Decode(&document))
		delete(document, "notes") // prose, with the number of files and lines
		r.documents = append(r.documents, document)
	}
	return r
}

func askRelease(t *testing.T, program, question, directory string) response {
	c := exec.CommandContext(t.Context(), program, append(strings.Fields(question), "-o=json", "--log", directory)...)
	stdout, err := c.Output()
	require.NotNil(t, c.ProcessState, "%v", err)
	return responseOf(t, stdout, err)
}

func askCurrent(t *testing.T, question, directory string) response {
	var stdout bytes.Buffer
	c := command()
	c.SetOut(&stdout)
	c.SetErr(io.Discard)
	c.SetArgs(append(strings.Fields(question), "-o=json", "--log", directory))
	err := c.ExecuteContext(t.Context())
	return responseOf(t, stdout.Bytes(), err)
}

// dropAddedFields removes the fields that the earlier value lacks, because a release may add some.
func dropAddedFields(current, earlier any) {
	switch current := current.(type) {
	case object:
		fields, _ := earlier.(object)
		for name, value := range current {
			if _, existed := fields[name]; !existed {
				delete(current, name)
			}
			dropAddedFields(value, fields[name])
		}
	case []any:
		elements, _ := earlier.([]any)
		for i := range min(len(current), len(elements)) {
			dropAddedFields(current[i], elements[i])
		}
	}
}

// TestEarlierReleasesAgree requires the exit status and the JSON of an earlier release wherever those were right. A release
// is right about a complete export if it responds as it does to the original log, and about a partial one if --strict fails.
func TestEarlierReleasesAgree(t *testing.T) {
	need.Extended(t)
	const who = "who secret/orders-db -n shop"
	logs := originalLogs()
	for _, r := range release.Since("0.4.0") {
		t.Run(r.Version, func(t *testing.T) {
			t.Parallel()
			program := r.Program(t, "mintlog-audit")
			for question, exports := range map[string]uint64{who + " --strict": *stacks, who: *stacks / 4, "exposure ben --exit-code": *stacks / 4} {
				var right []response
				for _, log := range logs {
					right = append(right, askRelease(t, program, question, directoryOf(t, log.String())))
					require.NotEmpty(t, right[len(right)-1].documents, question)
				}
				var compared uint64
				for seed := range exports {
					export := generateExport(logs, seed)
					directory := directoryOf(t, export.files...)
					switch earlier := askRelease(t, program, question, directory); {
					case !export.isPartial && reflect.DeepEqual(earlier, right[export.original]):
						current := askCurrent(t, question, directory)
						dropAddedFields(current.documents, earlier.documents)
						assert.Equal(t, earlier, current, "%s: %s", question, export.name)
						compared++
					case export.isPartial && !earlier.succeeded && strings.HasSuffix(question, "--strict"):
						assert.False(t, askCurrent(t, question, directory).succeeded, "%s: %s", question, export.name)
					}
				}
				t.Logf("%s: compared %d of %d exports", question, compared, exports)
				assert.Greater(t, compared, exports/20, "%s: the release read too few exports for a comparison", question)
			}
		})
	}
}

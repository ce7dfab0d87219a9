// Package archives has each release since 0.6.0 and the current code archive the same generated events, and verify the same
// archives. Both sides run the program in ./driver.
package archives

import (
	"bytes"
	"encoding/json"
	"flag"
	"fmt"
	"io"
	"maps"
	"math/rand/v2"
	"net/http"
	"net/url"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/projector/verify"
	"github.com/mintlog/mintlog/store/archive"
	"github.com/mintlog/mintlog/test/framework/need"
	"github.com/mintlog/mintlog/test/framework/release"
	"github.com/mintlog/mintlog/test/framework/victorialogs"
)

var (
	seed         = flag.Uint64("seed", 1, "seed of the events and the damages")
	combinations = flag.Int("combinations", 10, "number of random combinations of damages")
)

// A comparison keeps each archive in a tenant of one VictoriaLogs.
type comparison struct {
	server           string
	earlier, current string // the drivers
	tenants          uint32
}

func (c *comparison) newTenant() uint32 {
	c.tenants++
	return c.tenants
}

func (c *comparison) post(t *testing.T, tenant uint32, path, contentType, body string) string {
	request, err := http.NewRequestWithContext(t.Context(), http.MethodPost, c.server+path, strings.NewReader(body))
	require.NoError(t, err)
	request.Header.Set("AccountID", fmt.Sprint(tenant))
	request.Header.Set("Content-Type", contentType)
	response, err := http.DefaultClient.Do(request)
	require.NoError(t, err)
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	require.NoError(t, err)
	require.Equal(t, http.StatusOK, response.StatusCode, "%s", text)
	return string(text)
}

func (c *comparison) query(t *testing.T, tenant uint32, query string) string {
	victorialogs.Flush(t, c.server)
	return c.post(t, tenant, "/select/logsql/query", "application/x-www-form-urlencoded", url.Values{"query": {query}}.Encode())
}

func (c *comparison) drive(t *testing.T, driver string, job map[string]any) []byte {
	job["URL"], job["OwnUsers"] = c.server, ownUsers
	input, err := json.Marshal(job)
	require.NoError(t, err)
	var log bytes.Buffer
	command := exec.CommandContext(t.Context(), driver)
	command.Stdin, command.Stderr = bytes.NewReader(input), &log
	output, err := command.Output()
	require.NoError(t, err, "%s", &log)
	return output
}

// A written is an archive, and the record that verify needs for it.
type written struct {
	state
	record json.RawMessage
}

// write archives the events of the seed.
func (c *comparison) write(t *testing.T, driver string) (w written) {
	events, secrets := generate(rand.New(rand.NewPCG(*seed, 0)))
	tenant := c.newTenant()
	w.secrets, w.record = secrets, c.drive(t, driver, map[string]any{"Tenant": tenant, "Events": events, "Directory": t.TempDir()})
	for line := range strings.Lines(c.query(t, tenant, "* | delete _stream_id | sort by (_time, log_source, eventID, change_id, revision)")) {
		var r row
		require.NoError(t, json.Unmarshal([]byte(line), &r))
		w.rows = append(w.rows, r)
	}
	require.Equal(t, len(events), len(w.of(eventRows)))
	return w
}

// sealedRows returns the namespace, time and digest of each row that a seal lists. Which rows share a batch depends on timing.
func (w *written) sealedRows(t *testing.T) (listed []string) {
	const digestSize = 16
	for _, r := range w.of(sealRows) {
		var seal archive.Seal
		require.NoError(t, json.Unmarshal([]byte(r["seal"]), &seal))
		for namespace, rows := range seal.Rows {
			for i, at := range rows.Times {
				listed = append(listed, fmt.Sprintf("%s %d %x", namespace, at, rows.Digests[i*digestSize:][:digestSize]))
			}
		}
	}
	slices.Sort(listed)
	return listed
}

func (w *written) eventsWithoutBatch() []row {
	rows := w.clone().of(eventRows)
	for _, r := range rows {
		delete(r, "batch")
	}
	return rows
}

// verify stores a state, requires both sides to say the same about it, and returns that by the kind of report.
func (c *comparison) verify(t *testing.T, s *state, record json.RawMessage) map[string]*verify.Report {
	var lines strings.Builder
	for _, r := range s.clone().rows {
		maps.DeleteFunc(r, func(name, value string) bool { return name == "_stream" || value == "" })
		require.NoError(t, json.NewEncoder(&lines).Encode(r))
	}
	tenant := c.newTenant()
	c.post(t, tenant, "/insert/jsonline?_stream_fields=log_source,stage,verb", "application/stream+json", lines.String())
	job := map[string]any{"Tenant": tenant, "Record": record, "Secrets": s.secrets, "Export": c.query(t, tenant, "*"), "Now": time.Now().Add(2 * time.Hour)}
	var reports [2]map[string]*verify.Report
	for i, driver := range []string{c.earlier, c.current} {
		require.NoError(t, json.Unmarshal(c.drive(t, driver, job), &reports[i]))
		for _, report := range reports[i] { // the order of two with the same time is left open
			slices.SortFunc(report.Log.Differences, func(a, b archive.Difference) int { return strings.Compare(fmt.Sprint(a), fmt.Sprint(b)) })
			report.Log.Skipped = 0 // releases before 0.8.0 do not count them
		}
	}
	assert.Equal(t, reports[0], reports[1], "expected is the earlier release")
	return reports[1]
}

// findings returns the kinds of tampering in a report.
func findings(report *verify.Report) (kinds []string) {
	for _, d := range report.Log.Differences {
		if d.ChangeRows {
			kinds = append(kinds, string(d.Fault)+" change row")
		} else {
			kinds = append(kinds, string(d.Fault))
		}
	}
	if len(report.Histories) > 0 {
		kinds = append(kinds, "history")
	}
	return kinds
}

// cases returns each damage alone, and then random combinations.
func cases(random *rand.Rand) (all [][]damage) {
	for _, d := range damages {
		all = append(all, []damage{d})
	}
	for range *combinations {
		var some []damage
		for _, i := range random.Perm(len(damages))[:4] {
			some = append(some, damages[i])
		}
		all = append(all, some)
	}
	return all
}

func TestArchivesOfReleases(t *testing.T) {
	need.Extended(t)
	server, current := victorialogs.Start(t, "-retentionPeriod=30d").URL, filepath.Join(t.TempDir(), "driver")
	output, err := exec.CommandContext(t.Context(), "go", "build", "-o", current, "./driver").CombinedOutput()
	require.NoError(t, err, "%s", output)
	c := &comparison{server: server, current: current}
	byCurrent := c.write(t, current)
	for _, r := range release.Since("0.6.0") {
		t.Run(r.Version, func(t *testing.T) {
			c.earlier = r.Driver(t, "test/compat/archives/driver")
			byEarlier := c.write(t, c.earlier)

			t.Run("stores the same bytes", func(t *testing.T) {
				require.NotEmpty(t, byEarlier.of(changeRows))
				assert.Equal(t, byEarlier.eventsWithoutBatch(), byCurrent.eventsWithoutBatch())
				assert.Equal(t, byEarlier.sealedRows(t), byCurrent.sealedRows(t))
				assert.Equal(t, byEarlier.of(changeRows), byCurrent.of(changeRows))
			})
			t.Run("each verifies both archives", func(t *testing.T) {
				for _, w := range []written{byEarlier, byCurrent} {
					reports := c.verify(t, &w.state, w.record)
					for kind, report := range reports {
						assert.Equal(t, verify.Intact, report.Result, "%s: %+v", kind, report)
						assert.Equal(t, len(w.of(eventRows)), report.Log.Rows, kind)
					}
					assert.Equal(t, len(w.of(changeRows)), reports["Live"].Log.ChangeRows)
					assert.Equal(t, len(w.secrets), reports["Live"].Accounts)
				}
			})
			t.Run("both give the same verdicts", func(t *testing.T) {
				random := rand.New(rand.NewPCG(*seed, 1))
				var found []string
				for i, some := range cases(random) {
					w := []written{byEarlier, byCurrent}[i%2]
					damaged := w.clone()
					var names []string
					for _, d := range some {
						d.apply(random, damaged)
						names = append(names, d.name)
					}
					t.Run(strings.Join(names, ", "), func(t *testing.T) { found = append(found, findings(c.verify(t, damaged, w.record)["Live"])...) })
				}
				assert.Subset(t, found, []string{"Removed", "Altered", "Inserted", "Contradicting", "Removed change row", "Inserted change row", "history"})
			})
		})
	}
}

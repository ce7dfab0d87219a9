package docs

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/store/event"
	"github.com/mintlog/mintlog/test/framework/archived"
	"github.com/mintlog/mintlog/test/framework/auditlog"
	"github.com/mintlog/mintlog/test/framework/need"
	"github.com/mintlog/mintlog/test/framework/victorialogs"
)

func TestQueriesPage(t *testing.T) {
	need.Extended(t)
	const (
		robot   = reader + ": new password, by system:serviceaccount:tenant-acme:tenant-acme"
		unasked = app + ": new password, by NOBODY IN THE LOG: treat it as an intrusion"
		direct  = app + ": written, not by mintlog, by mallory"
		revoked = app + ": revoked, by jane"
		minted  = app + ": new password, by jane"
	)
	answers := map[string][]string{
		"Changes to one credential":     {unasked, direct, revoked, minted},
		"Changes by one user":           {revoked, minted},
		"Impersonated requests":         {reader + ": new password, by root, acting as olga"},
		"Requests from pods":            {robot},
		"Changes that bypassed mintlog": {unasked, direct},
		"Last change of each password":  {"old.app: new account, by the platform", robot, "tenant-other/" + app + ": new password, by pete", unasked},
		"Requests per day":              {"mint 4", "revoke 1"},
		"Refused requests":              {reader + `: Mint refused, by "jane"`, app + `: Mint refused, by "ivan"`},
	}
	server, deleted := victorialogs.Start(t, "-retentionPeriod=60d").URL, request(12, "", "deleted.app", "mint", 200)
	old := auditlog.At(request(11, "", "old.app", "mint", 200), begun.Add(-40*24*time.Hour+10*time.Minute))
	removal := auditlog.Write(deleted, time.Second, "root", "delete")
	removal.Annotations[event.PasswordWrittenAnnotation] = "true"
	archived.Fill(t, server, append(known(), write(old, mintServer, "create"), write(deleted, mintServer, "create"), removal))

	text, err := os.ReadFile(filepath.Join("..", "..", "..", "docs", "reference", "queries.md"))
	require.NoError(t, err)
	for _, section := range regexp.MustCompile(`\n#+ `).Split(string(text), -1) {
		heading, body, _ := strings.Cut(section, "\n")
		for _, block := range regexp.MustCompile("(?s)```logsql\n(.*?)```").FindAllStringSubmatch(body, -1) {
			assert.LessOrEqual(t, strings.Count(block[1], "\n"), 3, heading)
			var got []string
			for _, row := range victorialogs.Rows(t, server, block[1]) {
				line := regexp.MustCompile(`^tenant-acme/| from \S+ with \S+$`).ReplaceAllString(row["_msg"], "")
				if row["requests"] != "" {
					line = row["operation"] + " " + row["requests"]
				}
				got = append(got, line)
			}
			require.Contains(t, answers, heading)
			if strings.Contains(block[1], "| sort") {
				assert.Equal(t, answers[heading], got, heading)
			} else {
				assert.ElementsMatch(t, answers[heading], got, heading)
			}
			delete(answers, heading)
		}
	}
	assert.Empty(t, answers, "the page lacks these queries")
}

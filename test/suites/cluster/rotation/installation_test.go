//go:build cluster

package rotation

import (
	"fmt"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/cmd/version"
)

const (
	installGuide   guide = "install"
	teamGuide      guide = "give-a-team-access"
	accountsGuide  guide = "declare-accounts"
	mintGuide      guide = "mint-a-password"
	adoptGuide     guide = "rotate-an-existing-database"
	upgradeGuide   guide = "upgrade"
	temporaryGuide guide = "temporary-access"
	offboardGuide  guide = "offboard-a-user"
	leakGuide      guide = "respond-to-a-leak"
	backupGuide    guide = "back-up-and-restore"
	recoveryGuide  guide = "recover-from-a-loss"
	verifyGuide    guide = "verify-the-archive"
	auditGuide     guide = "answer-an-audit"

	accountsController = "system:serviceaccount:mintlog:accounts"
	rotationJob        = "system:serviceaccount:shop:orders-rotation"
	expiryJob          = "system:serviceaccount:shop:oncall-expiry"

	// downtime exceeds the five minutes after which a pause in the probes counts as long.
	downtime = 5*time.Minute + 5*time.Second
)

// inShop gives the guides' examples the names of this site, where the login app is the database's owner.
var inShop = strings.NewReplacer("tenant-acme", "shop", "finance", "shop", "billing", "orders",
	"postgres-orders.app", "orders.reports", "postgres-orders", "orders").Replace

var lifeSteps = []struct {
	name string
	run  func(*site, *testing.T)
}{
	{"install " + firstRelease, (*site).install},
	{"give a team access", (*site).giveTeamAccess},
	{"adopt a database", (*site).adopt},
	{"upgrade", (*site).upgrade},
	{"rotate", (*site).rotate},
	{"give temporary access", (*site).giveTemporaryAccess},
	{"stop the node", (*site).stopNode},
	{"offboard a user", (*site).offboard},
	{"respond to a leak", (*site).respondToLeak},
	{"back up", (*site).backUp},
	{"lose the stream", (*site).loseStream},
	{"answer an audit", (*site).answerAudit},
}

// TestLifeOfAnInstallation follows one guide after another on the same installation. With -v, it prints what each person
// typed and saw.
func TestLifeOfAnInstallation(t *testing.T) {
	s := newSite(t)
	for _, step := range lifeSteps {
		finished := false
		t.Run(step.name, func(t *testing.T) {
			step.run(s, t)
			finished = true
			s.checkHealth(t)
		})
		require.True(t, finished, "the remaining steps depend on %q", step.name)
	}
	t.Run("uninstall", s.uninstall)
}

func (s *site) install(t *testing.T) {
	s.Volume(t, "stream")
	// The second log would be on another node, with an ingest pod of its own.
	s.write(t, "values.yaml", installGuide.block(t, "yaml", "mode: parts")+"\ningest: {extraArgs: [--audit-log="+secondAuditLog+"]}\n")
	s.loadAlertRules(t)
	s.awaitAlert(t, "MintlogPartMissing")
	s.as(t, administrator, installGuide.block(t, "sh", "helm upgrade --install"))
	s.doctor = s.archiveVariable(t) + installGuide.command(t, "mintlog doctor")
	s.awaitVersion(t, firstRelease)
	// doctor needs an account for its dry run.
	s.as(t, administrator, installGuide.command(t, "--accounts billing.blue"))
	s.as(t, administrator, replace(t, accountsGuide.command(t, "kind: AccountSet"), "finance", "tenant-acme"))
	s.awaitDoctor(t)
	s.installedAt = time.Now()
}

func (s *site) awaitVersion(t *testing.T, release string) {
	t.Helper()
	settles(t, func() error {
		running := s.query(t, "count by (version) (mintlog_build_info)")
		if len(running) != 1 || string(running[0].Metric["version"]) != "v"+release {
			return fmt.Errorf("all components must run %s: %s", release, running)
		}
		return nil
	})
}

func (s *site) giveTeamAccess(t *testing.T) {
	s.as(t, administrator, inShop(teamGuide.command(t, "rolebinding payments-view")))
	s.as(t, administrator, inShop(teamGuide.command(t, "rolebinding payments-mint")))
	s.grant(t, developer, "shop", "mintlog-accountsets-admin")
	s.declareLogin(t, "reports", "reports: {}")
	s.as(t, developer, mintGuide.command(t, "credentials list"))
	s.mintReports(t, developer)
	s.as(t, developer, inShop(mintGuide.command(t, "app --for attributed")))
	assert.Contains(t, s.as(t, developer, inShop(mintGuide.command(t, "credentials history postgres"))), developer.name)
	_, err := s.try(t, developer, "kubectl get secret orders.reports.account")
	assert.ErrorContains(t, err, "Forbidden")

	s.Run(t, `kubectl -n shop create role contractor --verb get,create --resource secrets,credentials,credentials/mint
		kubectl -n shop create rolebinding maria --role contractor --user maria
		kubectl -n shop create secret generic smtp --from-literal key=first`)
	s.mintReports(t, leaver)
}

// declareLogin applies the team's AccountSet with these users, of which login is new. The manifest never has adopt's logins.
func (s *site) declareLogin(t *testing.T, login, users string) {
	t.Helper()
	s.as(t, administrator, inShop(replace(t, accountsGuide.command(t, "--accounts billing.blue"), "blue,billing.green", login)))
	s.as(t, developer, inShop(replace(t, accountsGuide.command(t, "kind: AccountSet"), "blue: {}, green: {}", users)))
	s.as(t, developer, inShop(accountsGuide.command(t, "--for=condition=Ready")))
	s.expect(accountsController, "Create", login)
	s.addDatabaseRole(t, login)
}

func (s *site) mintReports(t *testing.T, p person) {
	t.Helper()
	s.as(t, p, inShop(mintGuide.command(t, "--to-file ~/orders-app"))+" --yes")
	s.keepPassword(t, p, "reports", "~/orders-app")
}

// keepPassword takes a minted password from its file. It must work from now on.
func (s *site) keepPassword(t *testing.T, p person, login, file string) {
	t.Helper()
	s.expect(p.name, "Mint", login)
	s.awaitApplied(t, p, login)
	if s.passwords[login] {
		s.requireLockedOut(t, login)
	}
	s.Run(t, fmt.Sprintf("mv %s ~/%s.password\n%s", file, login, sqlAs(login, "SELECT 1")))
	s.passwords[login] = true
}

func (s *site) awaitApplied(t *testing.T, p person, login string) {
	t.Helper()
	s.as(t, p, replace(t, mintGuide.command(t, "app --for applied"), "postgres-orders.app", "orders."+login))
}

func (s *site) adopt(t *testing.T) {
	s.as(t, administrator, adoptGuide.command(t, "shop --every 30d")+" --yes")
	s.expect(accountsController, "Create", "blue")
	s.expect(accountsController, "Create", "green")
	s.expect(administrator.name, "Mint", "blue")
	s.deployClient(t, "orders-db")
}

func (s *site) upgrade(t *testing.T) {
	current := strings.TrimPrefix(version.Number(), "v")
	s.useRelease(t, current, filepath.Join(s.Root, "bin"))
	s.Run(t, "rm -r ~/deploy; cp -R deploy ~")
	s.as(t, administrator, upgradeGuide.command(t, "--values values.yaml --wait"))
	s.doctor = recoveryGuide.command(t, "mintlog doctor --nats auto")
	checks := s.as(t, administrator, upgradeGuide.command(t, "mintlog doctor"))
	assert.Contains(t, checks, "run kubectl credentials adopt again")
	assert.Equal(t, 1, strings.Count(checks, "  WARN  "), "warnings")
	s.as(t, administrator, upgradeGuide.command(t, "mintlog verify"))
	assert.Contains(t, s.as(t, administrator, upgradeGuide.command(t, "mintlog gaps")), "No gaps")
	s.loadAlertRules(t)
	s.awaitVersion(t, current)

	const jobImage = "kubectl -n shop get cronjob orders-rotation -o jsonpath='{..image}'"
	require.Equal(t, imageRepository+":"+firstRelease, s.Run(t, jobImage))
	s.expectSwitch(t, rotationJob, "blue", "green", func() { t.Log(runCopy(t, s.Node, "orders-rotation", "old-image", "1s")) })
	s.as(t, administrator, adoptGuide.command(t, "shop --every 30d")+" --yes")
	require.Equal(t, imageRepository+":"+current, s.Run(t, jobImage))

	s.grantArchive(t, verifier)
	s.grant(t, verifier, clusterWide, "list-secrets")
}

func (s *site) rotate(t *testing.T) {
	s.as(t, administrator, adoptGuide.command(t, "shop --disable-old-login")+" --yes")
	_, err := s.Try(sqlAs("app", "SELECT 1"))
	assert.ErrorContains(t, err, "pg_hba.conf rejects connection")
	s.expectSwitch(t, rotationJob, "green", "blue", func() { t.Log(runCopy(t, s.Node, "orders-rotation", "due", "1s")) })
	s.as(t, leaver, "kubectl get secret orders-db smtp -o yaml >/dev/null")
}

func (s *site) giveTemporaryAccess(t *testing.T) {
	s.declareLogin(t, "oncall", "reports: {}, oncall: {}")
	s.as(t, administrator, inShop(replace(t, teamGuide.command(t, "name: mint-orders-app"), "orders.app", "orders.oncall")))
	s.as(t, administrator, inShop(teamGuide.command(t, "rolebinding mint-orders-app")))
	s.grant(t, developer, "shop", "schedule-expiry")
	s.Run(t, "sed -i 's/postgres-orders/orders/; s|ghcr.io/mintlog/mintlog|"+imageRepository+"|' ~/deploy/examples/temporary-access/cronjob.yaml")
	s.as(t, developer, inShop(temporaryGuide.command(t, "temporary-access/cronjob.yaml")))

	s.as(t, onCall, inShop(temporaryGuide.command(t, "oncall --to-file")))
	s.keepPassword(t, onCall, "oncall", "~/oncall-*")
	assert.Contains(t, runCopy(t, s.Node, "oncall-expiry", "not-expired", "8h"), "Nothing was changed")
	assert.Contains(t, s.as(t, onCall, inShop(temporaryGuide.command(t, "credentials history postgres"))), onCall.name)
	_, err := s.try(t, onCall, "kubectl credentials mint orders.reports --yes --to-file refused")
	assert.ErrorContains(t, err, "exit status 3")
}

// stopNode cuts the power right after a mint, whose password then expires during the downtime.
func (s *site) stopNode(t *testing.T) {
	s.as(t, onCall, inShop(temporaryGuide.command(t, "oncall --to-file"))+" --yes")
	s.PowerOff(t)
	time.Sleep(downtime)
	s.Boot(t)
	s.StartSecondAPIServer(t, secondAuditLog)
	s.startPrometheus(t)
	s.Eventually(t, "[ $(tail -n 40 "+clientAttempts+" | grep -cx ok) = 40 ] && find "+clientAttempts+" -mmin -1 | grep .") // longer than a query's timeout
	assert.NotContains(t, strings.Join(s.failedQueries(t), "\n"), "authentication failed")
	s.awaitDoctor(t)
	s.keepPassword(t, onCall, "oncall", "~/oncall-*")

	t.Log(runCopy(t, s.Node, "oncall-expiry", "expired", "5m"))
	s.expect(expiryJob, "Revoke", "oncall")
	delete(s.passwords, "oncall")
	s.awaitApplied(t, onCall, "oncall")
	s.requireLockedOut(t, "oncall")
	s.verify(t)
	s.delayedByOutages = s.lateAttributions(t)
}

// verify requires that the archive is never reported as tampered, and that it becomes intact without an accepted loss.
func (s *site) verify(t *testing.T) {
	t.Helper()
	settles(t, func() error {
		output, err := s.try(t, verifier, verifyGuide.command(t, "mintlog verify")+" --strict")
		assert.NotContains(t, output, "Result: tampered")
		return err
	})
	assert.Contains(t, s.as(t, verifier, recoveryGuide.command(t, "mintlog gaps")), "No gaps")
}

func (s *site) offboard(t *testing.T) {
	const logs = "logs=" + auditLogs + "\n"
	s.grant(t, investigator, "shop", "list-credentials", "list-accountsets")
	s.Run(t, "kubectl -n shop create rolebinding responder --role orders-rotation --user "+responder.name)
	s.as(t, administrator, offboardGuide.command(t, "delete rolebinding maria"))
	exposed := s.as(t, investigator, logs+offboardGuide.command(t, "exposure maria --log"))
	assert.Contains(t, exposed, "secret/smtp")
	printed := func(verb string) string {
		commands := regexp.MustCompile("kubectl credentials "+verb+" .*").FindAllString(exposed, -1)
		require.Len(t, commands, 1)
		return commands[0]
	}
	recheck := logs + offboardGuide.command(t, "shop --exit-code")
	_, err := s.Try(investigator.shell(recheck))
	assert.ErrorContains(t, err, "exit status 1")

	s.grant(t, investigator, "shop", "mintlog-credentials-view", "mintlog-credentials-admin", "list-secrets")
	s.as(t, investigator, printed("mint")+" >new-password")
	s.keepPassword(t, investigator, "reports", "~/new-password")
	s.expectSwitch(t, responder.name, "blue", "green", func() { s.as(t, responder, printed("switch")) })
	s.write(t, "new-key", "second")
	s.as(t, administrator, offboardGuide.command(t, "secret generic smtp"))
	assert.NotContains(t, s.as(t, investigator, recheck), "Not covered")
}

func (s *site) respondToLeak(t *testing.T) {
	s.grant(t, responder, "shop", "end-sessions")
	s.expectSwitch(t, responder.name, "green", "blue", func() {
		s.endsSession(t, "green", func() { s.as(t, responder, leakProcedure(t)) })
	})
	s.expect(responder.name, "Revoke", "green") // the second round

	forReports := func(substring string) string {
		return replace(t, leakGuide.command(t, substring), "invoices.app", "orders.reports", "payments", "shop")
	}
	terminate := replace(t, leakGuide.block(t, "sql", "pg_terminate_backend"), "'app'", "'reports'")
	s.endsSession(t, "reports", func() {
		for _, terminated := range []string{"t", ""} { // until no session is found
			s.as(t, developer, forReports("revoke invoices.app"))
			s.expect(developer.name, "Revoke", "reports")
			s.as(t, developer, forReports("payments --for applied"))
			s.requireLockedOut(t, "reports")
			assert.Equal(t, terminated, s.as(t, responder, superuser+strconv.Quote(terminate)))
		}
	})
	s.as(t, developer, forReports("--to-file ~/invoices-app-new"))
	s.keepPassword(t, developer, "reports", "~/invoices-app-new")
}

// endsSession requires that a procedure disconnects someone who has logged in with the leaked password.
func (s *site) endsSession(t *testing.T, login string, procedure func()) {
	t.Helper()
	s.Run(t, "exec >~/session 2>&1\n"+sqlAs(login, "SELECT pg_sleep(600)")+" &")
	s.Eventually(t, superuser+`"SELECT usename FROM pg_stat_activity WHERE wait_event = 'PgSleep'" | grep `+login)
	procedure()
	s.Eventually(t, "grep 'terminating connection' ~/session")
}

func (s *site) backUp(t *testing.T) {
	s.as(t, administrator, backupGuide.command(t, "mintlog-configmaps.yaml"))
	s.Run(t, "grep public-keys ~/mintlog-configmaps.yaml")
	volume := s.Run(t, "kubectl -n monitoring get pods -o jsonpath='/var/lib/kubelet/pods/{.items[0].metadata.uid}/volumes/kubernetes.io~empty-dir/data'")
	s.as(t, administrator, s.archiveVariable(t)+"DATA="+volume+" BACKUP=backup\n"+backupGuide.block(t, "sh", "snapshot/create"))

	s.Run(t, `cd; mkdir restored; cp -R backup restored/partitions
		victoria-logs -storageDataPath restored -httpListenAddr 127.0.0.1:9429 >/var/log/restored.log 2>&1 &`)
	s.Eventually(t, "curl -fsS 127.0.0.1:9429/health")
	s.as(t, administrator, "mintlog who --namespace shop --victorialogs http://127.0.0.1:9429 -o csv >backup.csv")
	s.checkArchivedChanges(t, "backup.csv")
}

// checkArchivedChanges also requires that no change is known only from a history or a replay.
func (s *site) checkArchivedChanges(t *testing.T, file string) {
	t.Helper()
	for _, row := range s.checkChanges(t, file) {
		assert.Equal(t, "AuditLog Signed", row["SOURCE"]+" "+row["SIGNATURE"], row)
	}
}

// loseStream destroys the volume under the running components, between two mints.
func (s *site) loseStream(t *testing.T) {
	s.mintReports(t, developer)
	s.Run(t, `stream=$(kubectl -n mintlog get pod mintlog-0 -o jsonpath='{.status.containerStatuses[0].containerID}')
		mv /var/lib/volumes/{stream,lost}; touch /var/lib/volumes/stream
		ctr tasks kill --signal KILL ${stream#containerd://}`)
	s.mintReports(t, developer)
	s.awaitAlert(t, "MintlogTargetDown")
	output, err := s.try(t, administrator, s.doctor)
	assert.ErrorContains(t, err, "exit status 1")
	assert.Contains(t, output, "mintlog-0")
	assert.Contains(t, output, "not connected to NATS")

	s.Volume(t, "replacement")
	s.as(t, administrator, recoveryGuide.block(t, "sh", "state-mintlog-0"))
	s.awaitDoctor(t)
	s.verify(t)
	s.delayedByOutages = s.lateAttributions(t)
	assert.Regexp(t, "replayed [1-9]", s.as(t, administrator, recoveryGuide.command(t, "replay --nats auto")))
	s.expectSwitch(t, rotationJob, "blue", "green", func() { t.Log(runCopy(t, s.Node, "orders-rotation", "recovered", "1s")) })
}

func (s *site) answerAudit(t *testing.T) {
	s.grantArchive(t, compliance)
	s.grant(t, compliance, "shop", "list-credentials", "list-accountsets")
	end := time.Now()
	period := fmt.Sprintf("from=%s until=%s\n", s.installedAt.UTC().Format(time.RFC3339), end.UTC().Format(time.RFC3339))
	settles(t, func() error { // an audit asks about a period that has ended
		if len(s.query(t, fmt.Sprint("mintlog_archive_watermark_timestamp_seconds > ", end.Unix()))) == 0 {
			return fmt.Errorf("no watermark after %s", end)
		}
		return nil
	})
	s.verify(t)

	assert.NotContains(t, s.as(t, compliance, period+auditGuide.command(t, "> changes.csv")), "Not covered")
	s.checkArchivedChanges(t, "changes.csv")
	assert.NotContains(t, s.as(t, compliance, auditGuide.command(t, "> overdue.csv")), "Warning")
	assert.Equal(t, "1", s.Run(t, "wc -l <~/overdue.csv"), "only the header")

	period += "from=${from%T*}Z\n" // seals are chained per day
	s.as(t, compliance, auditGuide.command(t, "> public-keys"))
	s.as(t, compliance, s.archiveVariable(t)+period+auditGuide.command(t, "> rows.json"))
	assert.Contains(t, s.as(t, auditor, period+auditGuide.command(t, "verify --export rows.json")+` --until "$until"`), "Result: intact")
}

// uninstall has no doctor or alerts to pass. The passwords must outlive mintlog, and the log files must show no further change.
func (s *site) uninstall(t *testing.T) {
	s.as(t, administrator, installGuide.block(t, "sh", "helm uninstall"))
	s.Run(t, "kubectl -n shop delete cronjobs --all; kubectl delete namespace tenant-acme --timeout 2m")
	s.Run(t, "kubectl -n shop rollout restart deploy/orders; kubectl -n shop rollout status deploy/orders --timeout 3m")
	s.checkClients(t)
	s.Run(t, "kubectl -n mintlog wait pods --all --for delete --timeout 1m")
	assert.Empty(t, s.Run(t, "kubectl get apiservices,validatingadmissionpolicies,rolebindings -A -l app.kubernetes.io/name=mintlog -o name"))
	s.as(t, auditor, "mintlog-audit who --namespace shop --log "+auditLogs+" -o csv >logged.csv")
	s.checkChanges(t, "logged.csv")
	t.Logf("%d changes; alerts that fired at any time: %s", len(s.changes), s.query(t, `count_over_time(ALERTS{alertstate="firing"}[1d])`))
}

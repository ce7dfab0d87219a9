package adopt

import (
	_ "embed"
	"encoding/base64"
	"fmt"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/labels"

	"github.com/mintlog/mintlog/cmd/internal/database"
	"github.com/mintlog/mintlog/internal/annotation"
)

//go:embed applier.yaml
var applierTemplate string

const (
	// appliesLabel is on the applier's objects, and has the name of their AccountSet.
	appliesLabel = annotation.AppliesLabel
	// adoptedAnnotation is on the applier's Secret, and has the name of the owner's.
	adoptedAnnotation = "mintlog.github.io/adopted"
)

// maxUsernames has each engine's limit.
var maxUsernames = map[database.Engine]int{database.PostgreSQL: 63, database.MySQL: 32, database.MariaDB: 64}

// omitServerPods keeps a database that a chart runs from being moved and restarted like a client. It reads the same Secret.
func (p *Plan) omitServerPods() {
	if p.state.server == nil || len(p.state.server.podLabels) == 0 {
		return
	}
	selector := labels.SelectorFromSet(p.state.server.podLabels)
	p.neighbors = slices.DeleteFunc(p.neighbors, func(c client) bool {
		isServer := selector.Matches(labels.Set(c.template.Labels))
		if isServer && c.root == c.object && c.reads(p.cluster.ownerSecret) {
			p.note("%s is the database, and keeps secret/%s: if its probes log in as %s, do not disable that login", describe(c.object), p.cluster.ownerSecret, p.cluster.owner)
		}
		return isServer
	})
}

func (p *Plan) planExternalLogins() error {
	p.checkExternal()
	p.planApplierSecret()
	if err := p.planStatements(); err != nil {
		return err
	}
	if err := p.planGrant(); err != nil {
		return err
	}
	p.planAccountSet()
	if err := p.planApplier(); err != nil {
		return err
	}
	if len(p.Steps) > 0 || !holdsLogin(p.state.target) {
		p.add(Step{action: awaitLogins}, "Wait until the applier has set the passwords of %s and %s", p.Logins[0], p.Logins[1])
	}
	return nil
}

// checkExternal stops a first adoption for what cannot be made equal. Later runs only warn, so that they can still repair.
func (p *Plan) checkExternal() {
	s, owner := p.state.server, p.cluster.owner
	if installed := p.state.mintServer; installed.IsBefore(hasApplierSince) {
		p.obstacle("%s has no applier: upgrade mintlog first", installed.Image())
	}
	for _, username := range []string{p.Logins[0], p.Logins[1], p.applierUsername()} {
		if limit := maxUsernames[s.Engine]; len(username) > limit {
			p.obstacle("the username %s must have at most %d characters: choose shorter names with --logins", username, limit)
		}
		if username == owner {
			p.obstacle("%s is the old login: choose other names with --logins", username)
		}
	}
	if p.state.roles[owner].Administrator {
		p.obstacle("%s is an administrator, and the applier could act as one through the new logins: first give the application a login that cannot create users", owner)
	}
	for _, difference := range s.differences {
		if holdsLogin(p.state.target) {
			p.Warnings = append(p.Warnings, difference)
		} else {
			p.obstacle("the new logins cannot equal %s: %s", owner, difference)
		}
	}
	if !holdsLogin(p.state.target) {
		p.Notes = append(p.Notes, s.suspects...)
	}
}

func (p *Plan) planApplierSecret() {
	s := p.state.server
	encode := func(value string) any { return base64.StdEncoding.EncodeToString([]byte(value)) }
	data := map[string]any{usernameKey: encode(p.applierUsername()), passwordKey: encode(s.applier.Password)}
	if len(p.External.CA) > 0 {
		data[database.CAKey] = encode(string(p.External.CA))
	} else if s.applierSecret != nil {
		data[database.CAKey] = nil // a merge removes it
	}
	want := &object{Object: map[string]any{"apiVersion": "v1", "kind": "Secret", "data": data}}
	p.nameApplierObject(want)
	want.SetAnnotations(map[string]string{adoptedAnnotation: p.External.Secret})
	have := s.applierSecret
	switch {
	case have == nil, have.GetLabels()[appliesLabel] == "":
	case have.GetAnnotations()[adoptedAnnotation] != p.External.Secret:
		p.obstacle("%s belongs to the adoption of secret/%s: choose another name with --name", describe(have), have.GetAnnotations()[adoptedAnnotation])
	case s.applier.Username != p.applierUsername():
		p.obstacle("%s belongs to other logins: pass the same --logins as before", describe(have))
	}
	p.planObject(want, have, ", with the applier's login")
}

func (p *Plan) planStatements() (err error) {
	s := p.state.server
	setup := database.Setup{Server: s.Server, Applier: p.applierUsername(), Hash: s.applierHash, Logins: p.Logins[:], Host: s.account.host}
	if p.state.isMySQL() {
		p.statements, err = p.mysqlStatements(setup)
	} else {
		p.statements = p.postgresStatements(setup)
	}
	if len(p.statements) > 0 {
		p.add(Step{action: administer}, "Set up the logins %s and %s, which equal %s, and the login %s, which can set only their passwords",
			p.Logins[0], p.Logins[1], p.cluster.owner, setup.Applier)
	}
	return err
}

// serverArguments are the same for the applier and for switch.
func (p *Plan) serverArguments() []string {
	s := p.state.server
	arguments := []string{"--engine=" + string(s.Engine), "--address=" + s.Address()}
	if s.Database != "" {
		arguments = append(arguments, "--database="+s.Database)
	}
	if p.External.TLSMode != database.VerifyTLS {
		arguments = append(arguments, "--tls="+p.External.TLSMode)
	}
	if p.External.TLSName != "" {
		arguments = append(arguments, "--tls-name="+p.External.TLSName)
	}
	return arguments
}

func (r Request) nameApplierObject(o *object) {
	o.SetNamespace(r.Namespace)
	o.SetName(r.applierName())
	o.SetLabels(map[string]string{appliesLabel: r.Cluster})
}

// applierObjects returns the applier's Deployment, preceded by its ServiceAccount, Role and RoleBinding.
func (r Request) applierObjects(mintlog corev1.PodSpec, serverArguments []string) ([]*object, error) {
	credentials := r.credentials()
	arguments := []string{"applier", "--namespace=" + r.Namespace, "--accounts=" + strings.Join(credentials[:], ","), "--login-secret=" + r.applierName()}
	objects, err := render(applierTemplate, map[string]any{
		"Name": r.applierName(), "AccountSet": r.Cluster, "AccountSecrets": []string{r.accountSecret(0), r.accountSecret(1)},
		"Image": mintlog.Containers[0].Image, "PullSecrets": mintlog.ImagePullSecrets, "Arguments": append(arguments, serverArguments...),
	})
	for _, o := range objects {
		r.nameApplierObject(o)
	}
	return objects, err
}

func (p *Plan) planApplier() error {
	objects, err := p.applierObjects(p.state.mintServer.Pod, p.serverArguments())
	for _, want := range objects {
		have, purpose := p.state.find(want.GetKind(), want.GetName()), ""
		if want.GetKind() == "Deployment" {
			purpose = fmt.Sprintf(", which sets the passwords at %s with the image %s", p.state.server.Address(), p.state.mintServer.Image())
			p.warnIfStopped(have)
		}
		p.planObject(want, have, purpose)
	}
	return err
}

// warnIfStopped leaves the replicas alone, because stopping the applier is how a user suspends its repairs.
func (p *Plan) warnIfStopped(applier *object) {
	if applier == nil {
		return
	}
	replicas, isSet, _ := unstructured.NestedInt64(applier.Object, "spec", "replicas")
	if isSet && replicas == 0 {
		p.Warnings = append(p.Warnings, describe(applier)+" has no replica, so no new password reaches the database: scale it to 1")
	}
}

// planLoginCheck lets no client move before its new login works. The server's access rules cannot be read without an administrator.
func (p *Plan) planLoginCheck() {
	changesLogin := slices.ContainsFunc(p.Steps, func(s Step) bool { return s.action == fillSecret || s.action == administer })
	if p.External != nil && changesLogin {
		p.add(Step{action: awaitNewLogin, recurs: p.Prepare}, "Log in with the password in secret/%s", p.Secret)
	}
}

func (p *Plan) planExternalDisabling() {
	s, owner := p.state.server, p.cluster.owner
	if holdsLogin(p.state.target) && !s.targetWorks {
		p.obstacle("the login in secret/%s does not work: run the command with --every first", p.Secret)
	}
	if !p.state.isMySQL() {
		p.statements = inTransaction("ALTER ROLE " + identifier(owner) + " NOLOGIN")
		p.add(Step{action: administer}, "Disable the login %s, with ALTER ROLE NOLOGIN", owner)
		p.note("NOLOGIN also stops background jobs of %s, such as those of pg_cron", owner)
		return
	}
	if s.oldFailure != nil {
		p.obstacle("the sessions of %s cannot be counted, because it cannot log in: %v", owner, s.oldFailure)
	}
	p.statements = []string{"ALTER USER " + database.MySQLAccount(owner, s.account.host) + " ACCOUNT LOCK"}
	p.add(Step{action: administer}, "Disable the account %s@%s, with ALTER USER ACCOUNT LOCK", owner, s.account.host)
}

// keepStepsBeforeSQL leaves only the applier's Secret.
func (p *Plan) keepStepsBeforeSQL() {
	p.Steps, p.Managed = p.Steps[:max(0, slices.IndexFunc(p.Steps, func(s Step) bool { return s.action == administer }))], nil
}

// SQL returns the script for the administrator of an External database, or "" if none is needed.
func (p *Plan) SQL() string {
	if len(p.statements) == 0 {
		return ""
	}
	return p.state.server.Engine.Script(p.statements)
}

// SQLPlace says where and how to run the SQL.
func (p *Plan) SQLPlace() string {
	s := p.state.server
	if p.state.isMySQL() {
		return fmt.Sprintf("on %s, with the %s client", s.Address(), s.Engine)
	}
	return fmt.Sprintf("in the database %s on %s, with psql", s.Database, s.Address())
}

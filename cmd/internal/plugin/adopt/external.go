package adopt

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"strings"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/mintlog/mintlog/cmd/internal/database"
	"github.com/mintlog/mintlog/internal/consumer"
	"github.com/mintlog/mintlog/mint/format"
)

// This file reads a database that has no operator. It logs in only as the application and as the applier, so that a plan needs
// no administrator.

// External describes a database without an operator.
type External struct {
	Secret           string          // the owner's
	Server           database.Server // its engine, port and database may be unknown
	TLSMode, TLSName string
	CA               []byte
	ViaPod, PrintSQL bool
}

// PrintsSQL reports whether the run ends by printing the SQL.
func (r Request) PrintsSQL() bool { return r.External != nil && r.External.PrintSQL }

// applierName is that of its Kubernetes objects.
func (r Request) applierName() string { return r.Cluster + "-applier" }

// applierUsername follows the logins, which differ between all applications of a server.
func (r Request) applierUsername() string {
	return strings.TrimSuffix(r.Logins[0], "_blue") + "_applier"
}

// A serverState is the part of a State that only an External database has.
type serverState struct {
	database.Server
	oldLogin    consumer.Login
	oldFailure  error             // why it cannot log in
	targetWorks bool              // the target Secret has a login that works
	podLabels   map[string]string // of the database's own pods, if they are in this namespace

	applierSecret *object // nil if it does not exist
	applier       consumer.Login
	applierHash   string
	applierLogsIn bool
	applierReady  bool // it can call its routines, so all SQL has run

	differences []string // what would treat the new logins differently from the old one
	suspects    []string // what may do so
	notAdmitted []string // on PostgreSQL, the new roles that no pg_hba rule admits
	account     mysqlAccount
}

func (s *State) isMySQL() bool { return s.server != nil && s.server.Engine != database.PostgreSQL }

func (a *Adopter) observeServer(ctx context.Context, s *State) error {
	old, databaseName, err := findLogin(consumer.DataOf(s.owner))
	if err != nil {
		return fmt.Errorf("secret/%s %w", s.owner.Name, err)
	}
	a.External.Server = completeFromURI(a.External.Server, consumer.DataOf(s.owner))
	if err := a.reachServer(ctx, s.mintServer.Pod); err != nil {
		return err
	}
	a.server.Database = cmp.Or(a.server.Database, databaseName)
	if a.server.Engine == database.PostgreSQL {
		a.server.Database = cmp.Or(a.server.Database, old.Username)
	}
	s.server = &serverState{Server: *a.server, oldLogin: old}
	if err := a.inspect(ctx, s); err != nil {
		return err
	}
	a.server.Engine = s.server.Engine
	if s.server.podLabels, err = a.readServiceSelector(ctx); err != nil {
		return err
	}
	return a.observeApplier(ctx, s.server)
}

// inspect asks as the old login or, once that is disabled, as the one in the target Secret.
func (a *Adopter) inspect(ctx context.Context, s *State) error {
	server := s.server
	var session database.Session
	asker := consumer.Data(dataOf(s.target)).Login()
	var currentFailure error
	if holdsLogin(s.target) {
		var current database.Session
		if current, currentFailure = server.Connect(ctx, asker); currentFailure == nil {
			defer current.Close()
			session, server.targetWorks = current, true
		}
	}
	old, err := server.Connect(ctx, server.oldLogin)
	if server.oldFailure = err; err == nil {
		defer old.Close()
		session, asker = old, server.oldLogin
	}
	if session == nil && currentFailure != nil {
		return fmt.Errorf("neither login works at %s. %q of secret/%s: %w. %q of secret/%s: %w%s", server.Address(),
			asker.Username, a.Secret, currentFailure, server.oldLogin.Username, s.owner.Name, err,
			cmp.Or(connectionAdvice(currentFailure), " (see docs/reference/applier.md#if-neither-login-works)"))
	}
	if session == nil {
		advice := connectionAdvice(err)
		if advice == "" && a.tunnel == "" {
			advice = " (if the password is right, the server may admit only the cluster's addresses: pass --via-pod)"
		}
		return fmt.Errorf("logging in to %s as %q, with the password in secret/%s: %w%s", server.Address(), server.oldLogin.Username, s.owner.Name, err, advice)
	}
	if s.isMySQL() {
		return a.inspectMySQL(ctx, s, session)
	}
	return a.inspectPostgres(ctx, s, session, asker)
}

func connectionAdvice(err error) string {
	switch text := err.Error(); {
	case strings.Contains(text, "x509:"):
		return " (name the server's CA with --tls-ca, and the name in its certificate with --tls-name)"
	case strings.Contains(text, "refused TLS"), strings.Contains(text, "does not support TLS"):
		return " (enable TLS on the server, or pass --tls disable)"
	case strings.Contains(text, "SQLSTATE 3D000"):
		return " (name the application's database with --database)"
	}
	return ""
}

// readServiceSelector returns nil unless the address is that of a Service in the namespace.
func (a *Adopter) readServiceSelector(ctx context.Context) (map[string]string, error) {
	name, domain, _ := strings.Cut(strings.TrimSuffix(a.server.Host, "."), ".")
	if domain != "" && domain != a.Namespace && !strings.HasPrefix(domain+".", a.Namespace+".svc.") {
		return nil, nil
	}
	service, err := a.typed.CoreV1().Services(a.Namespace).Get(ctx, name, metav1.GetOptions{})
	if apierrors.IsNotFound(err) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	return service.Spec.Selector, nil
}

// observeApplier generates the applier's password if it has none.
func (a *Adopter) observeApplier(ctx context.Context, s *serverState) error {
	s.applier.Username = a.applierUsername()
	stored, err := a.resource("Secret").Get(ctx, a.applierName(), metav1.GetOptions{})
	switch {
	case apierrors.IsNotFound(err):
		s.applier.Password, err = format.NewFourClassPassword(rand.Reader)
	case err == nil:
		var secret corev1.Secret
		err = convert(stored.Object, &secret)
		s.applierSecret, s.applier = stored, consumer.Data(secret.Data).Login()
	}
	if err != nil {
		return err
	}
	formatter, _ := format.Built(database.Formats[s.Engine])
	hash, err := formatter.Format(rand.Reader, s.applier.Username, s.applier.Password)
	if err != nil {
		return fmt.Errorf("secret/%s exists, and holds no login: delete it first", a.applierName())
	}
	s.applierHash = string(hash)
	if s.applierSecret == nil || s.applier.Username != a.applierUsername() {
		return nil
	}
	setter := &database.Setter{Server: s.Server, Login: s.applier}
	defer setter.Close()
	s.applierLogsIn = setter.Connect(ctx) == nil
	s.applierReady = s.applierLogsIn && setter.Ready(ctx, a.Logins[1], s.applierHash) == nil
	return ctx.Err()
}

// pendingNewLogin logs in as a client would.
func (a *Adopter) pendingNewLogin(ctx context.Context) (string, error) {
	target, err := a.readClientSecret(ctx, a.Secret)
	if err != nil {
		return "", err
	}
	login := consumer.Data(dataOf(target)).Login()
	session, err := a.server.Connect(ctx, login)
	if err != nil {
		return fmt.Sprintf("%q cannot log in: %v", login.Username, err), nil
	}
	session.Close()
	return "", nil
}

// runStatements runs SQL as the administrator, and stops at the first error.
func (a *Adopter) runStatements(ctx context.Context, statements []string) error {
	session, err := a.server.Connect(ctx, a.Administrator)
	if err != nil {
		return fmt.Errorf("logging in as %q: %w", a.Administrator.Username, err)
	}
	defer session.Close()
	for _, statement := range statements {
		if _, err := session.Query(ctx, statement); err != nil {
			firstLine, _, _ := strings.Cut(statement, "\n")
			return errors.New(database.Redact(fmt.Sprintf("%v, in: %.160s%s", err, firstLine, a.statementAdvice(err))))
		}
	}
	return nil
}

func (a *Adopter) statementAdvice(err error) string {
	if !strings.Contains(err.Error(), "Operation CREATE USER failed") {
		return ""
	}
	return fmt.Sprintf(" (that name is taken: delete secret/%s, and choose other names with --logins)", a.applierName())
}

// tryStatements runs PostgreSQL's statements and rolls them back. MySQL cannot do that, and is only asked whether the
// administrator may read the accounts, as a routine must.
func (a *Adopter) tryStatements(ctx context.Context, p *Plan) error {
	switch {
	case a.Administrator.Username == "": // a dry run
		return nil
	case p.state.isMySQL():
		return a.runStatements(ctx, []string{"SELECT COUNT(*) FROM mysql.user"})
	}
	return a.runStatements(ctx, rolledBack(p.statements))
}

package plugin

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"regexp"
	"strings"

	"github.com/spf13/pflag"
	"k8s.io/apimachinery/pkg/util/validation"

	"github.com/mintlog/mintlog/cmd/internal/database"
	"github.com/mintlog/mintlog/cmd/internal/plugin/adopt"
	"github.com/mintlog/mintlog/internal/consumer"
)

var secretArgument = regexp.MustCompile(`^secrets?/([a-z0-9](?:[a-z0-9.-]*[a-z0-9])?)$`)

// maxAdoptedName leaves room for "-rotation" in the 52 characters of a CronJob's name.
const maxAdoptedName = 43

// externalFlags are those of adopt secret/NAME.
type externalFlags struct {
	server              loginFlags
	name, administrator string
	printSQL, viaPod    bool
}

func (f *externalFlags) add(parent *pflag.FlagSet) {
	flags := pflag.NewFlagSet("external", pflag.ContinueOnError)
	s := &f.server
	flags.StringVar(&s.Address, "address", "", "For secret/NAME: the database's primary as pods reach it, as HOST or HOST:PORT.")
	flags.StringVar(&s.engine, "engine", "", "For secret/NAME: postgresql, mysql or mariadb. Detected from the server by default.")
	flags.StringVar(&s.database, "database", "", "For secret/NAME: the application's database. Defaults to the one in the Secret, or on PostgreSQL to the username.")
	flags.StringVar(&s.tlsMode, "tls", tlsVerify, "For secret/NAME: verify-full, require (any certificate) or disable.")
	flags.StringVar(&s.tlsCA, "tls-ca", "", "For secret/NAME: PEM file with the database's CA. Defaults to the system roots.")
	flags.StringVar(&s.tlsName, "tls-name", "", "For secret/NAME: expected name in the database's certificate. Defaults to the host of --address.")
	flags.StringVar(&f.name, "name", "", `For secret/NAME: the name of the AccountSet, and the prefix of all else that is created. Defaults to the Secret's name without "-app".`)
	flags.StringVar(&f.administrator, "admin-user", "", "For secret/NAME: the administrator who runs the SQL. The password is prompted for, or else read from standard input, and is not stored.")
	flags.BoolVar(&f.printSQL, "print-sql", false, "For secret/NAME: create only the applier's Secret, and print the SQL for an administrator.")
	flags.BoolVar(&f.viaPod, "via-pod", false, "For secret/NAME: connect through a temporary pod, even if this machine reaches the database.")
	s.set, s.path = flags, "/"
	parent.AddFlagSet(flags)
}

func defaultAdoptedName(secret string) string { return strings.TrimSuffix(secret, "-app") }

func (f *externalFlags) parse(secret string) (name string, external *adopt.External, err error) {
	s := &f.server
	name = cmp.Or(f.name, defaultAdoptedName(secret))
	switch {
	case s.Address == "":
		return "", nil, usage("--address is required for secret/NAME")
	case s.engine != "" && database.Kinds[database.Engine(s.engine)] == "":
		return "", nil, usage("--engine must be postgresql, mysql or mariadb, not %q", s.engine)
	case len(validation.IsDNS1035Label(name)) > 0 || len(name) > maxAdoptedName:
		return "", nil, usage("--name must start with a letter, and have at most %d lowercase letters, digits and inner hyphens, not %q", maxAdoptedName, name)
	case f.printSQL && f.administrator != "":
		return "", nil, usage("--print-sql cannot be used with --admin-user")
	}
	if err := s.Validate(); err != nil {
		return "", nil, usage("%v", err)
	}
	host, port, _ := splitAddress(s.Address) // it is validated
	external = &adopt.External{
		Secret: secret, Server: database.Server{Engine: database.Engine(s.engine), Host: host, Port: port, Database: s.database},
		TLSMode: s.tlsMode, TLSName: s.tlsName, ViaPod: f.viaPod, PrintSQL: f.printSQL,
	}
	if external.CA, err = s.readCA(); err != nil {
		return "", nil, usage("%v", err)
	}
	external.Server.TLS, err = database.TLSConfig(s.tlsMode, cmp.Or(s.tlsName, host), external.CA)
	return name, external, err
}

// given repeats the flags for another run.
func (f *externalFlags) given() (words []string) {
	f.server.set.VisitAll(func(flag *pflag.Flag) {
		switch {
		case !flag.Changed, flag.Value.String() == flag.DefValue:
		case flag.Value.Type() == "bool":
			words = append(words, "--"+flag.Name)
		default:
			words = append(words, "--"+flag.Name, flag.Value.String())
		}
	})
	return words
}

// readAdministrator asks for the password only if the plan has SQL. A dry run does without.
func (a *adoption) readAdministrator(ctx context.Context) error {
	username := a.external.administrator
	switch {
	case a.plan.SQL() == "":
		return nil
	case username == "" && a.dryRun != "none":
		a.say("Note: the SQL was not tried, because that needs --admin-user.")
		return nil
	case username == "":
		f := usage("the SQL needs an administrator of the database: pass --admin-user NAME, or --print-sql and give its output to one")
		f.hint = nothingChanged
		return f
	}
	a.say(fmt.Sprintf("The password of %s is used once, and not stored.", username))
	password, err := readPassword(ctx, a.terminal)
	if err != nil {
		return err
	}
	a.adopter.Administrator = consumer.Login{Username: username, Password: password}
	return nil
}

// printSQL first stores the applier's password, whose hash is in the SQL.
func (a *adoption) printSQL(ctx context.Context) error {
	if a.plan.SQL() == "" {
		a.say("The database needs no SQL. Run the command without --print-sql.")
		return nil
	}
	if len(a.plan.Steps) > 0 {
		if err := a.confirm(ctx); err != nil {
			return err
		}
		if _, err := a.apply(ctx); err != nil {
			return err
		}
	}
	if _, err := io.WriteString(a.terminal.out, a.plan.SQL()); err != nil {
		return written(err)
	}
	a.say(fmt.Sprintf("An administrator must run this SQL %s. Then run the command without --print-sql.", a.plan.SQLPlace()))
	return nil
}

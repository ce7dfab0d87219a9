// Package adopt moves the clients of a database from its owner's login to scheduled rotation. The database is a CloudNativePG
// Cluster, or an External one, for which the plan also starts an applier.
//
// It stores no progress. The Adopter reads a State, NewPlan derives the remaining steps from it without any request, and Apply
// takes them in order. The owner's login keeps working throughout, so a run can stop after any step.
package adopt

import (
	"cmp"
	"encoding/json"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"

	"github.com/mintlog/mintlog/cmd/internal/database"
	"github.com/mintlog/mintlog/internal/consumer"
	"github.com/mintlog/mintlog/internal/installation"
	"github.com/mintlog/mintlog/mint/enrolment"
	"github.com/mintlog/mintlog/store/event"
)

// A Request is what the user asked for.
type Request struct {
	Namespace, Cluster string    // Cluster also names the AccountSet and the CronJob
	External           *External // nil for a CloudNativePG Cluster
	Secret             string    // the Secret that clients move to
	TargetNamespace    string    // of Secret and the clients, if it is not Namespace
	Copy               string    // the copy of the owner's Secret in TargetNamespace, if it has another name
	Logins             [2]string // usernames
	Every              string    // the value of switch --if-older
	Schedule, TimeZone string    // of the CronJob; empty to keep or choose them
	Prepare            bool      // stop once Secret holds a login
	DisableOldLogin    bool
}

func (r Request) credentials() [2]string {
	name := func(login string) string { return r.Cluster + "." + strings.ReplaceAll(login, "_", "-") }
	return [2]string{name(r.Logins[0]), name(r.Logins[1])}
}

func (r Request) accountSecret(i int) string { return r.credentials()[i] + event.AccountSecretSuffix }

func (r Request) scheduleName() string { return r.Cluster + "-rotation" }

type object = unstructured.Unstructured

// A State is everything that a plan depends on.
type State struct {
	cluster       *object                  // nil for an External database
	server        *serverState             // nil for a Cluster
	objects       []*object                // everything with a pod spec, the RBAC objects, the AccountSet and the rotation's ServiceAccount
	targetObjects []*object                // everything with a pod spec and the RBAC objects of Request.TargetNamespace
	owner         *corev1.Secret           // the owner's Secret
	source        *corev1.Secret           // what the clients read: the owner's Secret, or its copy
	target        *corev1.Secret           // nil if it does not exist
	configMaps    map[string]consumer.Data // those of the clients, by name
	roles         map[string]databaseRole
	poolers       []*object
	poolersError  error
	denied        denials

	identities enrolment.Identities
	mintServer installation.Workload
	kinds      []string // that have an ApplicationDefinition
}

// denials has the permission that the caller lacks for each of these steps, or nil.
type denials struct{ trial, declaration, rejectRule error }

// databaseUID identifies the controller of the database's own pods, if it has one.
func (s *State) databaseUID() types.UID {
	if s.cluster == nil {
		return ""
	}
	return s.cluster.GetUID()
}

// kind returns that of the AccountSet.
func (s *State) kind() string {
	if s.server != nil {
		return database.Kinds[s.server.Engine]
	}
	return "Postgres"
}

// ownerLogin returns the login that the clients leave.
func (s *State) ownerLogin() consumer.Login {
	if s.server != nil {
		return s.server.oldLogin
	}
	return consumer.Data(s.owner.Data).Login()
}

// readDatabase returns the owner, its database and its Secret. An External database has no other field of a Cluster.
func (s *State) readDatabase() (cluster, error) {
	if s.server != nil {
		return cluster{owner: s.server.oldLogin.Username, database: s.server.Database, ownerSecret: s.owner.Name}, nil
	}
	return readCluster(s.cluster)
}

func (s *State) find(kind, name string) *object { return findIn(s.objects, kind, name) }

func findIn(objects []*object, kind, name string) *object {
	for _, o := range objects {
		if o.GetKind() == kind && o.GetName() == name {
			return o
		}
	}
	return nil
}

// cluster has the fields of a CloudNativePG Cluster that adoption needs.
type cluster struct {
	Spec struct {
		Bootstrap struct {
			Recovery   bootstrap
			BaseBackup bootstrap `json:"pg_basebackup"`
			InitDB     bootstrap
		}
		Managed    *struct{ Roles []managedRole }
		PostgreSQL struct {
			HBA []string `json:"pg_hba"`
		}
		Certificates struct{ ServerTLSSecret string }
	}
	Status struct {
		WriteService string
		Certificates struct{ ServerCASecret string }
	}

	owner, database, ownerSecret string
}

type bootstrap struct {
	Database, Owner string
	Secret          struct{ Name string }
}

type managedRole struct {
	Name, Ensure   string
	Login          bool
	Inherit        *bool
	InRoles        []string
	PasswordSecret struct{ Name string }
}

func readCluster(o *object) (c cluster, err error) {
	err = convert(o.Object, &c)
	b := c.Spec.Bootstrap
	c.owner = cmp.Or(b.Recovery.Owner, b.BaseBackup.Owner, b.InitDB.Owner)
	c.database = cmp.Or(b.Recovery.Database, b.BaseBackup.Database, b.InitDB.Database)
	c.ownerSecret = cmp.Or(b.Recovery.Secret.Name, b.BaseBackup.Secret.Name, b.InitDB.Secret.Name, o.GetName()+"-app")
	return c, err
}

// managedRole returns an entry of spec.managed.roles and its index, or -1.
func (c cluster) managedRole(name string) (managedRole, int) {
	if c.Spec.Managed != nil {
		for i, role := range c.Spec.Managed.Roles {
			if role.Name == name {
				return role, i
			}
		}
	}
	return managedRole{}, -1
}

func convert(from, to any) error {
	text, err := json.Marshal(from)
	if err != nil {
		return err
	}
	return json.Unmarshal(text, to)
}

func text(o *object, path ...string) string {
	value, _, _ := unstructured.NestedString(o.Object, path...)
	return value
}

func number(o *object, path ...string) int64 {
	value, _, _ := unstructured.NestedInt64(o.Object, path...)
	return value
}

func isSet(o *object, path ...string) bool {
	value, _, _ := unstructured.NestedBool(o.Object, path...)
	return value
}

package definition

import (
	"cmp"
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/google/cel-go/cel"
	"github.com/google/cel-go/common/ast"
	"github.com/google/cel-go/common/operators"
	"github.com/google/cel-go/common/types"
	"github.com/google/cel-go/common/types/ref"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/util/resourceversion"
	"k8s.io/apimachinery/pkg/util/validation"
	"k8s.io/apimachinery/pkg/util/validation/field"

	"github.com/mintlog/mintlog/internal/accountset"
	"github.com/mintlog/mintlog/mint/api/v1alpha1"
)

// A Status says whom to ask whether an engine has applied a password: an object of the engine's operator. Once it is read a
// built-in one says the same as one of one's own.
type Status struct {
	Kind       string       `json:"kind"` // BuiltIn or Expression
	Name       string       `json:"name"` // BuiltIn
	Object     StatusObject `json:"object"`
	Keep       []string     `json:"keep"`       // where in the object stands what the expression reads, dotted: nothing else is kept
	Expression string       `json:"expression"` // CEL over what is kept; it yields one of the states
}

// A StatusObject is the object that an expression reads.
type StatusObject struct {
	Group    string `json:"group"`
	Version  string `json:"version"`
	Resource string `json:"resource"`
	Name     string `json:"name"` // with {release} and {account}
}

// releasePlaceholder in the name of an object is the HelmRelease's name.
const releasePlaceholder = "{release}"

var states = []string{v1alpha1.EngineApplied, v1alpha1.EnginePending, v1alpha1.EngineFailed, v1alpha1.EngineUnknown}

// builtInStatus are the engines' operators that a block can name.
var builtInStatus = map[string]Status{
	// It has no expression, because package engine also reads the applier's messages.
	accountset.ApplierStatus: {
		Name:   accountset.ApplierStatus,
		Object: StatusObject{Group: accountset.Resource.Group, Version: accountset.Resource.Version, Resource: accountset.Resource.Resource, Name: releasePlaceholder},
		Keep:   []string{"status.passwords"},
	},
	// The version of the Secret that ALTER ROLE was given. What the operator calls managedRoleSecretVersion it has only seen.
	// The status does not say which Secret that was.
	"cloudnative-pg": {
		Object: StatusObject{Group: "postgresql.cnpg.io", Version: "v1", Resource: "clusters", Name: releasePlaceholder},
		Keep:   []string{"spec.managed.roles", "status.managedRolesStatus"},
		Expression: `secretName != "" && !it.?spec.?managed.?roles.orValue([]).exists(r, r.name == username && r.?passwordSecret.?name.orValue("") == secretName) ? "Pending" :
			includes(it.?status.?managedRolesStatus.?passwordStatus[?username].?resourceVersion.orValue("")) ? "Applied" :
			it.?status.?managedRolesStatus.?cannotReconcile[?username].hasValue() ? "Failed" : "Pending"`,
	},
	// A DatabaseRole records the version of the Secret that it last applied. Its managedFields say when.
	"cloudnative-pg-role": {
		Object: StatusObject{Group: "postgresql.cnpg.io", Version: "v1", Resource: "databaseroles", Name: releasePlaceholder + "-" + accountPlaceholder},
		Keep: []string{
			"metadata.generation", "metadata.managedFields", "spec.name", "spec.cluster.name", "spec.passwordSecret.name",
			"spec.password.mode", "spec.password.secret",
			"status.observedGeneration", "status.applied", "status.secretResourceVersion",
		},
		Expression: `it.?spec.?name.orValue("") != username ? "Unknown" :
			secretName != "" && secretName != (it.?spec.?password.?mode.orValue("") == "secret" ?
				it.spec.password.?secret.orValue("") : it.?spec.?passwordSecret.?name.orValue("")) ? "Pending" :
			!it.?status.?applied.orValue(true) ? "Failed" :
			it.?status.?observedGeneration.orValue(0) < it.?metadata.?generation.orValue(0) ? "Pending" :
			includes(it.?status.?secretResourceVersion.orValue("")) ? "Applied" : "Pending"`,
	},
	// The object holds the hash, and an id for each run of the operator. An aborted run counts among the completed ones.
	"clickhouse": {
		Object: StatusObject{Group: "clickhouse.altinity.com", Version: "v1", Resource: "clickhouseinstallations", Name: releasePlaceholder},
		Keep:   []string{"spec.configuration.users", "spec.taskID", "status.status", "status.taskIDsCompleted"},
		Expression: `!isStored(it.?spec.?configuration.?users[?username + "/password_sha256_hex"].orValue("")) ? "Pending" :
			!has(it.spec.taskID) ? "Unknown" :
			!(it.spec.taskID in it.?status.?taskIDsCompleted.orValue([])) ? "Pending" :
			{"Completed": "Applied", "Aborted": "Failed"}[?it.?status.?status.orValue("")].orValue("Pending")`,
	},
	// A changed Secret changes nothing in the object: it tells of failures alone. Without spec.name, the login is the object's name.
	// Through passwordSecretKeyRef, a hash would become the password.
	"mariadb": {
		Object: StatusObject{Group: "k8s.mariadb.com", Version: "v1alpha1", Resource: "users", Name: releasePlaceholder + "-" + accountPlaceholder},
		Keep: []string{
			"metadata.name", "spec.name", "spec.passwordHashSecretKeyRef.name", "spec.passwordPlugin.pluginArgSecretKeyRef.name", "status.conditions",
		},
		Expression: `it.?spec.?name.or(it.?metadata.?name).orValue(username) != username ||
			it.?status.?conditions.orValue([]).exists(c, c.type == "Ready" && c.status == "False") ? "Failed" :
			format == "mysql-native" && !(secretName in ["", it.?spec.?passwordHashSecretKeyRef.?name.orValue(""),
				it.?spec.?passwordPlugin.?pluginArgSecretKeyRef.?name.orValue("")]) ? "Pending" : "Unknown"`,
	},
}

// A Password is what an engine is asked about: the newest of an account, and the versions of its Secret that tell it from
// earlier ones.
type Password struct {
	Username string
	Stored   string
	Present  string // the Secret's version
	Replaced string // the version that the password's write replaced, "" if that is not known of this very Secret

	SecretName string // "" accepts an object that references any Secret
	Format     string // of Stored; "" if it is not known
}

// Resource is where the objects are served.
func (s *Status) Resource() schema.GroupVersionResource {
	return schema.GroupVersionResource{Group: s.Object.Group, Version: s.Object.Version, Resource: s.Object.Resource}
}

// ObjectName is the name of an account's object.
func (s *Status) ObjectName(release, account string) string {
	return strings.NewReplacer(releasePlaceholder, release, accountPlaceholder, account).Replace(s.Object.Name)
}

// Kept is what is kept of an object.
func (s *Status) Kept(object map[string]any) map[string]any {
	kept := map[string]any{}
	for _, path := range s.Keep {
		place := strings.Split(path, ".")
		if value, found, _ := unstructured.NestedFieldNoCopy(object, place...); found {
			_ = unstructured.SetNestedField(kept, value, place...) // it has been a map on the way, and still is
		}
	}
	return kept
}

// State is what an object says of a password. What cannot be evaluated is not known.
func (s *Status) State(object map[string]any, p Password) string {
	program, err := overObject.compile(s.Expression)
	if err != nil {
		return v1alpha1.EngineUnknown
	}
	result, _, err := program.Eval(map[string]any{
		"it": object, "username": p.Username, "secretName": p.SecretName, "format": p.Format,
		"@stored": p.Stored, "@present": p.Present, "@replaced": p.Replaced,
	})
	if state, ok := result.(types.String); err == nil && ok && slices.Contains(states, string(state)) {
		return string(state)
	}
	return v1alpha1.EngineUnknown
}

// includes reports whether a version of the account Secret holds the newest password: the present one does, and so does
// every one after the version that the password's write replaced.
func includes(version, present, replaced string) bool {
	sincePresent, err := resourceversion.CompareResourceVersion(version, present)
	if err == nil && sincePresent >= 0 {
		return true
	}
	sinceReplaced, err := resourceversion.CompareResourceVersion(version, replaced)
	return err == nil && sinceReplaced > 0
}

// maxStored is longer than each stored form, in bytes.
const maxStored = 16 << 10

// overObject has, beside what expressions over the values have, what is kept of the object, the login, and two questions about
// the password. An expression runs for each credential that is read.
var overObject = &language{
	environment: environmentWith(maxStored,
		cel.Variable("it", cel.DynType), cel.Variable("username", cel.StringType), cel.Variable("secretName", cel.StringType), cel.Variable("format", cel.StringType),
		cel.Variable("@stored", cel.StringType), cel.Variable("@present", cel.StringType), cel.Variable("@replaced", cel.StringType),
		cel.Macros(
			cel.GlobalMacro("isStored", 1, func(f cel.MacroExprFactory, _ ast.Expr, given []ast.Expr) (ast.Expr, *cel.Error) {
				return f.NewCall(operators.Equals, given[0], f.NewIdent("@stored")), nil
			}),
			cel.GlobalMacro("includes", 1, func(f cel.MacroExprFactory, _ ast.Expr, given []ast.Expr) (ast.Expr, *cel.Error) {
				return f.NewCall("@includes", given[0], f.NewIdent("@present"), f.NewIdent("@replaced")), nil
			}),
		),
		cel.Function("@includes", cel.Overload("includes_version", []*cel.Type{cel.StringType, cel.StringType, cel.StringType}, cel.BoolType,
			cel.FunctionBinding(func(versions ...ref.Val) ref.Val {
				return types.Bool(includes(string(versions[0].(types.String)), string(versions[1].(types.String)), string(versions[2].(types.String))))
			}))),
	),
	yields: types.StringKind, result: "one of " + strings.Join(states, ", "), maxCost: 20_000,
}

func (s *Status) read(at *field.Path) (errs field.ErrorList) {
	if s == nil {
		return nil
	}
	switch s.Kind = cmp.Or(s.Kind, BuiltIn); s.Kind {
	case BuiltIn:
		known, ok := builtInStatus[s.Name]
		switch {
		case s.Name == "":
			return field.ErrorList{field.Required(at.Child("name"), "")}
		case !ok:
			return field.ErrorList{field.NotSupported(at.Child("name"), s.Name, slices.Sorted(maps.Keys(builtInStatus)))}
		case s.Object != StatusObject{} || s.Keep != nil || s.Expression != "":
			return field.ErrorList{field.Forbidden(at, "object, keep and expression are for the kind Expression")}
		}
		*s = known
		return nil
	case Expression:
		if s.Name != "" {
			errs = append(errs, field.Forbidden(at.Child("name"), "only allowed with the kind BuiltIn"))
		}
		return append(append(errs, s.checkObject(at.Child("object"))...), s.checkExpression(at)...)
	}
	return field.ErrorList{field.NotSupported(at.Child("kind"), s.Kind, []string{BuiltIn, Expression})}
}

// resourcePattern and its exception are those of the chart's value engines.
var (
	resourcePattern = regexp.MustCompile(`^[a-z][a-z0-9]*$`)
	holdsSecrets    = regexp.MustCompile(`secret|configmap`)
)

// checkObject wants an object of the engine's operator: never a Secret nor a ConfigMap, nor any other of Kubernetes' own.
func (s *Status) checkObject(at *field.Path) (errs field.ErrorList) {
	if group := s.Object.Group; !strings.Contains(group, ".") || strings.HasSuffix(group, ".k8s.io") || len(validation.IsDNS1123Subdomain(group)) > 0 {
		errs = append(errs, invalid(at.Child("group"), "must be the group of an engine's operator, such as postgresql.cnpg.io"))
	}
	if len(validation.IsDNS1035Label(s.Object.Version)) > 0 {
		errs = append(errs, invalid(at.Child("version"), "must be a version such as v1"))
	}
	if !resourcePattern.MatchString(s.Object.Resource) || holdsSecrets.MatchString(s.Object.Resource) {
		errs = append(errs, invalid(at.Child("resource"), "must be the plural of a kind in lower case, and none of Secrets or ConfigMaps"))
	}
	if len(validation.IsDNS1123Subdomain(s.ObjectName("r", "a"))) > 0 {
		errs = append(errs, invalid(at.Child("name"), "must be a name, with %s and %s where applications and accounts differ", releasePlaceholder, accountPlaceholder))
	}
	return errs
}

func (s *Status) checkExpression(at *field.Path) (errs field.ErrorList) {
	if len(s.Keep) == 0 {
		errs = append(errs, field.Required(at.Child("keep"), "a list of field paths"))
	}
	for i, place := range s.Keep {
		if slices.Contains(strings.Split(place, "."), "") {
			errs = append(errs, invalid(at.Child("keep").Index(i), "must be names joined by dots"))
		}
	}
	if s.Expression == "" {
		return append(errs, field.Required(at.Child("expression"), ""))
	}
	if _, err := overObject.compile(s.Expression); err != nil {
		errs = append(errs, invalid(at.Child("expression"), "%v", err))
	}
	return errs
}

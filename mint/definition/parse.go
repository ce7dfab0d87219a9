// Package definition reads the block spec.credentials of an ApplicationDefinition, which says which accounts the
// applications of a kind have and how their passwords are stored, and yields the accounts of one application.
//
// valuesPath must start with "_", because Cozystack lets tenants override every other value. The valuesFrom entry is not
// optional, so a missing Secret blocks an upgrade instead of deploying it without a password.
package definition

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strconv"
	"strings"

	jsonv2 "github.com/go-json-experiment/json"
	"k8s.io/apimachinery/pkg/util/validation"
	"k8s.io/apimachinery/pkg/util/validation/field"

	"github.com/mintlog/mintlog/mint/accountsecret"
	"github.com/mintlog/mintlog/mint/format"
)

// root is where the block stands; every error names the path of its field from here.
const root = "spec.credentials"

// The kinds of formats. Webhook is one as well.
const BuiltIn = "BuiltIn" // needs nobody

// The kinds of sources.
const (
	ValuesMap  = "ValuesMap"  // the keys of a map in the values
	ValuesList = "ValuesList" // the elements of a list in the values
	Static     = "Static"     // one account named in the block
	Expression = "Expression" // what CEL makes of the values
	Webhook    = "Webhook"    // what somebody else says, and the kind of format that somebody else knows
)

// PlatformOwner is the owner of accounts that are left alone: no Secret, no credential, no mint.
const PlatformOwner = "platform"

// maxSources is how many sources a block may have.
const maxSources = 16

// A Block is what spec.credentials says. It is plain data: two that say the same are equal in depth.
type Block struct {
	Format       Format            `json:"format"`
	Sources      []Source          `json:"accounts"`     // their union counts
	SecretLabels map[string]string `json:"secretLabels"` // what the engine's operator wants on an account Secret
	ValuesPath   ValuesPath        `json:"valuesPath"`   // where the stored form goes in the values, if it does
	Status       *Status           `json:"status"`       // who knows whether the engine has applied a password, nil if nobody does

	defaults *defaults   // of the kind's openAPISchema
	rules    engineRules // from the definition's annotations
}

// A Format is how a kind's passwords are stored.
type Format struct {
	Name       string            `json:"name"`       // a webhook's is none of the built-in ones
	Kind       string            `json:"kind"`       // BuiltIn or Webhook
	Parameters format.Parameters `json:"parameters"` // BuiltIn: what differs from the format's default
	Webhook    *Reference        `json:"webhook"`    // Webhook: whom to ask
}

// A Source yields accounts.
type Source struct {
	Kind string `json:"kind"`

	Path          string `json:"path"`          // ValuesMap, ValuesList: where in the values it stands, dotted
	NameField     string `json:"nameField"`     // ValuesList: the field of an element that names the account
	UsernameField string `json:"usernameField"` // ValuesList: the field of an element that holds the login; empty: it is the name

	Name     string `json:"name"`     // Static
	Username string `json:"username"` // Static: the login, if it is not the name
	When     string `json:"when"`     // Static: where in the values a boolean stands that must be true, dotted; empty: always
	Owner    string `json:"owner"`    // Static: "" or PlatformOwner

	Expression string     `json:"expression"` // Expression: CEL that compiles
	Webhook    *Reference `json:"webhook"`    // Webhook: whom to ask
}

// Parse reads a block as JSON decodes it. What it does not know is an error: a kind whose block is half understood is
// not served. An error names the fields at fault and, where it helps, what is known.
func Parse(raw any) (Block, error) {
	var errs field.ErrorList
	block, problem := decode(raw, jsonv2.RejectUnknownMembers(true))
	if problem != nil {
		errs = append(errs, problem)
		if block, problem = decode(raw); problem != nil {
			return Block{}, joined(errs)
		} // else a field is unknown alone, and an author sees what else is wrong
	}
	at := field.NewPath("spec", "credentials")
	errs = append(errs, block.Format.read(at.Child("format"))...)
	errs = append(errs, readSources(at.Child("accounts"), block.Sources)...)
	errs = append(errs, checkLabels(at.Child("secretLabels"), block.SecretLabels)...)
	errs = append(errs, checkValuesPath(at.Child("valuesPath"), block.ValuesPath, block.Sources)...)
	errs = append(errs, block.Status.read(at.Child("status"))...)
	if err := joined(errs); err != nil {
		return Block{}, err
	}
	return block, nil
}

// joined are errors in one line, nil if there are none.
func joined(errs field.ErrorList) error {
	if len(errs) == 0 {
		return nil
	}
	var all failures
	for _, err := range errs {
		all = append(all, err)
	}
	return all
}

// decode has the JSON of a block in its types.
func decode(raw any, options ...jsonv2.Options) (Block, *field.Error) {
	var block Block
	text, err := json.Marshal(raw)
	if err == nil {
		err = jsonv2.Unmarshal(text, &block, options...)
	}
	if err == nil {
		return block, nil
	}
	at := field.NewPath("spec", "credentials")
	var wrong *jsonv2.SemanticError
	if !errors.As(err, &wrong) {
		return block, invalid(at, "must be an object")
	}
	for token := range wrong.JSONPointer.Tokens() {
		if index, err := strconv.Atoi(token); err == nil {
			at = at.Index(index)
		} else {
			at = at.Child(token)
		}
	}
	if errors.Is(err, jsonv2.ErrUnknownName) {
		return block, field.Forbidden(at, "this field is unknown to this version; the nearest is "+nearest(wrong.JSONPointer.LastToken(), fieldsOf(wrong.GoType)))
	}
	must := "an object"
	switch wrong.GoType {
	case reflect.TypeFor[string](), reflect.TypeFor[ValuesPath]():
		must = "a string"
	case reflect.TypeFor[int](), reflect.TypeFor[int32]():
		must = "a whole number"
	case reflect.TypeFor[[]byte]():
		must = "base64"
	case reflect.TypeFor[[]Source]():
		must = "a list"
	}
	return block, invalid(at, "must be %s", must)
}

// fieldsOf are the names in JSON of a type's fields.
func fieldsOf(t reflect.Type) []string {
	var names []string
	for i := range t.NumField() {
		if name, _, _ := strings.Cut(t.Field(i).Tag.Get("json"), ","); name != "-" && name != "" {
			names = append(names, name)
		}
	}
	return names
}

// invalid is what is wrong with a field, without what it holds.
func invalid(at *field.Path, problem string, args ...any) *field.Error {
	return field.Invalid(at, field.OmitValueType{}, fmt.Sprintf(problem, args...))
}

func (f *Format) read(at *field.Path) (errs field.ErrorList) {
	f.Kind = cmp.Or(f.Kind, BuiltIn)
	builtIn := slices.Contains(format.Names(), f.Name)
	switch {
	case f.Kind != BuiltIn && f.Kind != Webhook:
		return field.ErrorList{field.NotSupported(at.Child("kind"), f.Kind, []string{BuiltIn, Webhook})}
	case f.Name == "":
		return field.ErrorList{field.Required(at.Child("name"), "")}
	case f.Kind == BuiltIn && !builtIn:
		return field.ErrorList{field.NotSupported(at.Child("name"), f.Name, format.Names())}
	case f.Kind == BuiltIn:
		if _, err := format.New(f.Name, f.Parameters); err != nil {
			errs = append(errs, invalid(at.Child("parameters"), "%v", err))
		}
		if f.Webhook != nil {
			errs = append(errs, field.Forbidden(at.Child("webhook"), "only allowed with the kind Webhook"))
		}
		return errs
	}
	if builtIn {
		errs = append(errs, invalid(at.Child("name"), "%q is a built-in format: a webhook format must have a different name", f.Name))
	}
	for _, problem := range validation.IsDNS1123Label(f.Name) {
		errs = append(errs, invalid(at.Child("name"), "%s", problem))
	}
	if f.Parameters != (format.Parameters{}) {
		errs = append(errs, field.Forbidden(at.Child("parameters"), "only allowed with built-in formats"))
	}
	return append(errs, f.Webhook.check(at.Child("webhook"))...)
}

func readSources(at *field.Path, sources []Source) (errs field.ErrorList) {
	if len(sources) == 0 {
		return field.ErrorList{field.Required(at, "a list of at least one source")}
	}
	if len(sources) > maxSources {
		return field.ErrorList{field.TooMany(at, len(sources), maxSources)}
	}
	for i := range sources {
		s := &sources[i]
		errs = append(errs, s.read(at.Index(i))...)
		for j, earlier := range sources[:i] {
			switch {
			case reflect.DeepEqual(*s, earlier):
				errs = append(errs, invalid(at.Index(i), "repeats %s", at.Index(j)))
			case s.Kind == Static && earlier.Kind == Static && s.Name == earlier.Name && (s.Username != earlier.Username || s.Owner != earlier.Owner):
				errs = append(errs, invalid(at.Index(i).Child("name"), "%q is another account's name in %s", s.Name, at.Index(j)))
			}
		}
	}
	return errs
}

// sourceFields are the fields that a kind of source has, and whether it needs them.
var sourceFields = map[string]map[string]bool{
	ValuesMap:  {"path": true},
	ValuesList: {"path": true, "nameField": true, "usernameField": false},
	Static:     {"name": true, "username": false, "when": false, "owner": false},
	Expression: {"expression": true},
	Webhook:    {"webhook": true},
}

func (s *Source) read(at *field.Path) (errs field.ErrorList) {
	known, ok := sourceFields[s.Kind]
	if s.Kind == "" {
		return field.ErrorList{field.Required(at.Child("kind"), "")}
	}
	if !ok {
		return field.ErrorList{field.NotSupported(at.Child("kind"), s.Kind, slices.Sorted(maps.Keys(sourceFields)))}
	}
	given := map[string]bool{
		"path": s.Path != "", "nameField": s.NameField != "", "usernameField": s.UsernameField != "", "name": s.Name != "",
		"username": s.Username != "", "when": s.When != "", "owner": s.Owner != "", "expression": s.Expression != "", "webhook": s.Webhook != nil,
	}
	for _, name := range slices.Sorted(maps.Keys(given)) {
		needed, has := known[name]
		if given[name] && !has {
			errs = append(errs, field.Forbidden(at.Child(name), "not allowed with the kind "+s.Kind))
		}
		if !given[name] && needed {
			errs = append(errs, field.Required(at.Child(name), ""))
		}
	}
	if len(errs) > 0 {
		return errs
	}
	for _, f := range []struct{ name, path string }{{"path", s.Path}, {"when", s.When}} {
		if f.path != "" && slices.Contains(strings.Split(f.path, "."), "") {
			errs = append(errs, invalid(at.Child(f.name), "must be names joined by dots"))
		}
	}
	switch s.Kind {
	case Static:
		errs = append(errs, s.readStatic(at)...)
	case Expression:
		if _, err := overValues.compile(s.Expression); err != nil {
			errs = append(errs, invalid(at.Child("expression"), "%v", err))
		}
	case Webhook:
		errs = append(errs, s.Webhook.check(at.Child("webhook"))...)
	}
	return errs
}

func (s *Source) readStatic(at *field.Path) (errs field.ErrorList) {
	s.Username = cmp.Or(s.Username, s.Name)
	if s.Owner != "" && s.Owner != PlatformOwner {
		errs = append(errs, field.NotSupported(at.Child("owner"), s.Owner, []string{PlatformOwner}))
	}
	if _, err := accountsecret.Segment(s.Name); err != nil {
		errs = append(errs, invalid(at.Child("name"), "the account cannot be served: %v", err))
	}
	if err := checkUsername(s.Username); err != nil {
		errs = append(errs, invalid(at.Child("username"), "the account cannot be served: %v", err))
	}
	return errs
}

// checkLabels refuses the labels that mintlog and Cozystack put on account Secrets themselves.
func checkLabels(at *field.Path, labels map[string]string) (errs field.ErrorList) {
	for _, key := range slices.Sorted(maps.Keys(labels)) {
		prefix, _, _ := strings.Cut(key, "/")
		if prefix == "cozystack.io" || strings.HasSuffix(prefix, ".cozystack.io") {
			errs = append(errs, field.Forbidden(at.Key(key), "this label is reserved for Cozystack and mintlog"))
		}
		for _, problem := range append(validation.IsQualifiedName(key), validation.IsValidLabelValue(labels[key])...) {
			errs = append(errs, invalid(at.Key(key), "%s", problem))
		}
	}
	return errs
}

package definition

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"strings"
	"sync"
	"time"

	"github.com/google/cel-go/cel"
	"github.com/google/cel-go/common/types"
	"github.com/google/cel-go/common/types/ref"
	"github.com/google/cel-go/common/types/traits"
	"github.com/google/cel-go/ext"
	"github.com/google/cel-go/interpreter"
	"k8s.io/utils/lru"
)

const (
	// maxCost is what an expression over the values may cost, in CEL's units, and maxDuration how long it may take: tenants
	// choose the values, and what CEL counts is not all that takes time.
	maxCost     = 1_000_000
	maxDuration = 5 * time.Second
	// maxString is the longest string of the values that an expression may read, in bytes.
	maxString = 1000
	// maxOptionalMaps is how many of the macros optMap and optFlatMap an expression may hold: each writes what it is
	// called on twice, so that a chain of them takes four times as long to compile for each.
	maxOptionalMaps = 5
)

var optionalMaps = regexp.MustCompile(`\bopt(Flat)?Map\b`)

// A language is CEL with variables and functions of its own.
type language struct {
	environment func() (*cel.Env, error)
	yields      types.Kind
	result      string // what it yields, in words
	maxCost     uint64
}

// variable is what an expression calls the values.
const variable = "spec"

var overValues = &language{
	environment: environmentWith(maxString, cel.Variable(variable, cel.DynType)), yields: types.ListKind, result: "a list of accounts", maxCost: maxCost,
}

// environmentWith has CEL's own libraries for strings and lists, and more, and meets strings of so many bytes. Kubernetes' environment is not it: there a map
// must not hold both a literal and a value of unknown type, which is what an account often is.
func environmentWith(longest tooLong, more ...cel.EnvOption) func() (*cel.Env, error) {
	return sync.OnceValues(func() (*cel.Env, error) {
		env, err := cel.NewEnv(append([]cel.EnvOption{
			cel.OptionalTypes(), cel.CrossTypeNumericComparisons(true), cel.DefaultUTCTimeZone(true), cel.ASTValidators(cel.ValidateRegexLiterals()),
			ext.Strings(ext.StringsVersion(5)), ext.Lists(ext.ListsVersion(3), ext.ListsMaxRangeSize(maxAccounts)),
			ext.Bindings(ext.BindingsVersion(1)), ext.TwoVarComprehensions(ext.TwoVarComprehensionsVersion(0)),
		}, more...)...)
		if err != nil {
			return nil, err
		}
		return env.Extend(cel.CustomTypeAdapter(bounded{env.CELTypeAdapter(), longest}))
	})
}

// A bounded adapter hands values to an expression as it touches them. It refuses those that are longer than accounts and their
// names, or stored forms, may be: tenants choose them, and functions like replace and distinct make much of little.
type bounded struct {
	types.Adapter
	longest tooLong
}

// tooLong is what is wrong with a value, by the bytes that a string may have.
type tooLong int

func (t tooLong) Error() string {
	return fmt.Sprintf("reads a map or list of more than %d elements, or a string of more than %d bytes", maxAccounts, int(t))
}

// NativeToValue is a value as CEL has it.
func (b bounded) NativeToValue(value any) ref.Val {
	refused := types.WrapErr(b.longest)
	switch v := value.(type) {
	case map[string]any:
		if len(v) <= maxAccounts {
			return types.NewStringInterfaceMap(b, v)
		}
		return refused
	case []any:
		if len(v) <= maxAccounts {
			return types.NewDynamicList(b, v)
		}
		return refused
	case string:
		if len(v) > int(b.longest) {
			return refused
		}
	}
	return b.Adapter.NativeToValue(value)
}

// An expression is a text that compiled.
type expression struct {
	cel.Program
	text *cel.Ast
}

// compiled keeps expressions by language and text: definitions are read far more often than they change.
var compiled = lru.New(256)

// compile is the expression of a text, or what is wrong with it.
func (l *language) compile(text string) (*expression, error) {
	key := struct {
		in   *language
		text string
	}{l, text}
	if known, ok := compiled.Get(key); ok {
		return known.(*expression), nil
	}
	if len(optionalMaps.FindAllStringIndex(text, -1)) > maxOptionalMaps {
		return nil, fmt.Errorf("has more than the %d optMap and optFlatMap that are allowed", maxOptionalMaps)
	}
	env, err := l.environment()
	if err != nil {
		return nil, fmt.Errorf("build the environment of expressions: %w", err)
	}
	checked, issues := env.Compile(text)
	if issues.Err() != nil {
		return nil, fmt.Errorf("does not compile: %s", oneLine(issues))
	}
	if t := checked.OutputType(); t.Kind() != l.yields && t.Kind() != types.DynKind {
		return nil, fmt.Errorf("yields a value of type %s, not %s", t, l.result)
	}
	program, err := env.Program(checked, cel.EvalOptions(cel.OptOptimize), cel.CostLimit(l.maxCost), cel.InterruptCheckFrequency(100))
	if err != nil {
		return nil, fmt.Errorf("cannot be run: %w", err)
	}
	e := &expression{Program: program, text: checked}
	compiled.Add(key, e)
	return e, nil
}

// oneLine are the compiler's errors without the lines that draw an arrow under the text.
func oneLine(issues *cel.Issues) string {
	var all []string
	for _, e := range issues.Errors() {
		all = append(all, fmt.Sprintf("%d:%d: %s", e.Location.Line(), e.Location.Column()+1, e.Message))
	}
	return strings.Join(all, "; ")
}

// evaluate is what an expression yields for an application's values. Its errors quote the expression, never the values.
func evaluate(ctx context.Context, text string, values map[string]any) ([]declaration, error) {
	e, err := overValues.compile(text)
	if err != nil {
		return nil, fmt.Errorf("the expression %w", err)
	}
	if values == nil {
		values = map[string]any{}
	}
	ctx, cancel := context.WithTimeout(ctx, maxDuration)
	defer cancel()
	result, _, err := e.ContextEval(ctx, map[string]any{variable: values})
	if err != nil {
		return nil, fmt.Errorf("the expression %s", e.explain(err))
	}
	list, ok := result.(traits.Lister)
	if !ok {
		return nil, errors.New("the expression must yield a list")
	}
	count := int64(list.Size().(types.Int))
	if count > maxAccounts {
		return nil, tooMany(int(count))
	}
	found := make([]declaration, 0, count)
	for i := range count {
		d, err := yielded(list.Get(types.Int(i)))
		if err != nil {
			return nil, fmt.Errorf("element %d of what the expression yields %w", i, err)
		}
		found = append(found, d)
	}
	return found, nil
}

// yielded is one element of an expression's result.
func yielded(element ref.Val) (declaration, error) {
	fields, ok := element.(traits.Mapper)
	if !ok {
		return declaration{}, errors.New("must be a map")
	}
	texts := map[string]string{}
	for names := fields.Iterator(); names.HasNext() == types.True; {
		key := names.Next()
		name, ok := key.(types.String)
		if !ok || name != "name" && name != "username" && name != "owner" {
			return declaration{}, errors.New("has a field other than name, username and owner")
		}
		text, ok := fields.Get(key).(types.String)
		if !ok {
			return declaration{}, fmt.Errorf("has a %s that is not a string", name)
		}
		texts[string(name)] = string(text)
	}
	return declare(texts["name"], texts["username"], texts["owner"])
}

// explain says why an expression did not evaluate and, where it is known, which part of its text did not. CEL's own
// words are left out: they quote values.
func (e *expression) explain(err error) string {
	var cancelled interpreter.EvalCancelledError
	var limit tooLong
	problem := "cannot be evaluated for these values"
	switch {
	case errors.Is(err, context.Canceled), errors.Is(err, context.DeadlineExceeded):
		return "was not evaluated in time"
	case errors.As(err, &cancelled) && cancelled.Cause == interpreter.CostLimitExceeded:
		return fmt.Sprintf("costs more than the %d that are allowed, for these values", maxCost)
	case errors.As(err, &limit):
		problem = limit.Error()
	case strings.HasPrefix(err.Error(), "no such key"), strings.HasPrefix(err.Error(), "no such attribute"):
		problem = "reads a field that is absent from the values"
	case strings.HasPrefix(err.Error(), "no such overload"):
		problem = "reads a value of an unexpected type"
	}
	var failure *types.Err
	if errors.As(err, &failure) {
		if at := e.text.NativeRep().SourceInfo().GetStartLocation(failure.NodeID()); at.Line() > 0 {
			problem += fmt.Sprintf(", at %d:%d", at.Line(), at.Column()+1)
		}
	}
	return problem
}

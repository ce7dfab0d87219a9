package definition_test

import (
	"encoding/json"
	"fmt"
	"math/rand"
	"runtime"
	"slices"
	"strings"
	"testing"
	"testing/quick"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	utiljson "k8s.io/apimachinery/pkg/util/json"
	"k8s.io/apimachinery/pkg/util/validation"
	"sigs.k8s.io/yaml"

	"github.com/mintlog/mintlog/mint/definition"
	"github.com/mintlog/mintlog/mint/webhook"
)

// decoded is YAML as the API server hands it out.
func decoded(t testing.TB, text string) map[string]any {
	t.Helper()
	document, err := yaml.YAMLToJSON([]byte(text))
	require.NoError(t, err)
	var v map[string]any
	require.NoError(t, utiljson.Unmarshal(document, &v))
	return v
}

func block(t testing.TB, text string) definition.Block {
	t.Helper()
	b, err := definition.Parse(decoded(t, text))
	require.NoError(t, err)
	return b
}

func app(release string, values map[string]any) webhook.Application {
	return webhook.Application{Namespace: "tenant-acme", Release: release, Kind: "Postgres", Name: "orders", Values: values}
}

func nothingRecorded(string) (string, bool) { return "", false }

func recorded(usernames map[string]string) func(string) (string, bool) {
	return func(segment string) (string, bool) {
		username, ok := usernames[segment]
		return username, ok
	}
}

func TestABlockIsReadInFull(t *testing.T) {
	b := block(t, `
format: {name: scram-sha-256, kind: BuiltIn}
accounts:
- {kind: ValuesMap, path: engine.users}
- {kind: Static, name: default, username: db_default, when: auth.enabled}
- {kind: Static, name: root, owner: platform}
secretLabels: {cnpg.io/reload: "true", k8s.mariadb.com/watch: ""}
`)
	assert.Equal(t, definition.Block{
		Format: definition.Format{Name: "scram-sha-256", Kind: "BuiltIn"},
		Sources: []definition.Source{
			{Kind: "ValuesMap", Path: "engine.users"},
			{Kind: "Static", Name: "default", Username: "db_default", When: "auth.enabled"},
			{Kind: "Static", Name: "root", Username: "root", Owner: "platform"},
		},
		SecretLabels: map[string]string{"cnpg.io/reload": "true", "k8s.mariadb.com/watch": ""},
	}, b)
}

func TestABlockThatIsNotUnderstoodIsRefusedWithTheFieldNamed(t *testing.T) {
	const format, users = "format: {name: sha256}\n", "accounts: [{kind: ValuesMap, path: users}]\n"
	f := func(text string, words ...string) {
		t.Helper()
		_, err := definition.Parse(decoded(t, text))
		require.Error(t, err, text)
		for _, w := range words {
			assert.ErrorContains(t, err, w)
		}
	}
	f(format+users+"acounts: []", "spec.credentials.acounts: Forbidden: this field is unknown to this version; the nearest is accounts")
	f(users, "spec.credentials.format.name: Required value")
	f("format: {}\n"+users, "spec.credentials.format.name: Required value")
	for _, path := range []string{"{username}", "{username}.hash", "x-{account}.hash"} {
		f(format+users+"valuesPath: '"+path+"'", "spec.credentials.valuesPath: Invalid value: must begin with a name of the chart's own")
	}
	for _, path := range []string{"_a.{username}{account}", "_a.{username}-{account}.hash", "_a.{username}{username}"} {
		f(format+users+"valuesPath: '"+path+"'", "spec.credentials.valuesPath: Invalid value: must hold one of {username} and {account} at most in each name")
	}
	f("format: {name: rot13}\n"+users, `spec.credentials.format.name: Unsupported value: "rot13"`, "scram-sha-256", "apr1")
	f("format: {name: x, kind: Plugin}\n"+users, `spec.credentials.format.kind: Unsupported value: "Plugin": supported values: "BuiltIn", "Webhook"`)
	f("format: {name: sha256, rounds: 3}\n"+users, "spec.credentials.format.rounds: Forbidden: ")
	f("format: sha256\n"+users, "spec.credentials.format: Invalid value: must be an object")
	f("format: {name: 7}\n"+users, "spec.credentials.format.name: Invalid value: must be a string")
	f(format, "spec.credentials.accounts: Required value: a list")
	f(format+"accounts: []", "spec.credentials.accounts: Required value: a list of at least one")
	f(format+"accounts: [users]", "spec.credentials.accounts[0]: Invalid value: must be an object")
	f(format+"accounts: [{path: users}]", "spec.credentials.accounts[0].kind: Required value")
	f(format+"accounts: [{kind: valuesMap, path: users}]", `spec.credentials.accounts[0].kind: Unsupported value: "valuesMap": supported values: "Expression", "Static"`)
	f(format+"accounts: [{kind: ValuesMap}]", "spec.credentials.accounts[0].path: Required value")
	f(format+"accounts: [{kind: ValuesMap, path: a..b}]", "spec.credentials.accounts[0].path: Invalid value: must be names joined by dots")
	f(format+"accounts: [{kind: ValuesMap, path: users, name: x}]", "spec.credentials.accounts[0].name: Forbidden: ")
	f(format+"accounts: [{kind: ValuesMap, path: users}, {kind: ValuesMap, path: users}]", "spec.credentials.accounts[1]: Invalid value: repeats spec.credentials.accounts[0]")
	f(format+"accounts: [{kind: Static}]", "spec.credentials.accounts[0].name: Required value")
	f(format+"accounts: [{kind: Static, name: a, when: .x}]", "accounts[0].when: Invalid value: must be names joined by dots")
	f(format+"accounts: [{kind: Static, name: a, owner: me}]", `accounts[0].owner: Unsupported value: "me"`, "platform")
	f(format+"accounts: [{kind: Static, name: '...'}]", "accounts[0].name: Invalid value: the account cannot be served")
	f(format+"accounts: [{kind: Static, name: a, username: 'b c'}]", "accounts[0].username: Invalid value: the account cannot be served")
	f(format+"accounts: [{kind: Static, name: a}, {kind: Static, name: a, owner: platform}]", "accounts[1].name", "another account's name")
	f(format+users+"secretLabels: {credentials.cozystack.io/account: 'false'}", "secretLabels", "reserved for Cozystack and mintlog")
	f(format+users+"secretLabels: {internal.cozystack.io/tenantresource: 'true'}", "secretLabels", "reserved for Cozystack and mintlog")
	f(format+users+"secretLabels: {a: 1}", "secretLabels.a: Invalid value: must be a string")
	f(format+users+"secretLabels: {'a b': x}", "secretLabels[a b]")
	f(format+users+"secretLabels: {a: 'x y'}", "secretLabels[a]")
	for _, path := range []string{"a..{username}", ".{username}", "{username}.", "users.{name}", "users[0].{account}", "a,{account}", "a b.{account}", "{username", `a\\.{username}`, "ü.{account}"} {
		f(format+users+"valuesPath: '"+path+"'", "spec.credentials.valuesPath: Invalid value: must be names of letters")
	}
	f(format+users+"valuesPath: _users.password", "spec.credentials.valuesPath: Invalid value: must hold {username} or {account}")
	f("format: {name: rot13}\naccounts: [{kind: List}]\nacounts: []", "spec.credentials.acounts", "format.name", "accounts[0].kind")
	for _, raw := range []any{"text", []any{}, 7} {
		_, err := definition.Parse(raw)
		assert.ErrorContains(t, err, "spec.credentials: Invalid value: must be an object")
	}
	_, err := definition.Parse(nil)
	assert.ErrorContains(t, err, "Required value")
}

func TestAValueThatTenantsMayWriteIsNoPlaceForAPassword(t *testing.T) {
	for _, path := range []string{"passwordHashes.{username}", "users.{username}.hash", "auth._hashes.{account}", "-_a.{username}"} {
		_, err := definition.Parse(decoded(t, "format: {name: sha256}\naccounts: [{kind: ValuesMap, path: users}]\nvaluesPath: '"+path+"'"))
		assert.ErrorContains(t, err, "spec.credentials.valuesPath: Invalid value: tenants may write this value")
		assert.ErrorContains(t, err, "use _"+path)
	}
}

func TestAValuesPathLeadsToOnePlaceForEachAccount(t *testing.T) {
	f := func(path, username, want string) {
		t.Helper()
		b := block(t, "format: {name: sha256}\naccounts: [{kind: ValuesMap, path: users}]\nvaluesPath: '"+path+"'")
		got, err := b.ValuesPath.TargetPath(definition.Account{Name: username, Username: username, Segment: "bob-smith"}, nil)
		require.NoError(t, err)
		assert.Equal(t, want, got)
	}
	f("_users.{username}.password_sha256_hex", "bob", "_users.bob.password_sha256_hex")
	f("_users.{username}/password_sha256_hex", "Bob.Smith", `_users.Bob\.Smith/password_sha256_hex`)
	f("_accounts.{account}.hash", "Bob.Smith", "_accounts.bob-smith.hash")
	f("_a.{account}.{username}", "{account}", "_a.bob-smith.{account}") // what stands in a name is no placeholder

	b := block(t, "format: {name: sha256}\naccounts: [{kind: Static, name: default}, {kind: Static, name: root, owner: platform}]\nvaluesPath: _auth.hash")
	got, err := b.ValuesPath.TargetPath(definition.Account{Name: "default", Username: "default", Segment: "default"}, nil)
	require.NoError(t, err)
	assert.Equal(t, "_auth.hash", got, "one account needs no placeholder")

	_, err = definition.ValuesPath("a.{username}").TargetPath(definition.Account{Name: "x", Username: strings.Repeat(".", 125)}, nil)
	assert.ErrorContains(t, err, "252 characters")
}

const postgres = "format: {name: scram-sha-256}\naccounts: [{kind: ValuesMap, path: users}, {kind: Static, name: root, owner: platform}]\n"

// served are the usernames of accounts by their Secrets' names, and the reasons of refusal by name.
func served(t *testing.T, b definition.Block, values string, recorded func(string) (string, bool)) (map[string]string, map[string]string) {
	t.Helper()
	accounts, refused, err := b.Accounts(t.Context(), app("pg-orders", decoded(t, values)), nil, recorded)
	require.NoError(t, err)
	secrets, reasons := map[string]string{}, map[string]string{}
	for _, a := range accounts {
		secrets[a.SecretName] = a.Username
	}
	for _, r := range refused {
		reasons[r.Name] = r.Reason
	}
	return secrets, reasons
}

func TestTheUnionOfTheSourcesIsServed(t *testing.T) {
	b := block(t, `
format: {name: sha256}
accounts:
- {kind: ValuesMap, path: users}
- {kind: ValuesMap, path: more.users}
- {kind: Static, name: default, username: db_default, when: auth}
- {kind: Static, name: app}
`)
	secrets, reasons := served(t, b, "{users: {app: {}, Report.Reader: null}, more: {users: {app: {x: 1}, bob: {}}}, auth: true}", nothingRecorded)
	assert.Equal(t, map[string]string{
		"pg-orders.app.account": "app", "pg-orders.report-reader.account": "Report.Reader",
		"pg-orders.bob.account": "bob", "pg-orders.default.account": "db_default",
	}, secrets)
	assert.Empty(t, reasons)
}

func TestASourceOfAbsentValuesYieldsNothing(t *testing.T) {
	b := block(t, "format: {name: sha256}\naccounts: [{kind: ValuesMap, path: a.users}, {kind: Static, name: x, when: a.enabled}]")
	for _, values := range []string{"{}", "{a: null}", "{a: {users: null, enabled: null}}", "{a: {users: {}, enabled: false}}"} {
		accounts, refused, err := b.Accounts(t.Context(), app("r", decoded(t, values)), nil, nothingRecorded)
		require.NoError(t, err, values)
		assert.Empty(t, accounts, values)
		assert.Empty(t, refused, values)
	}
}

func TestTwoNewNamesThatMeetInOneSecretNameAreBothRefused(t *testing.T) {
	secrets, reasons := served(t, block(t, postgres), "{users: {Bob.Smith: {}, bob-smith: {}, app: {}}}", nothingRecorded)
	assert.Equal(t, map[string]string{"pg-orders.app.account": "app"}, secrets)
	assert.Contains(t, reasons["Bob.Smith"], `collides with the account "bob-smith"`)
	assert.Contains(t, reasons["bob-smith"], `collides with the account "Bob.Smith"`)
}

func TestAnApplicationDeclaresABoundedNumberOfAccounts(t *testing.T) {
	b := block(t, "format: {name: sha256}\naccounts: [{kind: ValuesMap, path: users}, {kind: ValuesList, path: logins, nameField: name}]")
	users, logins := map[string]any{}, []any{}
	for i := range 4096 {
		users[fmt.Sprintf("user%d", i)] = nil
	}
	f := func(want string) {
		t.Helper()
		accounts, _, err := b.Accounts(t.Context(), app("r", map[string]any{"users": users, "logins": logins}), nil, nothingRecorded)
		if want == "" {
			require.NoError(t, err)
			assert.Len(t, accounts, 4096)
			return
		}
		require.EqualError(t, err, want)
	}
	f("")
	logins = append(logins, map[string]any{"name": "one-more"})
	f("spec.credentials.accounts: 4097 accounts are declared, more than the 4096 that are allowed")
	b = block(t, "format: {name: sha256}\naccounts: [{kind: ValuesMap, path: users}]")
	for i := range 200_000 {
		users[fmt.Sprintf("a%s%d", strings.Repeat("_", i%7), i)] = nil
	}
	f("spec.credentials.accounts: 204096 accounts are declared, more than the 4096 that are allowed")
}

func TestThousandsOfNamesThatMeetInOneSecretNameCostNoMoreThanOthers(t *testing.T) {
	b := block(t, "format: {name: sha256}\naccounts: [{kind: ValuesMap, path: users}]")
	meeting, apart := map[string]any{}, map[string]any{}
	for i := range 4096 {
		meeting["a"+strings.NewReplacer("0", ".", "1", "_").Replace(fmt.Sprintf("%012b", i))] = nil
		apart[fmt.Sprintf("user%d", i)] = nil
	}
	allocated := func(users map[string]any) uint64 {
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		_, _, err := b.Accounts(t.Context(), app("r", map[string]any{"users": users}), nil, nothingRecorded)
		runtime.ReadMemStats(&after)
		require.NoError(t, err)
		return after.TotalAlloc - before.TotalAlloc
	}
	assert.Less(t, allocated(meeting), 10*allocated(apart))
}

func TestTheRecordedUsernameKeepsItsSecretName(t *testing.T) {
	held := recorded(map[string]string{"bob-smith": "bob-smith"})
	secrets, reasons := served(t, block(t, postgres), "{users: {Bob.Smith: {}, bob-smith: {}}}", held)
	assert.Equal(t, map[string]string{"pg-orders.bob-smith.account": "bob-smith"}, secrets)
	assert.Contains(t, reasons["Bob.Smith"], "holds another username")

	secrets, reasons = served(t, block(t, postgres), "{users: {Bob.Smith: {}}}", held)
	assert.Empty(t, secrets, "also when its account is no longer declared: its Secret must go first")
	assert.Contains(t, reasons["Bob.Smith"], "holds another username")
}

func TestThePlatformsAccountsAreLeftAloneAndGoBeforeATenants(t *testing.T) {
	b := block(t, "format: {name: sha256}\naccounts: [{kind: ValuesMap, path: users}, {kind: Static, name: super, username: root, owner: platform}]")
	accounts, refused, err := b.Accounts(t.Context(), app("r", decoded(t, "{users: {root: {}, Super: {}, app: {}}}")), nil,
		recorded(map[string]string{"root": "root", "super": "Super"}))
	require.NoError(t, err)
	require.Len(t, accounts, 1)
	assert.Equal(t, "app", accounts[0].Name)
	require.Len(t, refused, 3)
	for _, r := range refused {
		assert.Equal(t, r.Name == "super", r.Platform, r.Name)
		assert.Contains(t, r.Reason, "reserved")
	}
}

func TestATenantsNameThatIsThePlatformsIsOneAccountAndThePlatforms(t *testing.T) {
	for _, sources := range []string{
		"[{kind: ValuesMap, path: users}, {kind: Static, name: root, owner: platform}]",
		"[{kind: Static, name: root, owner: platform}, {kind: ValuesMap, path: users}]",
	} {
		b := block(t, "format: {name: sha256}\naccounts: "+sources)
		accounts, refused, err := b.Accounts(t.Context(), app("r", decoded(t, "{users: {root: {}}}")), nil, nothingRecorded)
		require.NoError(t, err)
		assert.Empty(t, accounts)
		require.Len(t, refused, 1)
		assert.True(t, refused[0].Platform)
	}
}

func TestWhatHasOneUsernameAndOneSecretNameIsOneAccount(t *testing.T) {
	for _, sources := range []string{
		"[{kind: ValuesMap, path: users}, {kind: Static, name: App, username: app}]",
		"[{kind: Static, name: App, username: app}, {kind: ValuesMap, path: users}]",
	} {
		b := block(t, "format: {name: sha256}\naccounts: "+sources)
		accounts, refused, err := b.Accounts(t.Context(), app("r", decoded(t, "{users: {app: {}}}")), nil, nothingRecorded)
		require.NoError(t, err)
		assert.Empty(t, refused)
		assert.Equal(t, []definition.Account{{Name: "App", Username: "app", Segment: "app", SecretName: "r.app.account"}}, accounts)
	}
}

func TestANameThatCannotBeServedIsInNobodysWay(t *testing.T) {
	secrets, reasons := served(t, block(t, postgres), "{users: {a b: {}, a.b: {}}}", nothingRecorded)
	assert.Equal(t, map[string]string{"pg-orders.a-b.account": "a.b"}, secrets)
	assert.Contains(t, reasons["a b"], "must contain only")
}

func TestTwoNamesOfOneUsernameAreServedOnlyWhereOneHasASecret(t *testing.T) {
	b := block(t, "format: {name: sha256}\naccounts: [{kind: ValuesMap, path: users}, {kind: Static, name: main, username: app}]")
	secrets, reasons := served(t, b, "{users: {app: {}}}", nothingRecorded)
	assert.Empty(t, secrets)
	assert.Len(t, reasons, 2)
	secrets, reasons = served(t, b, "{users: {app: {}}}", recorded(map[string]string{"main": "app"}))
	assert.Equal(t, map[string]string{"pg-orders.main.account": "app"}, secrets)
	assert.Contains(t, reasons["app"], "username")
}

func TestNamesThatCannotBeServedAreRefusedAndTheOthersServed(t *testing.T) {
	f := func(name, want string) {
		t.Helper()
		accounts, refused, err := block(t, postgres).Accounts(t.Context(), app("pg", map[string]any{"users": map[string]any{name: nil, "app": nil}}), nil, nothingRecorded)
		require.NoError(t, err)
		require.Len(t, accounts, 1, name)
		assert.Equal(t, "app", accounts[0].Name)
		require.Len(t, refused, 2, name)
		i := slices.IndexFunc(refused, func(r definition.Refused) bool { return !r.Platform })
		assert.Contains(t, refused[i].Reason, want)
	}
	f("", "a letter or a digit")
	f("---", "a letter or a digit")
	f("a b", "must contain only")
	f("jürgen", "must contain only")
	f("..a", "begin with '..'")
	f("a\nb", "must contain only")
	f(strings.Repeat("a", 64), "64 characters")
	f(strings.Repeat("a", 254), "254 characters")
}

func TestWhateverTheNamesTheSecretNamesAreValidAndTheOutcomeIsStable(t *testing.T) {
	b := block(t, postgres)
	alphabet := []rune("abAB01.-_ ü")
	property := func(seed int64) bool {
		random := rand.New(rand.NewSource(seed))
		users := map[string]any{}
		for range random.Intn(12) {
			name := make([]rune, random.Intn(4))
			for i := range name {
				name[i] = alphabet[random.Intn(len(alphabet))]
			}
			users[string(name)] = nil
		}
		values := map[string]any{"users": users}
		accounts, refused, err := b.Accounts(t.Context(), app("pg", values), nil, nothingRecorded)
		if err != nil || len(accounts)+len(refused) != len(users)+1 {
			return false
		}
		held := map[string]string{}
		for _, a := range accounts {
			if _, twice := held[a.Segment]; twice || len(validation.IsDNS1123Subdomain(a.SecretName)) > 0 {
				return false
			}
			held[a.Segment] = a.Username
		}
		again, refusedAgain, err := b.Accounts(t.Context(), app("pg", values), nil, recorded(held))
		return err == nil && assert.ObjectsAreEqual(accounts, again) && len(refused) == len(refusedAgain)
	}
	require.NoError(t, quick.Check(property, &quick.Config{MaxCount: 3000}))
}

func FuzzNoBlockIsReadInHalf(f *testing.F) {
	f.Add(`{"format":{"name":"sha256"},"accounts":[{"kind":"ValuesMap","path":"users"}]}`)
	f.Add(`{"format":{"name":"sha256","kind":"BuiltIn"},"accounts":[{"kind":"Static","name":"a","when":"b.c","owner":"platform"}],"secretLabels":{"a/b":""}}`)
	f.Add(`{"format":null,"accounts":[{}],"x":[[]]}`)
	f.Add(`[]`)
	f.Fuzz(func(t *testing.T, text string) {
		var raw any
		if json.Unmarshal([]byte(text), &raw) != nil {
			return
		}
		b, err := definition.Parse(raw)
		if err != nil {
			assert.NotEmpty(t, err.Error())
			assert.Equal(t, definition.Block{}, b)
			return
		}
		require.NotEmpty(t, b.Format.Name)
		require.NotEmpty(t, b.Sources)
		_, _, _ = b.Accounts(t.Context(), app("r", map[string]any{"users": map[string]any{text: nil}}), nil, nothingRecorded)
	})
}

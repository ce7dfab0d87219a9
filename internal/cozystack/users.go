package cozystack

import (
	"fmt"
	"strings"
)

// The origins of Secret writes by Cozystack, as values of attribution.Origin. Archived rows store the first three.
const (
	OriginAPI        = "CozystackAPI"
	OriginController = "CozystackController"
	OriginMigration  = "CozystackMigration"
	// OriginUnrequested replaces OriginAPI once the join has found no request for a write, which makes it a direct write.
	OriginUnrequested = "CozystackUnrequested"
)

// KindPlatformWrite is the attribution.Kind of an update by the controller or the migration. The log does not show whether
// that seeded a new password or only changed labels and owners.
const KindPlatformWrite = "PlatformWrite"

// IsOrigin reports whether an attribution.Origin is one of Cozystack's.
func IsOrigin[Origin ~string](origin Origin) bool {
	return origin == OriginAPI || origin == OriginController || origin == OriginMigration || origin == OriginUnrequested
}

// Users are the usernames with which Cozystack writes account Secrets. The zero value has none. *Users is a flag value.
type Users struct{ API, Controller, Migration string }

// UsersFlag is the name of the flag that sets Users.
const UsersFlag = "cozystack-users"

const systemAccount = "system:serviceaccount:cozy-system:"

// DefaultUsers are those of Cozystack 1.8.
var DefaultUsers = Users{API: systemAccount + "cozystack-api", Controller: systemAccount + "cozystack-controller", Migration: systemAccount + "cozystack-migration-hook"}

// A Writer is a user, and the verbs with which Cozystack's code uses it. Its other requests are direct writes.
type Writer struct {
	User, Origin string
	Verbs        []string
}

var apiVerbs, platformVerbs = []string{"create", "update"}, []string{"create", "update", "patch"}

// Writers returns the three users. An unset one has no name.
func (u Users) Writers() [3]Writer {
	return [3]Writer{{u.API, OriginAPI, apiVerbs}, {u.Controller, OriginController, platformVerbs}, {u.Migration, OriginMigration, platformVerbs}}
}

// Set parses ROLE=USERNAME pairs. Roles that are left out have no user.
func (u *Users) Set(text string) error {
	var parsed Users
	roles := map[string]*string{"api": &parsed.API, "controller": &parsed.Controller, "migration": &parsed.Migration}
	seen := map[string]bool{}
	for _, pair := range strings.FieldsFunc(text, func(r rune) bool { return r == ',' }) {
		role, user, _ := strings.Cut(pair, "=")
		switch {
		case roles[role] == nil, user == "":
			return fmt.Errorf("%q must be api=USERNAME, controller=USERNAME or migration=USERNAME", pair)
		case *roles[role] != "", seen[user]:
			return fmt.Errorf("%q: each role and each username must appear only once", pair)
		case strings.HasPrefix(user, "system:serviceaccount:tenant-"):
			return fmt.Errorf("%q must not be a ServiceAccount in a tenant's namespace: the tenant could use its token", pair)
		}
		*roles[role], seen[user] = user, true
	}
	*u = parsed
	return nil
}

func (u *Users) String() string {
	var pairs []string
	for _, pair := range [][2]string{{"api", u.API}, {"controller", u.Controller}, {"migration", u.Migration}} {
		if pair[1] != "" {
			pairs = append(pairs, pair[0]+"="+pair[1])
		}
	}
	return strings.Join(pairs, ",")
}

// Type is the placeholder in help texts.
func (*Users) Type() string { return "pairs" }

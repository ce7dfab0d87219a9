package adopt

import (
	"slices"

	rbacv1 "k8s.io/api/rbac/v1"

	"github.com/mintlog/mintlog/internal/namedaccess"
	"github.com/mintlog/mintlog/mint/enrolment"
)

// accountsToGrant returns the accounts that are enrolled by name together with the logins, or nil if mintlog already has
// access to the logins. It checks every Role and RoleBinding, because a run can be killed between two of them.
func (r Request) accountsToGrant(objects []*object) ([]string, error) {
	credentials := r.credentials()
	accounts, complete := credentials[:], 0
	for _, o := range objects {
		isNamedRole := slices.Contains(namedaccess.Roles, o.GetName())
		switch o.GetKind() {
		case "RoleBinding":
			if text(o, "roleRef", "kind") == "ClusterRole" && slices.Contains([]string{enrolment.MintRole, enrolment.AccountsRole}, text(o, "roleRef", "name")) {
				return nil, nil // enrolled as a whole, which a grant by name would end
			}
			if isNamedRole || o.GetName() == namedaccess.ClusterRole {
				complete++
			}
		case "Role":
			if !isNamedRole {
				continue
			}
			var role rbacv1.Role
			if err := convert(o.Object, &role); err != nil {
				return nil, err
			}
			secrets, _ := namedaccess.Granted(role.Rules, "get")
			granted := namedaccess.Accounts(secrets)
			if slices.Contains(granted, credentials[0]) && slices.Contains(granted, credentials[1]) {
				complete++
			}
			if role.Name == namedaccess.MintRole {
				accounts = slices.Concat(accounts, granted)
			}
		}
	}
	if complete == 2*len(namedaccess.Roles)+1 {
		return nil, nil
	}
	return slices.Compact(slices.Sorted(slices.Values(accounts))), nil
}

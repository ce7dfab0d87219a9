package planner

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/internal/targetref"
)

func TestRemoteTarget(t *testing.T) {
	remote := targetref.Ref{Name: "db", Namespace: "apps"}
	placed := Placement{LoginNamespace: "shop", Location: "apps/db"}
	// The last switch wrote green to the Secret, and revoked blue.
	switched := func() (*Request, *Observation) {
		green := Password{Credential: "db.green", Username: "green", UID: "g", ID: "g2", Revision: 2}
		return &Request{Secret: "db", Ref: remote, Namespace: "shop"}, &Observation{
			Target: Target{Record: Record{Placement: placed, Active: green, Digest: "d"}, Username: "green", HasPassword: true},
			Logins: [2]Login{
				{Password: Password{Credential: "db.blue", Username: "blue", UID: "b", ID: "b3", Revision: 3}, Revoked: true},
				{Password: green, History: []string{"g2"}, Issued: true, MayBeInUse: true, Minted: true},
			},
		}
	}
	declare := func(o *Observation, ref targetref.Ref) { o.Logins[0].Declared, o.Logins[1].Declared = ref, ref }
	remint := func(o *Observation) { o.Logins[1].ID, o.Logins[1].History = "g3", []string{"g3", "g2"} }
	for name, c := range map[string]struct {
		change  func(*Request, *Observation)
		refusal string
	}{
		"its own Secret":              {func(*Request, *Observation) {}, ""},
		"a restored account":          {func(_ *Request, o *Observation) { o.Logins[1].UID = "restored" }, ""},
		"filled by hand":              {func(_ *Request, o *Observation) { o.Target.Record = Record{} }, ""},
		"logins beside the Secret":    {func(r *Request, _ *Observation) { r.Ref, r.Namespace = targetref.Ref{Name: "db"}, "apps" }, "by logins of namespace shop"},
		"logins of a third namespace": {func(r *Request, _ *Observation) { r.Namespace = "staging" }, "by logins of namespace shop"},
		"a Secret of local logins":    {func(_ *Request, o *Observation) { o.Target.Placement = Placement{} }, "by logins of its own namespace"},
		"a copy in another namespace": {func(r *Request, _ *Observation) { r.Ref.Namespace = "other" }, "may be a copy"},
		"a copy in another cluster":   {func(r *Request, _ *Observation) { r.Ref.NamespaceUID = "1" }, "may be a copy"},
		"a claim of other logins": {func(r *Request, o *Observation) {
			o.Target.Active, o.Target.Claim.Run, r.Namespace = Password{}, "run", "staging"
		}, "by logins of namespace shop"},
		"logins of another cluster":     {func(_ *Request, o *Observation) { o.Logins[1].UID, o.Logins[1].History = "other", nil }, "other logins of the same names"},
		"a second, empty Secret":        {func(_ *Request, o *Observation) { o.Target = Target{} }, "db.green has a password that was not issued for secret/db in namespace apps"},
		"the same, with --idle":         {func(r *Request, o *Observation) { o.Target, r.Idle = Target{}, "db.blue" }, ""},
		"a Secret that was left behind": {func(_ *Request, o *Observation) { remint(o) }, "two Secrets cannot share"},
		"declared for it":               {func(_ *Request, o *Observation) { declare(o, remote) }, ""},
		"declared for the same name":    {func(_ *Request, o *Observation) { declare(o, targetref.Ref{Name: "db"}) }, "assigns db.blue to secret/db,"},
		"a leak cannot be redirected": {func(r *Request, o *Observation) {
			declare(o, targetref.Ref{Name: "db", Namespace: "real"})
			r.Leaked = "db.green"
		}, "in namespace real"},
	} {
		t.Run(name, func(t *testing.T) {
			request, seen := switched()
			c.change(request, seen)
			step := Run{Request: request, ID: "run"}.Next(seen)
			if c.refusal != "" {
				require.Equal(t, Stop, step.Action)
				assert.Contains(t, step.Problem.Text, c.refusal)
				return
			}
			require.Equal(t, Mint, step.Action, step.Problem)
			assert.Equal(t, seen.Logins[0].Declared != remote, len(step.Plan.Warnings) > 0, step.Plan.Warnings)
		})
	}
}

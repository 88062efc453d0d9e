//go:build e2e || soak

package gitea_test

import (
	"fmt"

	"github.com/chant-bot/chant/forges/forgejo/giteatest"
)

// team makes a team with a permission per unit and one member, and returns the path of its members.
func (w *world) team(name, member string, units object) string {
	w.t.Helper()
	var made struct{ ID int }
	gitea.Get(w.t, member)
	w.Do(w.t, giteatest.Admin, "POST", "orgs/"+w.org+"/teams", object{"name": name, "units_map": units, "includes_all_repositories": true}, &made)
	members := fmt.Sprintf("teams/%d/members/", made.ID)
	w.Do(w.t, giteatest.Admin, "PUT", members+member, nil, nil)
	return members
}

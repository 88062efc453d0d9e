package forgetest

import (
	"maps"
	"net/http"
	"slices"
)

// SetTeamUnits gives a Forgejo or Gitea team "read" or "write" for each unit, such as "repo.code".
func (r *Repo) SetTeamUnits(t *Team, units map[string]string) {
	r.f.mu.Lock()
	defer r.f.mu.Unlock()
	t.units = maps.Clone(units)
	r.teamAccess[t] = units["repo.code"]
}

// teamLevel is a team's overall level, which is all that a user's reported permission counts.
func (d forgejo) teamLevel(r *Repo, t *Team) string {
	switch {
	case t.units == nil:
		return r.teamAccess[t]
	case !d.family.lowestUnit:
		return "none"
	case slices.Contains(slices.Collect(maps.Values(t.units)), "read"):
		return "read"
	}
	return "write"
}

func (d forgejo) reportedRole(r *Repo, u *User) string {
	return r.roleWith(u, func(t *Team) string { return d.teamLevel(r, t) })
}

// repoTeams has no pages, and answers any reader of the repository.
func (d forgejo) repoTeams(c *call) (int, any, *APIError) {
	if c.repo.owner.Type != typeOrg {
		return http.StatusMethodNotAllowed, object{"message": "repo is not owned by an organization"}, nil
	}
	list := []object{}
	for _, key := range sortedKeys(d.teams) {
		t := d.teams[key]
		if role, ok := c.repo.teamAccess[t]; ok {
			units := t.units
			if units == nil {
				units = map[string]string{"repo.code": role, "repo.issues": role, "repo.pulls": role}
			}
			list = append(list, object{"id": t.ID, "name": t.Slug, "permission": d.teamLevel(c.repo, t), "units_map": units})
		}
	}
	return http.StatusOK, list, nil
}

// assignees are the writers, and the members of teams that write any unit or read pull requests.
func (d forgejo) assignees(c *call) (int, any, *APIError) {
	list := []object{}
	for _, login := range sortedKeys(d.accounts) {
		u := d.accounts[login]
		role := c.repo.roleWith(u, func(t *Team) string {
			if t.units == nil || t.units["repo.pulls"] != "" || slices.Contains(slices.Collect(maps.Values(t.units)), "write") {
				return "write"
			}
			return ""
		})
		if u.Type != typeOrg && atLeast(role, "write") {
			list = append(list, d.renderUser(u))
		}
	}
	return http.StatusOK, list, nil
}

func (d forgejo) teamMembers(c *call) (int, any, *APIError) {
	t, err := d.visibleTeam(c)
	if err != nil {
		return 0, nil, err
	}
	return http.StatusOK, eachOf(c, d.activeMembers(t), d.renderUser), nil
}

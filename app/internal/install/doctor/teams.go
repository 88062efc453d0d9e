package doctor

import (
	"context"

	"github.com/chant-bot/chant/forges/forgejo"
)

// teams reports the Forgejo and Gitea teams whose members get the wrong permission.
func (r *repository) teams(ctx context.Context) (out []finding) {
	conn, ok := r.forge.(*forgejo.Conn)
	if !ok {
		return nil
	}
	problems, err := conn.TeamProblems(ctx, r.repo)
	for _, team := range problems.Hidden {
		out = append(out, warning("the team %s can write code, but chant cannot see its members, so that access does not let them approve or run commands", team).
			fixBy("add chant's account to the team %s of %s, and give its token the scope read:organization", team, r.repo.Owner))
	}
	for _, team := range problems.Overrated {
		out = append(out, failed("the team %s cannot write code, but the forge reports its members as writers, so they can approve", team).
			fixBy("in the settings of the team %s of %s, set one unit, such as Code or Releases, to Read and save", team, r.repo.Owner))
	}
	if err != nil {
		out = append(out, unchecked("%v", err))
	}
	return out
}

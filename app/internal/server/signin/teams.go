package signin

import (
	"context"
	"errors"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/forges"
)

// InTeam reports whether a user is in a team of a repository's forge. The answer is at most PermissionAge old.
func (p *Permissions) InTeam(ctx context.Context, user *User, repo engine.Repo, org, team string) (bool, error) {
	if user.Instance != repo.Instance {
		return false, nil
	}
	key := grant{repoKey: repo.Key(), who: engine.Actor{ID: user.Account, Login: user.Login}, team: org + "/" + team}
	now := p.Now()
	if cached, found := p.recall(key, now); found {
		return cached.member, nil
	}
	forge, err := p.Forge(ctx, repo)
	if err != nil {
		return false, err
	}
	member, err := forge.TeamMember(ctx, org, team, user.Login)
	if err != nil && !errors.Is(err, forges.ErrNotFound) {
		return false, err
	}
	p.remember(key, answer{member: member, at: now})
	return member, nil
}

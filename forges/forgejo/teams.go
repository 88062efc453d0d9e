package forgejo

import (
	"context"
	"errors"
	"slices"
	"strings"

	"code.gitea.io/sdk/gitea"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/forges"
)

// The permission that the server reports for a user ignores a team's access to each unit, such
// as code or issues. It counts the team's overall level: none on Gitea 1.25, and the lowest
// level that the team has for any unit on Forgejo.

const needsTeam = "membership of the team or ownership of the organisation, with the scope read:organization"

func writes(mode gitea.AccessMode) bool {
	return mode == gitea.AccessModeWrite || mode == gitea.AccessModeAdmin || mode == gitea.AccessModeOwner
}

func writesCode(t *gitea.Team) bool {
	return t.Permission == gitea.AccessModeAdmin || t.Permission == gitea.AccessModeOwner ||
		writes(gitea.AccessMode(t.UnitsMap[string(gitea.RepoUnitCode)]))
}

// repoTeams sorts the teams of a repository by their access to its code.
type repoTeams struct {
	unreported []*gitea.Team // teams that write code, though their members' permission does not show it
	others     []*gitea.Team // teams that do not write code
}

func (c *Conn) repoTeams(ctx context.Context, repo engine.Repo) (teams repoTeams, err error) {
	r := request{"listing the teams of " + repo.FullName(), needsRepository}
	all, err := get(ctx, c, repo, r, func(client *gitea.Client, owner, name string) ([]*gitea.Team, *gitea.Response, error) {
		return client.GetRepoTeams(owner, name)
	})
	if _, personal := errors.AsType[*forges.Rejected](err); personal { // 405: the owner is a user
		return teams, nil
	}
	for _, t := range all {
		if !writesCode(t) {
			teams.others = append(teams.others, t)
		} else if !writes(t.Permission) {
			teams.unreported = append(teams.unreported, t)
		}
	}
	return teams, err
}

// refused reports whether the server declined to answer. It gives 404 to accounts outside the organisation.
func refused(err error) bool {
	_, forbidden := errors.AsType[*forges.Forbidden](err)
	return forbidden || errors.Is(err, forges.ErrNotFound)
}

// writesThroughTeam reports whether a user whose reported permission is below write is known
// to be in a team that writes code.
func (c *Conn) writesThroughTeam(ctx context.Context, repo engine.Repo, login string) (bool, error) {
	teams, err := c.repoTeams(ctx, repo)
	if err != nil || len(teams.unreported) == 0 {
		return false, err
	}
	if len(teams.others) == 0 {
		// Assignees are writers and members of the repository's teams, and here every team
		// writes. Unlike a team's members, they are visible from outside the organisation.
		r := request{"listing the assignees of " + repo.FullName(), needsRepository}
		users, err := get(ctx, c, repo, r, func(client *gitea.Client, owner, name string) ([]*gitea.User, *gitea.Response, error) {
			return client.GetAssignees(owner, name)
		})
		return slices.ContainsFunc(users, func(u *gitea.User) bool { return strings.EqualFold(u.UserName, login) }), err
	}
	for _, t := range teams.unreported {
		_, err := call(ctx, c, request{"reading whether " + login + " is in " + t.Name, needsTeam}, func(client *gitea.Client) (*gitea.User, *gitea.Response, error) {
			return client.GetTeamMember(t.ID, login)
		})
		if !refused(err) {
			return err == nil, err
		}
	}
	return false, nil
}

// TeamProblems names the teams for whose members Permission is wrong.
type TeamProblems struct {
	// Hidden teams write code, but chant cannot see their members.
	Hidden []string
	// Overrated teams do not write code, but the server reports their members as writers.
	Overrated []string
}

// TeamProblems checks the teams of a repository.
func (c *Conn) TeamProblems(ctx context.Context, repo engine.Repo) (p TeamProblems, err error) {
	teams, err := c.repoTeams(ctx, repo)
	if err != nil || len(teams.others) == 0 {
		return p, err
	}
	for _, t := range teams.others {
		if writes(t.Permission) {
			p.Overrated = append(p.Overrated, t.Name)
		}
	}
	for _, t := range teams.unreported {
		_, err := call(ctx, c, request{"listing the members of " + t.Name, needsTeam}, func(client *gitea.Client) ([]*gitea.User, *gitea.Response, error) {
			return client.ListTeamMembers(t.ID, gitea.ListTeamMembersOptions{})
		})
		if refused(err) {
			p.Hidden = append(p.Hidden, t.Name)
		} else if err != nil {
			return p, err
		}
	}
	return p, nil
}

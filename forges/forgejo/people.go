package forgejo

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"code.gitea.io/sdk/gitea"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/forges"
	"github.com/chant-bot/chant/forges/internal/people"
)

// Self is the account of the token.
func (c *Conn) Self(ctx context.Context) (engine.Actor, error) {
	c.mu.Lock()
	known := c.self
	c.mu.Unlock()
	if known.ID != 0 {
		return known, nil
	}
	const what = "reading the bot's account"
	user, err := call(ctx, c, request{what, "scope read:user"}, func(client *gitea.Client) (*gitea.User, *gitea.Response, error) {
		return client.GetMyUserInfo()
	})
	if err != nil {
		return engine.Actor{}, err
	}
	if user.ID <= 0 {
		return engine.Actor{}, errors.New(what + ": the response has no account")
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.self = actor(user)
	return c.self, nil
}

// Permission is the highest grant of an account, teams and ownership counted.
// What is none of the levels known is read as no access.
func (c *Conn) Permission(ctx context.Context, repo engine.Repo, login string) (forges.Permission, error) {
	_, permission, err := c.Access(ctx, repo, engine.Actor{Login: login})
	return permission, err
}

// Access implements forges.Accounts.
func (c *Conn) Access(ctx context.Context, repo engine.Repo, who engine.Actor) (engine.Actor, forges.Permission, error) {
	byLogin := func(login string) (engine.Actor, forges.Permission, error) { return c.collaborator(ctx, repo, login) }
	return people.Access(who, byLogin, func(id int64) (string, error) {
		r := request{fmt.Sprintf("reading account %d", id), "scope read:user"}
		found, err := call(ctx, c, r, func(client *gitea.Client) ([]*gitea.User, *gitea.Response, error) {
			return client.SearchUsers(gitea.SearchUsersOption{UID: id})
		})
		if err != nil {
			return "", err
		}
		if len(found) != 1 || found[0].ID != id {
			return "", fmt.Errorf("%s: %w", r.what, forges.ErrNotFound)
		}
		return found[0].UserName, nil
	})
}

func (c *Conn) collaborator(ctx context.Context, repo engine.Repo, login string) (engine.Actor, forges.Permission, error) {
	who := engine.Actor{Login: login}
	if err := checkName("login", login); err != nil {
		return who, forges.NoAccess, err
	}
	r := request{
		fmt.Sprintf("reading the permission of %s in %s", login, repo.FullName()),
		"administrator of the repository, with the scope read:repository",
	}
	level, err := get(ctx, c, repo, r, func(client *gitea.Client, owner, name string) (*gitea.CollaboratorPermissionResult, *gitea.Response, error) {
		return client.CollaboratorPermission(owner, name, login)
	})
	if err != nil {
		return who, forges.NoAccess, err
	}
	who.ID = actor(level.User).ID
	if isDisabled(level.User) {
		return who, forges.NoAccess, nil
	}
	if !writes(level.Permission) {
		if member, err := c.writesThroughTeam(ctx, repo, login); member {
			return who, forges.Write, nil
		} else if err != nil && !refused(err) {
			return who, forges.NoAccess, err
		}
	}
	switch level.Permission {
	case gitea.AccessModeOwner, gitea.AccessModeAdmin:
		return who, forges.Admin, nil
	case gitea.AccessModeWrite:
		return who, forges.Write, nil
	case gitea.AccessModeRead:
		return who, forges.Read, nil
	case gitea.AccessModeNone:
	}
	return who, forges.NoAccess, nil
}

// isDisabled reports whether an account is inactive or may not sign in. Only administrators get those fields, and without
// them every account would look inactive, so it is false if LastLogin is missing too.
func isDisabled(u *gitea.User) bool {
	return u != nil && !u.LastLogin.IsZero() && (u.ProhibitLogin || !u.IsActive)
}

// TeamMember reports whether a user is in a team. The server answers only the team's members and the organisation's
// owners. Its refusal is returned as an error.
func (c *Conn) TeamMember(ctx context.Context, org, team, login string) (bool, error) {
	if err := errors.Join(checkName("organisation", org), checkName("team", team), checkName("login", login)); err != nil {
		return false, err
	}
	r := request{
		fmt.Sprintf("reading whether %s is in @%s/%s", login, org, team),
		needsTeam,
	}
	id, err := c.teamID(ctx, r, org, team)
	if err == nil {
		_, err = call(ctx, c, r, func(client *gitea.Client) (*gitea.User, *gitea.Response, error) {
			return client.GetTeamMember(id, login)
		})
	}
	return people.Exists(err)
}

// HasTeam implements forges.Accounts.
func (c *Conn) HasTeam(ctx context.Context, org, team string) (bool, error) {
	if err := checkName("organisation", org); err != nil {
		return false, err
	}
	_, err := c.teamID(ctx, request{fmt.Sprintf("finding the team @%s/%s", org, team), needsTeam}, org, team)
	return people.Exists(err)
}

func (c *Conn) teamID(ctx context.Context, r request, org, team string) (int64, error) {
	teams, err := list(ctx, c, r, func(client *gitea.Client, at gitea.ListOptions) ([]*gitea.Team, *gitea.Response, error) {
		return client.ListOrgTeams(org, gitea.ListTeamsOptions{ListOptions: at})
	})
	if err != nil {
		return 0, err
	}
	at := slices.IndexFunc(teams, func(t *gitea.Team) bool { return strings.EqualFold(t.Name, team) })
	if at < 0 {
		return 0, fmt.Errorf("%s: %w", r.what, forges.ErrNotFound)
	}
	return teams[at].ID, nil
}

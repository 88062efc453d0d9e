package github

import (
	"context"
	"errors"
	"fmt"
	"net/url"

	gogithub "github.com/google/go-github/v62/github"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/forges"
	"github.com/chant-bot/chant/forges/internal/people"
)

// Self is the account this connection writes as.
func (c *Conn) Self(ctx context.Context) (engine.Actor, error) {
	c.mu.Lock()
	known := c.self
	c.mu.Unlock()
	if known.ID != 0 {
		return known, nil
	}
	path, err := c.selfPath(ctx)
	if err != nil {
		return engine.Actor{}, err
	}
	var user gogithub.User
	if err := c.get(ctx, "reading the bot's account", "", path, &user); err != nil {
		return engine.Actor{}, err
	}
	if user.GetID() <= 0 {
		return engine.Actor{}, errors.New("reading the bot's account: the response has no account")
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.self = actor(&user)
	return c.self, nil
}

func (c *Conn) selfPath(ctx context.Context) (string, error) {
	login := c.all.config.Login
	if c.all.app != nil {
		var app gogithub.App
		if err := c.all.app.get(ctx, "reading the app", "", "app", &app); err != nil {
			return "", err
		}
		login = app.GetSlug() + "[bot]"
	}
	if login == "" {
		return "user", nil
	}
	if !loginPattern.MatchString(login) {
		return "", fmt.Errorf("github: %q is not a login", login)
	}
	return "users/" + url.PathEscape(login), nil
}

// Permission is the highest grant of an account. GitHub gives maintain as
// write and triage as read; what it does not know as one of the four is read
// as no access.
func (c *Conn) Permission(ctx context.Context, repo engine.Repo, login string) (forges.Permission, error) {
	_, permission, err := c.Access(ctx, repo, engine.Actor{Login: login})
	return permission, err
}

// Access implements forges.Accounts.
func (c *Conn) Access(ctx context.Context, repo engine.Repo, who engine.Actor) (engine.Actor, forges.Permission, error) {
	byLogin := func(login string) (engine.Actor, forges.Permission, error) { return c.collaborator(ctx, repo, login) }
	return people.Access(who, byLogin, func(id int64) (string, error) {
		var user gogithub.User
		err := c.get(ctx, fmt.Sprintf("reading account %d", id), "", fmt.Sprintf("user/%d", id), &user)
		return user.GetLogin(), err
	})
}

func (c *Conn) collaborator(ctx context.Context, repo engine.Repo, login string) (engine.Actor, forges.Permission, error) {
	who := engine.Actor{Login: login}
	if !loginPattern.MatchString(login) {
		return who, forges.NoAccess, fmt.Errorf("github: %q is not a login: %w", login, forges.ErrNotFound)
	}
	path, err := c.route(ctx, repo, "/collaborators/%s/permission", url.PathEscape(login))
	if err != nil {
		return who, forges.NoAccess, err
	}
	var level struct {
		Permission string        `json:"permission"`
		User       gogithub.User `json:"user"`
	}
	what := fmt.Sprintf("reading the permission of %s in %s", login, repo.FullName())
	if err := c.get(ctx, what, "metadata:read", path, &level); err != nil {
		return who, forges.NoAccess, err
	}
	who.ID = level.User.GetID()
	switch level.Permission {
	case "admin":
		return who, forges.Admin, nil
	case "write", "maintain":
		return who, forges.Write, nil
	case "read", "triage":
		return who, forges.Read, nil
	}
	return who, forges.NoAccess, nil
}

// TeamMember reports whether a user is an active member of a team. It is false for a pending invitation, and for a team
// that chant cannot see.
func (c *Conn) TeamMember(ctx context.Context, org, team, login string) (bool, error) {
	if !ownerPattern.MatchString(org) || !teamPattern.MatchString(team) || !loginPattern.MatchString(login) {
		return false, fmt.Errorf("github: %q is not a member of a team @%s/%s", login, org, team)
	}
	var membership gogithub.Membership
	path := fmt.Sprintf("orgs/%s/teams/%s/memberships/%s", org, url.PathEscape(team), url.PathEscape(login))
	err := c.get(ctx, fmt.Sprintf("reading whether %s is in @%s/%s", login, org, team), "members:read", path, &membership)
	if errors.Is(err, forges.ErrNotFound) {
		return false, nil
	}
	return err == nil && membership.GetState() == "active", err
}

// HasTeam implements forges.Accounts.
func (c *Conn) HasTeam(ctx context.Context, org, team string) (bool, error) {
	if !ownerPattern.MatchString(org) || !teamPattern.MatchString(team) {
		return false, nil
	}
	path := fmt.Sprintf("orgs/%s/teams/%s/members?per_page=1", org, url.PathEscape(team))
	return people.Exists(c.get(ctx, fmt.Sprintf("finding the team @%s/%s", org, team), "members:read", path, nil))
}

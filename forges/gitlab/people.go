package gitlab

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"time"

	gogitlab "gitlab.com/gitlab-org/api/client-go/v3"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/forges"
	"github.com/chant-bot/chant/forges/internal/people"
)

// actor converts an account; nil becomes the zero Actor. GitLab's lists do not mark bots, so use isBot for that.
func actor(u *gogitlab.BasicUser) engine.Actor {
	if u == nil {
		return engine.Actor{}
	}
	return engine.Actor{ID: u.ID, Login: u.Username}
}

// Self is the account the token writes as: a bot of its own for the token of a
// project or group.
func (c *Conn) Self(ctx context.Context) (engine.Actor, error) {
	c.mu.Lock()
	known := c.self
	c.mu.Unlock()
	if known.ID != 0 {
		return known, nil
	}
	const what = "reading the bot's account"
	user, err := answered[*gogitlab.User](what, needsRead)(c.client.Users.CurrentUser(with(ctx)))
	if err != nil {
		return engine.Actor{}, err
	}
	if user.ID <= 0 {
		return engine.Actor{}, errors.New(what + ": the response has no account")
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.self = engine.Actor{ID: user.ID, Login: user.Username, Bot: user.Bot}
	return c.self, nil
}

// isBot asks what an account is, once. One that GitLab does not show counts as a
// bot, for a bot may do less.
func (c *Conn) isBot(ctx context.Context, id int64) (bool, error) {
	c.mu.Lock()
	bot, known := c.bots[id]
	c.mu.Unlock()
	if known {
		return bot, nil
	}
	user, err := c.userByID(ctx, id)
	switch {
	case errors.Is(err, forges.ErrNotFound):
		return true, nil
	case err != nil:
		return false, err
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.bots[id] = user.Bot
	return user.Bot, nil
}

// user finds an account by its name.
func (c *Conn) user(ctx context.Context, login string) (*gogitlab.User, error) {
	if err := checkLogin(login); err != nil {
		return nil, err
	}
	what := "finding the account " + login
	found, err := answered[[]*gogitlab.User](what, needsRead)(
		c.client.Users.ListUsers(&gogitlab.ListUsersOptions{Username: &login}, with(ctx)))
	if err != nil {
		return nil, err
	}
	for _, u := range found {
		if strings.EqualFold(u.Username, login) {
			return u, nil
		}
	}
	return nil, fmt.Errorf("%s: %w", what, forges.ErrNotFound)
}

// seenFor is how long an account's ID is cached by its login. It about covers one decision, which reads who approved and
// then their permissions.
const seenFor = 5 * time.Second

type seen struct {
	id int64
	at time.Time
}

// saw caches the ID of an account in a response, by its login.
func (c *Conn) saw(u *gogitlab.BasicUser) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.seen[strings.ToLower(u.Username)] = seen{u.ID, c.config.Now()}
}

func (c *Conn) sawJustNow(login string) (id int64, ok bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	known, ok := c.seen[strings.ToLower(login)]
	return known.id, ok && c.config.Now().Sub(known.at) < seenFor
}

// member is a membership, decoded by hand: client-go drops membership_state.
type member struct {
	Username        string            `json:"username"`
	AccessLevel     int               `json:"access_level"`
	State           string            `json:"state"`            // of the account
	MembershipState string            `json:"membership_state"` // newer versions
	ExpiresAt       *gogitlab.ISOTime `json:"expires_at"`
}

const active = "active"

// level returns the access level of a membership at a time. It is 0 from the start of the membership's expiry date.
func (m member) level(now time.Time) int {
	switch {
	case m.State != active, m.MembershipState != "" && m.MembershipState != active:
		return 0
	case m.ExpiresAt != nil && !now.Before(time.Time(*m.ExpiresAt)):
		return 0
	}
	return m.AccessLevel
}

// member reads a membership at a path below a project or group; the zero member
// when there is none.
func (c *Conn) member(ctx context.Context, what, path string) (member, error) {
	var m member
	req, err := c.client.NewRequest(http.MethodGet, path, nil, []gogitlab.RequestOptionFunc{with(ctx)})
	if err != nil {
		return m, fmt.Errorf("%s: %w", what, err)
	}
	_, err = c.client.Do(req, &m)
	if errors.Is(err, gogitlab.ErrNotFound) {
		return member{}, nil
	}
	if err != nil {
		return member{}, typed(what, needsRead, err)
	}
	return m, nil
}

// Permission is the highest grant of an account, through groups too. Whoever
// sees a public project without being a member of it may read.
func (c *Conn) Permission(ctx context.Context, repo engine.Repo, login string) (forges.Permission, error) {
	_, permission, err := c.Access(ctx, repo, engine.Actor{Login: login})
	return permission, err
}

// Access implements forges.Accounts.
func (c *Conn) Access(ctx context.Context, repo engine.Repo, who engine.Actor) (engine.Actor, forges.Permission, error) {
	known := who
	if id, ok := c.sawJustNow(who.Login); ok && who.ID <= 0 {
		known.ID = id
	}
	if known.ID > 0 {
		// If this finds no membership, the full lookup below still runs.
		now, granted, _, err := c.granted(ctx, repo, known)
		if err != nil || granted != forges.NoAccess {
			return now, granted, err
		}
	}
	user, err := c.account(ctx, who)
	if err != nil {
		return who, forges.NoAccess, err
	}
	now, granted, pid, err := c.granted(ctx, repo, engine.Actor{ID: user.ID, Login: user.Username})
	if err != nil || granted != forges.NoAccess || user.State != active {
		return now, granted, err
	}
	found, err := c.readProject(ctx, engine.Repo{Instance: repo.Instance, ID: pid})
	if err == nil && found.Visibility == gogitlab.PublicVisibility {
		return now, forges.Read, nil
	}
	return now, forges.NoAccess, err
}

func (c *Conn) account(ctx context.Context, who engine.Actor) (*gogitlab.User, error) {
	if who.ID > 0 {
		return c.userByID(ctx, who.ID)
	}
	return c.user(ctx, who.Login)
}

// granted is what memberships grant an account in a project. It also returns a member's present login.
func (c *Conn) granted(ctx context.Context, repo engine.Repo, who engine.Actor) (_ engine.Actor, _ forges.Permission, pid int64, _ error) {
	pid, err := c.project(ctx, repo)
	if err != nil {
		return who, forges.NoAccess, 0, err
	}
	what := fmt.Sprintf("reading the permission of %s in %s", who.Login, repo.FullName())
	m, err := c.member(ctx, what, fmt.Sprintf("projects/%d/members/all/%d", pid, who.ID))
	who.Login = cmp.Or(m.Username, who.Login)
	return who, permission(m.level(c.config.Now())), pid, err
}

// permission converts an access level. It compares numbers, so that unknown roles work too. A Maintainer counts as an
// administrator, and Minimal Access (5) as no access.
func permission(level int) forges.Permission {
	switch {
	case level >= int(gogitlab.MaintainerPermissions):
		return forges.Admin
	case level >= int(gogitlab.DeveloperPermissions):
		return forges.Write
	case level >= int(gogitlab.GuestPermissions):
		return forges.Read
	}
	return forges.NoAccess
}

// TeamMember reports whether a user is a direct member of the group org/team. Membership that is inherited from a parent
// group does not count. It is false for a group that chant cannot see.
func (c *Conn) TeamMember(ctx context.Context, org, team, login string) (bool, error) {
	group := org + "/" + team
	if err := errors.Join(checkPath(group), checkLogin(login)); err != nil {
		return false, err
	}
	user, err := c.user(ctx, login)
	if errors.Is(err, forges.ErrNotFound) {
		return false, nil
	}
	if err != nil {
		return false, err
	}
	m, err := c.member(ctx, fmt.Sprintf("reading whether %s is in @%s", login, group),
		fmt.Sprintf("groups/%s/members/%d", gogitlab.PathEscape(group), user.ID))
	return permission(m.level(c.config.Now())) != forges.NoAccess, err
}

// HasTeam implements forges.Accounts.
func (c *Conn) HasTeam(ctx context.Context, org, team string) (bool, error) {
	group := org + "/" + team
	if err := checkPath(group); err != nil {
		return false, err
	}
	first := &gogitlab.ListGroupMembersOptions{ListOptions: gogitlab.ListOptions{PerPage: 1}}
	_, err := answered[[]*gogitlab.GroupMember]("finding the group @"+group, needsRead)(c.client.Groups.ListGroupMembers(group, first, with(ctx)))
	return people.Exists(err)
}

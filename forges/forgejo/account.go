package forgejo

import (
	"context"
	"crypto/rand"
	"fmt"
	"net/http"

	"code.gitea.io/sdk/gitea"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/forges/transport"
)

// CreateAccount creates an ordinary account for chant and returns its token. The password is discarded.
func (c *Conn) CreateAccount(ctx context.Context, login string) (string, error) {
	password := rand.Text() + "aA1!" // meets every PASSWORD_COMPLEXITY
	_, err := call(ctx, c, request{"creating the account " + login, "a site administrator, with the scope write:admin"}, func(client *gitea.Client) (*gitea.User, *gitea.Response, error) {
		return client.AdminCreateUser(gitea.CreateUserOption{Username: login, Email: login + "@chant.invalid", Password: password, MustChangePassword: new(false)})
	})
	if err != nil {
		return "", err
	}
	token, err := call(ctx, c, request{"creating its token", "basic authentication"}, func(client *gitea.Client) (*gitea.AccessToken, *gitea.Response, error) {
		// Only a password can create a token, and the connection's client would send its own token instead.
		client.SetHTTPClient(&http.Client{Transport: transport.Bound(c.config.Transport, maxBody), CheckRedirect: transport.CheckRedirect, Timeout: c.config.Timeout})
		client.SetBasicAuth(login, password)
		return client.CreateAccessToken(gitea.CreateAccessTokenOption{
			Name: "chant", Scopes: []gitea.AccessTokenScope{"write:repository", "write:issue", "write:user", "read:organization"},
		})
	})
	if err != nil { // no %w: callers would take a refusal here for one to create the account
		return "", fmt.Errorf("the account %s now exists, but you must set its password and generate its token yourself: %s", login, err.Error())
	}
	return token.Token, nil
}

// AddAdministrator makes an account an administrator of a repository.
func (c *Conn) AddAdministrator(ctx context.Context, repo engine.Repo, login string) error {
	_, err := call(ctx, c, request{"adding " + login + " to " + repo.FullName(), needsAdmin}, func(client *gitea.Client) (struct{}, *gitea.Response, error) {
		resp, err := client.AddCollaborator(repo.Owner, repo.Name, login, gitea.AddCollaboratorOption{Permission: new(gitea.AccessModeAdmin)})
		if err == nil {
			resp.StatusCode = http.StatusOK // the helper call would report 204 as not found
		}
		return struct{}{}, resp, err
	})
	return err
}

// AddAdministratorTeam makes an account an administrator of an organisation's present and future repositories,
// through a new team of the same name. The error is forges.ErrNotFound if the owner is a user.
func (c *Conn) AddAdministratorTeam(ctx context.Context, org, login string) error {
	r := request{"creating the team " + login + " in " + org, "an owner of the organisation, with the scope write:organization"}
	team, err := call(ctx, c, r, func(client *gitea.Client) (*gitea.Team, *gitea.Response, error) {
		return client.CreateTeam(org, gitea.CreateTeamOption{
			Name: login, Permission: gitea.AccessModeAdmin, IncludesAllRepositories: true,
			Units: []gitea.RepoUnitType{gitea.RepoUnitCode, gitea.RepoUnitIssues, gitea.RepoUnitPulls},
		})
	})
	if err != nil {
		return err
	}
	_, err = call(ctx, c, r, func(client *gitea.Client) (struct{}, *gitea.Response, error) {
		resp, err := client.AddTeamMember(team.ID, login)
		if err == nil {
			resp.StatusCode = http.StatusOK // the helper call would report 204 as not found
		}
		return struct{}{}, resp, err
	})
	return err
}

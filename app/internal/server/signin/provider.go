package signin

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
	"time"

	"golang.org/x/oauth2"

	"github.com/chant-bot/chant/app/config"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/forges/github"
)

// CallbackPath is where a forge sends the user back to.
const CallbackPath = "/auth/callback"

// Provider is a forge that users sign in with.
type Provider struct {
	Instance engine.Instance

	oauth   oauth2.Config
	userURL string
}

// NewProvider returns the OAuth sign-in of a forge. It asks only for the scope that reveals the user's login.
func NewProvider(f config.Connection, externalURL string) Provider {
	web := strings.TrimRight(f.WebURL, "/")
	oauth := oauth2.Config{
		ClientID: f.ClientID, ClientSecret: string(f.ClientSecret.Value()), RedirectURL: externalURL + CallbackPath,
		Endpoint: oauth2.Endpoint{AuthURL: web + "/login/oauth/authorize", TokenURL: web + "/login/oauth/access_token", AuthStyle: oauth2.AuthStyleInParams},
	}
	switch f.Instance.Kind {
	case engine.GitHub:
	case engine.GitLab:
		oauth.Scopes = []string{"read_user"}
		oauth.Endpoint.AuthURL, oauth.Endpoint.TokenURL = web+"/oauth/authorize", web+"/oauth/token"
	case engine.Forgejo:
		oauth.Scopes = []string{"read:user"}
	}
	return Provider{Instance: f.Instance, oauth: oauth, userURL: apiURL(f) + "/user"}
}

// apiURL is the address of a forge's REST API, without a trailing slash.
func apiURL(f config.Connection) string {
	web := strings.TrimRight(f.WebURL, "/")
	var usual string
	switch f.Instance.Kind {
	case engine.GitHub:
		usual = github.APIURL(web)
	case engine.GitLab:
		usual = web + "/api/v4"
	case engine.Forgejo:
		usual = web + "/api/v1"
	}
	return strings.TrimRight(cmp.Or(f.APIURL, usual), "/")
}

// requestTimeout limits the requests for one token and its account.
const requestTimeout = 30 * time.Second

// errRefused means that the forge no longer accepts a user's token.
var errRefused = errors.New("the forge refused the user's token")

// identify exchanges a code for the user's account and token.
func (p Provider) identify(ctx context.Context, code, verifier string) (engine.Actor, *oauth2.Token, error) {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	token, err := p.oauth.Exchange(ctx, code, oauth2.VerifierOption(verifier))
	if refused, ok := errors.AsType[*oauth2.RetrieveError](err); ok {
		// The error's own text may quote the whole response.
		return engine.Actor{}, nil, fmt.Errorf("%s refused the code: %s", p.Instance.Host, cmp.Or(refused.ErrorCode, refused.Response.Status))
	}
	if err != nil {
		return engine.Actor{}, nil, err
	}
	who, _, err := p.account(ctx, token)
	return who, token, err
}

// confirm asks the forge whether a token's account can still sign in. It returns the token, refreshed if that was due.
func (p Provider) confirm(ctx context.Context, token *oauth2.Token) (*oauth2.Token, error) {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	token, err := p.oauth.TokenSource(ctx, token).Token()
	if refused, ok := errors.AsType[*oauth2.RetrieveError](err); ok {
		if refused.Response.StatusCode < http.StatusInternalServerError {
			return nil, errRefused
		}
		return nil, fmt.Errorf("%s answered %s to the refresh of a token", p.Instance.Host, refused.Response.Status)
	}
	if err != nil {
		return nil, err
	}
	_, status, err := p.account(ctx, token)
	if status == http.StatusUnauthorized || status == http.StatusForbidden {
		return nil, errRefused
	}
	return token, err
}

func (p Provider) account(ctx context.Context, token *oauth2.Token) (who engine.Actor, status int, _ error) {
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, p.userURL, http.NoBody)
	if err != nil {
		return who, 0, err
	}
	token.SetAuthHeader(req)
	resp, err := http.DefaultClient.Do(req)
	if err != nil {
		return who, 0, err
	}
	defer func() { _ = resp.Body.Close() }()
	var user struct {
		ID       int64  `json:"id"`
		Login    string `json:"login"`
		Username string `json:"username"` // GitLab
	}
	err = json.NewDecoder(io.LimitReader(resp.Body, 1<<20)).Decode(&user)
	if resp.StatusCode != http.StatusOK || err != nil || user.Login+user.Username == "" {
		return who, resp.StatusCode, fmt.Errorf("%s answered %s without an account", p.userURL, resp.Status)
	}
	return engine.Actor{ID: user.ID, Login: cmp.Or(user.Login, user.Username)}, resp.StatusCode, nil
}

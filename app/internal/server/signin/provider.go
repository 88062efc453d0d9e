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

// NewProvider asks only for the scope that reveals the user's login.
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

// identify exchanges a code for the user's login. The access token is not stored.
func (p Provider) identify(ctx context.Context, code, verifier string) (string, error) {
	ctx, cancel := context.WithTimeout(ctx, 30*time.Second)
	defer cancel()
	token, err := p.oauth.Exchange(ctx, code, oauth2.VerifierOption(verifier))
	if refused, ok := errors.AsType[*oauth2.RetrieveError](err); ok {
		// The error's own text may quote the whole response.
		return "", fmt.Errorf("%s refused the code: %s", p.Instance.Host, cmp.Or(refused.ErrorCode, refused.Response.Status))
	}
	if err != nil {
		return "", err
	}
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, p.userURL, http.NoBody)
	if err != nil {
		return "", err
	}
	token.SetAuthHeader(req)
	resp, err := http.DefaultClient.Do(req)
	if err != nil {
		return "", err
	}
	defer func() { _ = resp.Body.Close() }()
	var user struct {
		Login    string `json:"login"`
		Username string `json:"username"` // GitLab
	}
	err = json.NewDecoder(io.LimitReader(resp.Body, 1<<20)).Decode(&user)
	if resp.StatusCode != http.StatusOK || err != nil || user.Login+user.Username == "" {
		return "", fmt.Errorf("%s answered %s without an account", p.userURL, resp.Status)
	}
	return cmp.Or(user.Login, user.Username), nil
}

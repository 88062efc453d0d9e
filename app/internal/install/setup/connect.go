package setup

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"unicode"

	"github.com/chant-bot/chant/app/config"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/forges"
	"github.com/chant-bot/chant/forges/forgejo"
	"github.com/chant-bot/chant/forges/github"
	"github.com/chant-bot/chant/forges/gitlab"
)

type connectView struct {
	Kind                                                          engine.ForgeKind
	WebURL, Organisation, Visibility, ClientID, Callback, Account string
}

// forgejoScopes goes with every refusal, because the forge reveals missing scopes one request at a time.
const forgejoScopes = "chant needs a token with all of the scopes write:repository, write:issue, write:user and read:organization. " +
	"An administrator's token needs write:admin, and an account to create on the first page"

var forgeNames = map[engine.ForgeKind]string{engine.GitHub: "GitHub", engine.GitLab: "GitLab", engine.Forgejo: "Forgejo or Gitea"}

func (p *Pages) connectForm(r *http.Request, v *session) (view, error) {
	kind := v.Pending.Kind
	if kind == "" {
		return view{redirect: "/setup"}, nil
	}
	address := map[engine.ForgeKind]string{engine.GitHub: "https://github.com", engine.GitLab: "https://gitlab.com"}[kind]
	if v.Draft.Forge.Kind == kind {
		address = v.Draft.Forge.WebURL
	}
	return view{template: "connect", Title: "Connect " + forgeNames[kind], Connect: connectView{
		Kind: kind, WebURL: cmp.Or(r.PostFormValue("webUrl"), address), Callback: v.Draft.callback(),
		Organisation: field(r, "organisation"), Visibility: field(r, "visibility"), ClientID: field(r, "clientId"), Account: accountField(r, v),
	}}, nil
}

func field(r *http.Request, name string) string { return strings.TrimSpace(r.PostFormValue(name)) }

func (p *Pages) connect(r *http.Request, v *session) (view, error) {
	page, err := p.connectForm(r, v)
	if err != nil || page.redirect != "" {
		return page, err
	}
	f := Forge{Kind: v.Pending.Kind}
	f.WebURL, err = baseURL("URL", r.PostFormValue("webUrl"))
	if err == nil {
		err = errors.Join(checkReachable(f.WebURL, v.Draft.ExternalURL), p.Ready())
	}
	next := view{redirect: "/setup/repositories"}
	switch {
	case err != nil:
	case f.Kind == engine.GitHub:
		next, err = manifestPage(r, v, f)
	default:
		err = takeToken(r, v, f)
	}
	if err != nil {
		return page.refuse(err), nil
	}
	return next, nil
}

func takeToken(r *http.Request, v *session, f Forge) error {
	f.Token, f.ClientID, f.ClientSecret, f.Callback = field(r, "token"), field(r, "clientId"), field(r, "clientSecret"), v.Draft.callback()
	switch {
	case f.Token == "" || strings.ContainsFunc(f.Token, func(c rune) bool { return c <= ' ' || c > unicode.MaxASCII }):
		return errors.New("paste the access token, without spaces or other text")
	case (f.ClientID == "") != (f.ClientSecret == ""):
		return errors.New("enter both the client ID and the client secret, or neither")
	}
	conn, err := dial(f)
	if err != nil {
		return err
	}
	if _, err := conn.Installed(r.Context()); err != nil {
		switch refusal, denied := errors.AsType[*forges.Forbidden](err); {
		case denied && refusal.Advice != "":
			return err
		case denied && f.Kind == engine.Forgejo:
			return fmt.Errorf("the token may not list repositories (%s); %s", refusal.Reason, forgejoScopes)
		}
		return fmt.Errorf("%w; check the token, and that the URL is the forge's home page", err)
	}
	if admin, ok := conn.(*forgejo.Conn); ok && field(r, "account") != "" {
		if err := f.createAccount(withoutCancel(r), admin, field(r, "account"), v.Draft.Forge); err != nil {
			return err
		}
	}
	f.WebhookSecret = rand.Text()
	// A new token for the same forge leaves its webhooks and sign-in working.
	if old := v.Draft.Forge; old.Kind == f.Kind && old.WebURL == f.WebURL {
		f.WebhookSecret = old.WebhookSecret
		if f.ClientID == "" {
			f.ClientID, f.ClientSecret, f.Callback = old.ClientID, old.ClientSecret, old.Callback
		}
	}
	v.Draft.connectTo(f)
	return nil
}

// connection is a forge under the credentials that are being set up.
type connection interface {
	Installed(ctx context.Context) ([]engine.Repo, error)
	For(ctx context.Context, repo engine.Repo) (forges.Forge, error)
}

// oneToken serves every repository with the same connection.
type oneToken struct{ forges.Forge }

func (o oneToken) For(context.Context, engine.Repo) (forges.Forge, error) { return o.Forge, nil }

func (f *Forge) instance() engine.Instance {
	u, err := url.Parse(f.WebURL)
	if err != nil {
		return engine.Instance{}
	}
	return engine.Instance{Kind: f.Kind, Host: u.Host}
}

// served lists the named repositories that are on this forge.
func (f *Forge) served(c *config.Config) (repos []engine.Repo) {
	for _, name := range c.NamedRepositories() {
		if repo, err := c.Named(name); err == nil && repo.Instance == f.instance() {
			repos = append(repos, repo)
		}
	}
	return repos
}

func dial(f Forge) (connection, error) {
	switch f.Kind {
	case engine.GitHub:
		return github.New(github.Config{Instance: f.instance(), APIURL: f.APIURL, AppID: f.AppID, PrivateKey: []byte(f.PrivateKey)})
	case engine.GitLab:
		conn, err := gitlab.New(gitlab.Config{Instance: f.instance(), APIURL: f.WebURL + "/api/v4/", Token: f.Token})
		return oneToken{conn}, err
	}
	return forgejo.New(forgejo.Config{Instance: f.instance(), APIURL: f.WebURL + "/api/v1/", Token: f.Token})
}

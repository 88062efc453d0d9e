package setup

import (
	"cmp"
	"crypto/rand"
	"encoding/json"
	"errors"
	"net/http"
	"regexp"
	"strings"

	"github.com/chant-bot/chant/app/internal/server/subpath"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/forges/github"
)

type manifestView struct {
	Action, JSON, WebhookURL string
	Organisation             string
	Public                   bool
	Permissions              []github.AppPermission
}

// manifest is GitHub's description of an app to create.
type manifest struct {
	Name string `json:"name"`
	URL  string `json:"url"`
	Hook struct {
		URL    string `json:"url"`
		Active bool   `json:"active"`
	} `json:"hook_attributes"`
	RedirectURL  string            `json:"redirect_url"`
	CallbackURLs []string          `json:"callback_urls"`
	SetupURL     string            `json:"setup_url"`
	Public       bool              `json:"public"`
	Events       []string          `json:"default_events"`
	Permissions  map[string]string `json:"default_permissions"`
}

const maxAppName = 34

var organisationName = regexp.MustCompile(`^[A-Za-z0-9][A-Za-z0-9_-]*$`)

func manifestPage(r *http.Request, v *session, f Forge) (view, error) {
	switch host := f.instance().Host; {
	case f.WebURL != "https://"+host && f.WebURL != "http://"+host:
		return view{}, errors.New("URL: enter only the server's address, such as https://github.com")
	case host != "github.com":
		f.APIURL = github.APIURL(f.WebURL)
	}
	// Names are unique on the whole forge. The user can still edit this one there.
	owner, name := "", "chant-"+strings.ToLower(rand.Text()[:6])
	org := strings.TrimPrefix(field(r, "organisation"), "@")
	if org != "" {
		if !organisationName.MatchString(org) {
			return view{}, errors.New("enter the organisation's name as it appears in its URL, such as acme")
		}
		owner, name = "/organizations/"+org, "chant-"+org
	}
	// Only the owner, or its members, can sign in with a private app.
	public, known := map[string]bool{"": org == "", "public": true, "private": false}[field(r, "visibility")]
	if !known {
		return view{}, errors.New("choose whether the app is public or private")
	}
	// The redirects go to the origin that has the session's cookie.
	m := manifest{
		Name: name[:min(len(name), maxAppName)], URL: v.Draft.ExternalURL, CallbackURLs: []string{v.Draft.callback()},
		RedirectURL: origin(r) + subpath.Prefix(r) + "/setup/github", SetupURL: origin(r) + subpath.Prefix(r) + "/setup/repositories",
		Public: public, Events: github.AppEvents(), Permissions: map[string]string{},
	}
	m.Hook.URL, m.Hook.Active = v.Draft.ExternalURL+"/webhooks/github", true
	permissions := github.AppPermissions()
	for i := range permissions {
		p := &permissions[i]
		if p.Name == "actions" && r.PostForm.Has("executionCI") {
			p.Level, p.UsedFor = "write", p.UsedFor+", and starting apply jobs"
		}
		m.Permissions[p.Name] = p.Level
	}
	text, err := json.Marshal(m)
	f.Callback = v.Draft.callback()
	v.Pending = f
	return view{template: "manifest", Title: "Create the GitHub App", Manifest: manifestView{
		Action: f.WebURL + owner + "/settings/apps/new?state=" + v.State, JSON: string(text), WebhookURL: m.Hook.URL, Permissions: permissions,
		Organisation: org, Public: public,
	}}, err
}

// appCreated is where GitHub sends the browser with the code of the new app.
func (p *Pages) appCreated(r *http.Request, v *session) (view, error) {
	query, f := r.URL.Query(), v.Pending
	if !same(query.Get("state"), v.State) || f.Kind != engine.GitHub || f.WebURL == "" {
		return p.startPage(r, v).refuse(errors.New("this reply from GitHub was already used, or belongs to another setup session")), nil
	}
	app, err := github.ConvertManifest(withoutCancel(r), github.Config{Instance: f.instance(), APIURL: f.APIURL}, query.Get("code"))
	if err != nil {
		advice := errors.New("reload this page to try again; after an hour, delete the app on GitHub and create another")
		return p.startPage(r, v).refuse(errors.Join(err, advice)), nil
	}
	f.AppID, f.AppURL, f.PrivateKey, f.ClientID, f.ClientSecret = app.ID, app.HTMLURL, app.PEM, app.ClientID, app.ClientSecret
	f.WebhookSecret = cmp.Or(app.WebhookSecret, rand.Text()) // the last setup step sends it to GitHub
	v.Draft.connectTo(f)
	v.Pending, v.State = Forge{}, rand.Text()
	return view{redirect: "/setup/repositories"}, nil
}

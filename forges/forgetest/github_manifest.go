package forgetest

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"time"
)

// registration is an app that was made from a manifest.
type registration struct {
	app      *App
	setupURL string
	code     string // empty once used
	expires  time.Time
}

// withManifestFlow adds the pages that create an app from a manifest. They confirm at once.
func (f *Forge) withManifestFlow(next http.Handler) http.Handler {
	d, ok := f.dialect.(github)
	if !ok {
		return next
	}
	mux := http.NewServeMux()
	mux.HandleFunc("POST /settings/apps/new", d.registerApp)
	mux.HandleFunc("POST /organizations/{org}/settings/apps/new", d.registerApp)
	mux.HandleFunc("GET /apps/{slug}/installations/new", d.installApp)
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if _, pattern := mux.Handler(r); pattern != "" {
			mux.ServeHTTP(w, r)
			return
		}
		next.ServeHTTP(w, r)
	})
}

// SignedIn is the user that owns an app which is not made for an organisation.
const SignedIn = "octocat"

func (d github) registerApp(w http.ResponseWriter, r *http.Request) {
	var m struct {
		Name, URL   string
		Hook        struct{ URL string } `json:"hook_attributes"`
		RedirectURL string               `json:"redirect_url"`
		SetupURL    string               `json:"setup_url"`
		Events      []string             `json:"default_events"`
		Permissions map[string]string    `json:"default_permissions"`
	}
	if err := json.Unmarshal([]byte(r.PostFormValue("manifest")), &m); err != nil || m.URL == "" || m.Hook.URL == "" || len(m.Name) > 34 {
		http.Error(w, "Invalid GitHub App configuration", http.StatusUnprocessableEntity)
		return
	}
	for _, event := range m.Events {
		if m.Permissions[eventPermission(event)] == "" { // GitHub also refuses "installation", which every app gets
			http.Error(w, "Default events are not supported by permissions: "+event, http.StatusUnprocessableEntity)
			return
		}
	}
	app, err := d.CreateApp(AppOptions{Slug: m.Name, Owner: cmp.Or(r.PathValue("org"), SignedIn), Permissions: m.Permissions, Events: m.Events})
	if err != nil {
		writePageError(w, err)
		return
	}
	app.Deliver(m.Hook.URL, randomText(20))
	d.mu.Lock()
	defer d.mu.Unlock()
	made := &registration{app: app, setupURL: m.SetupURL, code: randomText(20), expires: d.now().Add(time.Hour)}
	d.registrations = append(d.registrations, made)
	http.Redirect(w, r, m.RedirectURL+"?"+url.Values{"code": {made.code}, "state": {r.URL.Query().Get("state")}}.Encode(), http.StatusFound)
}

// installApp installs an app on all its owner's repositories.
func (d github) installApp(w http.ResponseWriter, r *http.Request) {
	d.mu.Lock()
	all := slices.Clone(d.registrations)
	d.mu.Unlock()
	for _, made := range all {
		if made.app.Slug != r.PathValue("slug") {
			continue
		}
		in, err := made.app.Install(made.app.owner.Login)
		if err != nil {
			writePageError(w, err)
			return
		}
		http.Redirect(w, r, fmt.Sprintf("%s?installation_id=%d&setup_action=install", made.setupURL, in.ID), http.StatusFound)
		return
	}
	http.NotFound(w, r)
}

func (d github) setupRoutes() []route {
	return []route{
		{method: "POST", path: "/app-manifests/{code}/conversions", caller: byAnyone, handle: d.convertManifest},
		{method: "PATCH", path: "/app/hook/config", caller: byApp, handle: func(c *call) (int, any, *APIError) {
			var ask struct{ URL, Secret string }
			if err := c.decode(&ask); err != nil {
				return 0, nil, err
			}
			if c.app.hook == nil {
				return 0, nil, notFound()
			}
			c.app.hook = &hook{id: c.app.hook.id, url: ask.URL, secret: ask.Secret, app: c.app}
			return d.hookConfig(c)
		}},
		// The list leaves out conditions and rules.
		{method: "GET", path: "/rulesets", repo: true, needs: "metadata:read", handle: func(c *call) (int, any, *APIError) {
			return 200, eachOf(c, c.repo.settings.protections["rulesets"], func(set object) object {
				return object{"id": set["id"], "name": set["name"], "target": set["target"], "enforcement": set["enforcement"]}
			}), nil
		}},
		{method: "GET", path: "/rulesets/{id}", repo: true, needs: "metadata:read", handle: func(c *call) (int, any, *APIError) {
			for _, set := range c.repo.settings.protections["rulesets"] {
				if fmt.Sprint(set["id"]) != c.params["id"] {
					continue
				}
				if set = maps.Clone(set); !c.may("administration:write") {
					delete(set, "bypass_actors")
				}
				return 200, set, nil
			}
			return 0, nil, notFound()
		}},
	}
}

// convertManifest accepts a code once, within an hour.
func (d github) convertManifest(c *call) (int, any, *APIError) {
	for _, made := range d.registrations {
		if made.code == "" || made.code != c.params["code"] || !d.now().Before(made.expires) {
			continue
		}
		made.code = ""
		o := d.renderApp(made.app)
		o["pem"], o["webhook_secret"], o["client_secret"] = string(made.app.PrivateKeyPEM()), made.app.hook.secret, randomText(30)
		return 201, o, nil
	}
	return 0, nil, notFound()
}

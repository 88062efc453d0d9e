package setup

import (
	"maps"
	"net/http"
	"slices"
	"strings"

	"github.com/chant-bot/chant/app/config"
	"github.com/chant-bot/chant/app/internal/install/onboarding"
	"github.com/chant-bot/chant/engine"
)

type chooseView struct {
	Repositories, Patterns []choice
	Fixed                  []string // repositories set by the file, environment or flags
	InstallURL             string
	HasToken, NewToken     bool
	Kind                   engine.ForgeKind
	Account                string // the account that setup created for chant
	Request                onboarding.Request
	Credentials            []entryView
	Revision               int
	Again                  bool // an earlier setup has finished

	matched []string // repositories that match a pattern in Fixed
	scans   scans
}

// Names lists the repositories that credentials can be for.
func (c chooseView) Names() []string {
	names := slices.DeleteFunc(slices.Concat(c.Fixed, c.matched), config.IsPattern)
	for _, repo := range c.Repositories {
		names = append(names, repo.Name)
	}
	return names
}

// Unscanned reports whether the environments of some repository are unknown.
func (c chooseView) Unscanned() bool {
	return slices.ContainsFunc(c.Repositories, func(repo choice) bool { return repo.Scan == nil })
}

type choice struct {
	Name    string
	Checked bool
	Scan    *onboarding.Summary // nil if it was not scanned
}

func (p *Pages) repositories(r *http.Request, v *session) (view, error) {
	f := v.Draft.Forge
	if !f.connected() {
		return view{redirect: "/setup"}, nil
	}
	page := view{template: "repositories", Title: "Choose repositories", Choose: chooseView{
		HasToken: v.Draft.PagesToken != "", NewToken: r.PostForm.Has("newToken"), Kind: f.Kind, Account: f.Account,
		Request: requestOf(r, v), Revision: v.Revision, Again: v.Again,
	}}
	if f.AppURL != "" {
		page.Choose.InstallURL = f.AppURL + "/installations/new"
	}
	conn, err := dial(f.asAdmin())
	if err != nil {
		return page.refuse(err), nil
	}
	repos, err := conn.Installed(r.Context())
	if err != nil {
		return page.refuse(err), nil
	}
	c := p.Store.Config
	selected := selection(r, v, c)
	if p.fixed("repositories", len(c.Repositories) > 0) {
		selected = c.Repositories
		page.Choose.Fixed = c.Repositories
		page.Choose.matched = p.matched(v.Draft, repos)
		repos = slices.DeleteFunc(repos, func(repo engine.Repo) bool { return !hasName(page.Choose.Names(), repo.FullName()) })
	}
	if r.Method == http.MethodGet || r.PostForm.Has("more") {
		v.Scans = scanSome(r.Context(), conn, c, repos, selected)
	}
	if page.Choose.Fixed == nil {
		if r.Method == http.MethodGet && len(v.Draft.Repositories) == 0 {
			selected = append(selected, v.Scans.suggest(repos)...)
		}
		page.Choose.Repositories, page.Choose.Patterns = choices(repos, v.Draft.Repositories, selected, v.Scans)
	}
	page.Choose.scans = v.Scans
	page.Choose.Credentials = entryViews(v.Draft.Credentials, v.Scans, selected, c.DefaultEnv)
	return page, nil
}

// requestOf reads the form. A later setup suggests the review rule only for new repositories, because the others may have declined it.
func requestOf(r *http.Request, v *session) onboarding.Request {
	if r.Method == http.MethodGet {
		return onboarding.Request{Pull: true, Refs: true, Review: !v.Again, ReviewNew: v.Again}
	}
	return onboarding.Request{Pull: r.PostForm.Has("onboard"), Refs: r.PostForm.Has("protect"), Review: r.PostForm.Has("review"), ReviewNew: r.PostForm.Has("reviewNew")}
}

// selection returns the names and patterns of the form, or else of the settings.
func selection(r *http.Request, v *session, c *config.Config) []string {
	if r.Method == http.MethodPost {
		return r.PostForm["repository"]
	}
	if len(v.Draft.Repositories) > 0 {
		return v.Draft.Repositories
	}
	var selected []string
	for _, set := range c.Credentials {
		selected = append(selected, set.Repository)
	}
	return selected
}

// matched lists the repositories that only a pattern of the configuration file serves.
func (p *Pages) matched(s Settings, repos []engine.Repo) (names []string) {
	s.Credentials = nil
	c, err := p.load(s)
	if err != nil { // saving the settings reports the error
		return nil
	}
	for _, repo := range repos {
		if c.Allows(repo) && !c.Lists(repo) {
			names = append(names, repo.FullName())
		}
	}
	return names
}

func hasName(names []string, name string) bool {
	return slices.ContainsFunc(names, func(other string) bool { return strings.EqualFold(other, name) })
}

// choices lists the repositories, and a pattern for each owner. A served one that was renamed,
// or that the forge no longer lists, is not dropped silently.
func choices(repos []engine.Repo, served, selected []string, found scans) (named, patterns []choice) {
	names := map[string]string{}
	for _, name := range served {
		names[strings.ToLower(name)] = name
	}
	for _, repo := range repos {
		names[strings.ToLower(repo.FullName())] = repo.FullName()
		names[strings.ToLower(repo.Owner)+"/*"] = repo.Owner + "/*"
	}
	for _, folded := range slices.Sorted(maps.Keys(names)) {
		name := names[folded]
		c := choice{Name: name, Checked: hasName(selected, name), Scan: found[name]}
		if config.IsPattern(name) {
			patterns = append(patterns, c)
		} else {
			named = append(named, c)
		}
	}
	return named, patterns
}

package setup

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"github.com/chant-bot/chant/engine"
)

type startView struct {
	ExternalURL string
	Fixed       bool   // set by the file, environment or flags
	Current     string // the URL of the connected forge
	Forge       string
	Notes       []string
}

// fixed reports whether a setting that has a value got it from the file, environment or flags.
func (p *Pages) fixed(key string, hasValue bool) bool {
	return hasValue && !slices.Contains(p.Store.Config.StoredKeys(), key)
}

func (p *Pages) startPage(r *http.Request, v *session) view {
	c := p.Store.Config
	s := startView{ExternalURL: cmp.Or(v.Draft.ExternalURL, origin(r)), Forge: cmp.Or(string(v.Pending.Kind), "github"), Notes: c.Notes()}
	s.Fixed = p.fixed("externalUrl", c.ExternalURL != "")
	if s.Fixed {
		s.ExternalURL = c.ExternalURL
	}
	if v.Draft.Forge.connected() {
		s.Current, s.Forge = v.Draft.Forge.WebURL, "keep"
	}
	return view{template: "start", Title: "Set up chant", Start: s, Connect: connectView{WebURL: field(r, "webUrl"), Account: accountField(r, v)}}
}

func (p *Pages) start(r *http.Request, v *session) (view, error) { return p.startPage(r, v), nil }

func (p *Pages) chooseForge(r *http.Request, v *session) (view, error) {
	page := p.startPage(r, v)
	page.Start.Forge = r.PostFormValue("forge")
	if !page.Start.Fixed {
		page.Start.ExternalURL = r.PostFormValue("externalUrl")
	}
	external, err := baseURL("External URL", page.Start.ExternalURL)
	if err != nil {
		return page.refuse(err), nil
	}
	v.Draft.ExternalURL = external
	switch kind := engine.ForgeKind(page.Start.Forge); {
	case kind == "keep" && v.Draft.Forge.connected():
		return view{redirect: "/setup/repositories"}, nil
	case kind == engine.GitHub || kind == engine.GitLab || kind == engine.Forgejo:
		v.Pending = Forge{Kind: kind}
		if kind == engine.Forgejo && field(r, "token") != "" {
			return p.connect(r, v)
		}
		if kind == engine.Forgejo && page.Connect.WebURL != "" {
			return p.connectForm(r, v) // a redirect would lose the URL that was entered
		}
		return view{redirect: "/setup/connect"}, nil
	}
	return page.refuse(errors.New("choose a forge")), nil
}

// origin is the address at which the browser reaches this server.
func origin(r *http.Request) string {
	if u, err := url.Parse(r.Header.Get("Origin")); err == nil && u.Host != "" {
		return u.Scheme + "://" + u.Host
	}
	if strings.EqualFold(r.Header.Get("X-Forwarded-Proto"), "https") {
		return "https://" + r.Host
	}
	return "http://" + r.Host
}

// baseURL normalises an address that a user typed. An error never quotes it: it may hold a password.
func baseURL(field, text string) (string, error) {
	text = strings.TrimSpace(text)
	if !strings.Contains(text, "://") {
		text = "https://" + text
	}
	u, err := url.Parse(text)
	if err != nil || u.Scheme != "http" && u.Scheme != "https" || u.Hostname() == "" || u.User != nil || u.RawQuery != "" || u.Fragment != "" {
		return "", fmt.Errorf("%s: enter an http or https address without a user or a query, such as https://example.com", field)
	}
	return u.Scheme + "://" + strings.ToLower(u.Host) + strings.TrimRight(u.EscapedPath(), "/"), nil
}

// checkReachable refuses an address that a hosted forge will reject as a webhook URL.
func checkReachable(forge, external string) error {
	u, err := url.Parse(external)
	if err != nil {
		return err
	}
	ip := net.ParseIP(u.Hostname())
	private := u.Hostname() == "localhost" || ip.IsLoopback() || ip.IsPrivate() || ip.IsUnspecified()
	if private && (forge == "https://github.com" || forge == "https://gitlab.com") {
		return fmt.Errorf("%s cannot send webhooks to %s; go back and enter a public external URL, such as that of a reverse proxy or a tunnel", forge, external)
	}
	return nil
}

// withoutCancel lets a step store what the forge has already done, even if the browser has left.
func withoutCancel(r *http.Request) context.Context { return context.WithoutCancel(r.Context()) }

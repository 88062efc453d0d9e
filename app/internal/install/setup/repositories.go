package setup

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"github.com/chant-bot/chant/app/config"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/forges"
	"github.com/chant-bot/chant/forges/forgejo"
)

type chooseView struct {
	Repositories       []choice
	Fixed              []string // by the file, environment or flags
	InstallURL         string
	HasToken, NewToken bool
	Kind               engine.ForgeKind
	Account            string // that setup created
	Protect            protection
	Credentials        []entryView
	Revision           int
}

// Names lists the repositories that credentials can be for.
func (c chooseView) Names() []string {
	names := slices.Clone(c.Fixed)
	for _, repo := range c.Repositories {
		names = append(names, repo.Name)
	}
	return names
}

type choice struct {
	Name    string
	Checked bool
}

type doneView struct {
	ExternalURL, PagesToken        string
	SignIn                         bool
	Repositories, Notes, Protected []string
	Kind                           engine.ForgeKind
	Account                        string
	Trusts                         []trustView
}

func (p *Pages) repositories(r *http.Request, v *session) (view, error) {
	f, c := v.Draft.Forge, p.Store.Config
	if !f.connected() {
		return view{redirect: "/setup"}, nil
	}
	page := view{template: "repositories", Title: "Choose repositories", Choose: chooseView{
		HasToken: v.Draft.PagesToken != "", NewToken: r.PostForm.Has("newToken"), Kind: f.Kind, Account: f.Account,
		Protect:     protection{Refs: r.PostForm.Has("protect") || r.Method == http.MethodGet, Review: r.PostForm.Has("review")},
		Credentials: entryViews(v.Draft.Credentials, c.DefaultEnv), Revision: v.Revision,
	}}
	if f.AppURL != "" {
		page.Choose.InstallURL = f.AppURL + "/installations/new"
	}
	if p.fixed("repositories", len(c.Repositories) > 0) {
		page.Choose.Fixed = c.Repositories
		return page, nil
	}
	conn, err := dial(f.asAdmin())
	if err != nil {
		return page.refuse(err), nil
	}
	repos, err := conn.Installed(r.Context())
	if err != nil {
		return page.refuse(err), nil
	}
	wanted := slices.Clone(v.Draft.Repositories)
	// The owner has just chosen an app's repositories on GitHub, but anyone can install a public app.
	oneOwner := !slices.ContainsFunc(repos, func(repo engine.Repo) bool { return repo.Owner != repos[0].Owner })
	all := len(wanted) == 0 && (f.AppID != 0 && oneOwner || len(repos) == 1)
	for _, set := range c.Credentials {
		wanted = append(wanted, set.Repository)
	}
	if r.Method == http.MethodPost {
		wanted, all = r.PostForm["repository"], false
	}
	for _, repo := range repos {
		is := func(name string) bool { return strings.EqualFold(name, repo.FullName()) }
		page.Choose.Repositories = append(page.Choose.Repositories, choice{repo.FullName(), all || slices.ContainsFunc(wanted, is)})
		wanted = slices.DeleteFunc(slices.Clone(wanted), is)
	}
	// A served repository that was renamed, or that the forge no longer lists, is not dropped silently.
	for _, name := range wanted {
		if slices.Contains(v.Draft.Repositories, name) && !slices.Contains(page.Choose.Repositories, choice{name, true}) {
			page.Choose.Repositories = append(page.Choose.Repositories, choice{name, true})
		}
	}
	slices.SortFunc(page.Choose.Repositories, func(a, b choice) int { return strings.Compare(strings.ToLower(a.Name), strings.ToLower(b.Name)) })
	return page, nil
}

func (p *Pages) finish(r *http.Request, v *session) (view, error) {
	mistakes := v.readCredentials(r)
	page, err := p.repositories(r, v)
	if err != nil || page.redirect != "" || page.Problems != nil {
		return page, err
	}
	if mistakes != nil {
		return page.refuse(mistakes), nil
	}
	if r.PostForm.Has("more") {
		return page, nil
	}
	return p.save(withoutCancel(r), v.Draft, page)
}

// save checks the choices on the page, prepares the forge and stores the settings.
func (p *Pages) save(ctx context.Context, s Settings, page view) (view, error) {
	done := &doneView{Kind: s.Forge.Kind, Account: s.Forge.Account}
	s.Repositories = nil
	for _, c := range page.Choose.Repositories {
		if c.Checked {
			s.Repositories = append(s.Repositories, c.Name)
		}
	}
	if len(s.Repositories)+len(page.Choose.Fixed) == 0 {
		return page.refuse(errors.New("choose at least one repository")), nil
	}
	if err := errors.Join(s.nameRoles(), checkServed(s.Credentials, slices.Concat(s.Repositories, page.Choose.Fixed))); err != nil {
		return page.refuse(err), nil
	}
	// There is always a token: without one, the pages would be open to a proxy on loopback.
	renew := page.Choose.NewToken
	if p.fixed("pages.token", !p.Store.Config.Pages.Token.IsZero()) {
		s.PagesToken = ""
	} else if s.PagesToken == "" || renew {
		s.PagesToken = rand.Text()
		done.PagesToken = s.PagesToken
	}
	c, err := p.configuration(s)
	if err == nil {
		err = prepare(ctx, &s, c, page.Choose.Protect, done)
	}
	if err != nil {
		return page.refuse(err), nil
	}
	if done.SignIn = s.Forge.ClientID != ""; done.SignIn && !renew {
		done.PagesToken = ""
	}
	if err := p.Store.finish(ctx, s); err != nil {
		return view{}, err
	}
	p.Saved()
	done.addTrusts(s)
	done.ExternalURL, done.Repositories, done.Notes = c.ExternalURL, c.Repositories, append(done.Notes, c.Notes()...)
	return view{template: "done", Title: "chant is connected", Done: done}, nil
}

// configuration is what the server would run with. It fails if the server could not start.
func (p *Pages) configuration(s Settings) (*config.Config, error) {
	src := p.Source
	src.AllowSetup = false
	src.Stored = func(*config.Config) (map[string]string, error) { return s.values(), nil }
	c, err := config.LoadServer(src)
	if err != nil {
		return nil, err
	}
	return c, p.Check(c)
}

// prepare checks access to every repository, and only then creates the webhooks, the rules and the OAuth application.
func prepare(ctx context.Context, s *Settings, c *config.Config, protect protection, done *doneView) error {
	conn, err := dial(s.Forge)
	if err == nil {
		err = s.Forge.admitAccount(ctx, c)
	}
	if err != nil {
		return err
	}
	var errs []error
	var repos []engine.Repo
	for _, named := range s.Forge.served(c) {
		repo, optional, err := checkAccess(ctx, conn, named)
		if err != nil {
			errs = append(errs, fmt.Errorf("%s: %w", named.FullName(), err))
		}
		repos, done.Notes = append(repos, repo), append(done.Notes, optional...)
	}
	if len(errs) > 0 {
		if s.Forge.Kind == engine.Forgejo {
			errs = append(errs, errors.New(forgejoScopes))
		}
		return errors.Join(errs...)
	}
	if s.Forge.AppID != 0 {
		repos = repos[:min(1, len(repos))] // an app has one webhook
	}
	for _, repo := range repos {
		if err := ensureWebhook(ctx, conn, repo, c); err != nil {
			errs = append(errs, fmt.Errorf("%s: %w", repo.FullName(), err))
		}
	}
	if len(errs) > 0 {
		return errors.Join(errs...)
	}
	for _, repo := range repos {
		protect.add(ctx, conn, repo, done)
	}
	done.Notes = append(done.Notes, registerSignIn(ctx, conn, s)...)
	return nil
}

func checkAccess(ctx context.Context, conn connection, named engine.Repo) (repo engine.Repo, notes []string, err error) {
	forge, err := conn.For(ctx, named)
	if err == nil {
		repo, _, err = forge.Repository(ctx, named)
	}
	if errors.Is(err, forges.ErrNotFound) {
		return repo, nil, errors.New("not found; give chant's account access to it, or install the app on it")
	}
	inspector, ok := forge.(forges.Inspector)
	if err != nil || !ok {
		return repo, nil, err
	}
	missing, err := inspector.MissingAccess(ctx, repo)
	var needed []string
	for _, a := range missing {
		if text := a.Name + ", for " + a.UsedFor; a.Optional {
			notes = append(notes, repo.FullName()+": chant also needs "+text)
		} else {
			needed = append(needed, text)
		}
	}
	if len(needed) > 0 {
		err = errors.New("chant needs " + strings.Join(needed, "; and "))
	}
	return repo, notes, err
}

func ensureWebhook(ctx context.Context, conn connection, repo engine.Repo, c *config.Config) error {
	forge, err := conn.For(ctx, repo)
	if err != nil {
		return err
	}
	writer, ok := forge.(forges.WebhookWriter)
	at := slices.IndexFunc(c.Forges(), func(f config.Connection) bool { return f.Instance == repo.Instance })
	if !ok || at < 0 {
		return fmt.Errorf("creating the webhook: %w", forges.ErrNotSupported)
	}
	hook, err := writer.EnsureWebhook(ctx, repo, c.ExternalURL+"/webhooks/"+string(repo.Instance.Kind), string(c.Forges()[at].Secrets()[0]))
	if _, rejected := errors.AsType[*forges.Rejected](err); rejected {
		return fmt.Errorf("%w; check the external URL, and that the forge may send webhooks to private addresses", err)
	}
	if err == nil && len(hook.Missing) > 0 {
		return fmt.Errorf("the forge created the webhook without the events %s; add them there, or upgrade the forge", strings.Join(hook.Missing, ", "))
	}
	return err
}

// registerSignIn creates an OAuth application where the API allows it. Setup succeeds without one.
func registerSignIn(ctx context.Context, conn connection, s *Settings) (notes []string) {
	f := &s.Forge
	if f.ClientID != "" {
		if f.Callback != s.callback() {
			f.Callback = s.callback()
			return []string{"the external URL has changed: set the callback URL of the app or OAuth application to " + f.Callback}
		}
		return nil
	}
	if apps, ok := conn.(*forgejo.Conn); ok {
		id, secret, err := apps.CreateOAuthApp(ctx, s.callback())
		if err != nil {
			return []string{"sign-in is not set up (" + err.Error() + ")"}
		}
		f.ClientID, f.ClientSecret, f.Callback = id, secret, s.callback()
	}
	return nil
}

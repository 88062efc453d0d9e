package setup

import (
	"context"
	"crypto/rand"
	"errors"
	"net/http"
	"slices"

	"github.com/chant-bot/chant/app/config"
	"github.com/chant-bot/chant/app/internal/install/onboarding"
	"github.com/chant-bot/chant/engine"
)

type doneView struct {
	ExternalURL, PagesToken        string
	SignIn                         bool
	Repositories, Notes, Protected []string
	Kind                           engine.ForgeKind
	Account                        string
	Trusts                         []trustView
	// Pulls are the open onboarding pull requests. ByHand reports that the user asked for none.
	Pulls  []onboarding.Result
	ByHand bool
}

func (d *doneView) add(result onboarding.Result) {
	d.Protected = append(d.Protected, result.Protected...)
	d.Notes = append(d.Notes, result.Notes...)
	if result.Number > 0 {
		d.Pulls = append(d.Pulls, result)
	}
}

// HasPattern reports whether further repositories are served without another setup.
func (d *doneView) HasPattern() bool { return slices.ContainsFunc(d.Repositories, config.IsPattern) }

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
	return p.save(withoutCancel(r), v, page)
}

// save checks the choices on the page, prepares the forge and stores the settings.
func (p *Pages) save(ctx context.Context, v *session, page view) (view, error) {
	s := v.Draft
	done := &doneView{Kind: s.Forge.Kind, Account: s.Forge.Account, ByHand: !page.Choose.Request.Pull, Notes: unknownEnvs(s.Credentials, page.Choose.scans)}
	s.Repositories = nil
	for _, c := range slices.Concat(page.Choose.Repositories, page.Choose.Patterns) {
		if c.Checked {
			s.Repositories = append(s.Repositories, c.Name)
		}
	}
	if len(s.Repositories)+len(page.Choose.Fixed) == 0 {
		return page.refuse(errors.New("choose at least one repository")), nil
	}
	if err := errors.Join(s.nameRoles(), checkServed(s.Credentials, slices.Concat(s.Repositories, page.Choose.Fixed, page.Choose.matched))); err != nil {
		return page.refuse(err), nil
	}
	// There is always a token: the metrics need one, even if users sign in.
	renew := page.Choose.NewToken
	if p.fixed("pages.token", !p.Store.Config.Pages.Token.IsZero()) {
		s.PagesToken = ""
	} else if s.PagesToken == "" || renew {
		s.PagesToken = rand.Text()
		done.PagesToken = s.PagesToken
	}
	c, err := p.configuration(s)
	if err == nil {
		err = prepare(ctx, &s, c, page.Choose.Request, done)
	}
	if err != nil {
		return page.refuse(err), nil
	}
	done.SignIn = s.Forge.ClientID != ""
	if done.SignIn && !renew {
		done.PagesToken = ""
	}
	done.addTrusts(s)
	done.ExternalURL = c.ExternalURL
	done.Repositories = c.Repositories
	done.Notes = append(done.Notes, c.Notes()...)
	last := resultOf(v, done, p.Now())
	if err := p.Store.finish(ctx, s, last); err != nil {
		return view{}, err
	}
	p.Saved()
	return last.page(), nil
}

// configuration is what the server would run with. It fails if the server could not start.
func (p *Pages) configuration(s Settings) (*config.Config, error) {
	c, err := p.load(s)
	if err != nil {
		return nil, err
	}
	return c, p.Check(c)
}

func (p *Pages) load(s Settings) (*config.Config, error) {
	src := p.Source
	src.AllowSetup = false
	src.Stored = func(*config.Config) (map[string]string, error) { return s.values(), nil }
	return config.Load(src)
}

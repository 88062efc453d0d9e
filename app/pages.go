package app

import (
	"context"
	"errors"
	"net/http"
	"time"

	"github.com/chant-bot/chant/app/internal/loop/commands"
	"github.com/chant-bot/chant/app/internal/server/api"
	"github.com/chant-bot/chant/app/internal/server/httpd"
	"github.com/chant-bot/chant/app/internal/server/inventory"
	"github.com/chant-bot/chant/app/internal/server/matching"
	"github.com/chant-bot/chant/app/internal/server/pages"
	"github.com/chant-bot/chant/app/internal/server/signin"
	"github.com/chant-bot/chant/app/internal/server/storage"
	"github.com/chant-bot/chant/app/internal/server/subpath"
	"github.com/chant-bot/chant/sql/store"
)

func (s *service) wireHTTP(ctx context.Context, where *sites, kept *storage.Facts, planners *drivers, notIsolated bool) (http.Handler, error) {
	renderer, err := pages.New()
	if err != nil {
		return nil, err
	}
	token, err := s.pagesToken(ctx)
	if err != nil {
		return nil, err
	}
	check := &settingsCheck{sites: where, stage: s.jobs.Stage, envs: map[string]envsAt{}}
	server := &httpd.Server{
		Webhooks: s.receivers(where),
		Listed:   where.reached, Facts: kept, Repos: where.repos, Deliveries: store.NewDeliveries(s.db), Pages: renderer,
		PagesToken: token, Loopback: s.config.OnLoopback(), NotIsolated: notIsolated,
		Ready: s.ready, Log: s.log, Metrics: s.measured(where, planners), Ticks: httpd.EverySecond,
		ReportsToken: s.config.Reports.Token.Value(), Reports: store.NewReports(s.db), Closing: s.closing,
		Roots:      &inventory.Reader{Stage: s.jobs.Stage, Open: where.read},
		Served:     where.shown,
		Unmatched:  check.Unmatched,
		Onboarding: &onboarder{sites: where, jobs: s.jobs},
		API:        &api.Options{ExternalURL: s.config.ExternalURL, Tokens: signin.NewTokens(s.config.Forges(), time.Now)},
	}
	server.RefusedReload = s.refused.Load
	s.wireSignIn(server, where)
	handler := newIssuer(s.config, s.db, s.log).Serve(server.Handler())
	if !layoutOf(s.config).Serves() {
		handler = onlyProbes(handler)
	}
	return subpath.Handler(s.config.ExternalURL, handler), nil
}

// wireSignIn enables sign-in and the buttons if a forge has an OAuth client.
func (s *service) wireSignIn(server *httpd.Server, where *sites) {
	var providers []signin.Provider
	for _, f := range s.config.Forges() {
		if f.SignIn() {
			providers = append(providers, signin.NewProvider(f, s.config.ExternalURL))
		}
	}
	if len(providers) == 0 {
		return
	}
	server.SignIn = &signin.Service{Providers: providers, ExternalURL: s.config.ExternalURL, Sessions: store.NewSessions(s.db), Now: time.Now}
	server.Permissions = &signin.Permissions{Forge: s.forges.For, Now: time.Now}
	server.Press = func(ctx context.Context, repoKey string, p commands.Press) (string, error) {
		client, err := where.Open(ctx, repoKey)
		if errors.Is(err, matching.ErrArchived) {
			return "The repository is archived. Unarchive it on the forge first.", nil
		}
		if err != nil {
			return "", err
		}
		return s.jobs.Reconciler.Commands().Press(ctx, client, p)
	}
	server.Offers = func(ctx context.Context, repoKey string, about commands.Press) (commands.Offers, error) {
		client, err := where.read(ctx, repoKey)
		if err != nil {
			return commands.Offers{}, err
		}
		return s.jobs.Reconciler.Commands().Offers(ctx, client, about)
	}
}

package app

import (
	"net/http"
	"sync"
	"time"

	"github.com/chant-bot/chant/app/facts"
	"github.com/chant-bot/chant/app/httpd"
	"github.com/chant-bot/chant/app/web"
	"github.com/chant-bot/chant/sql/store"
)

func (s *Server) wireHTTP(where *sites, kept *facts.Facts, planners *drivers, notIsolated bool) (*http.Server, error) {
	pages, err := web.New()
	if err != nil {
		return nil, err
	}
	closing := make(chan struct{})
	server := &httpd.Server{
		Webhooks: s.receivers(where),
		Listed:   where.reached, Facts: kept, Repos: where.repos, Deliveries: store.NewDeliveries(s.db), Pages: pages,
		PagesToken: s.config.Pages.Token.Value(), Loopback: s.config.OnLoopback(), NotIsolated: notIsolated,
		Ready: s.ready, Log: s.log, Metrics: s.measured(where, planners), Ticks: httpd.EverySecond,
		ReportsToken: s.config.Reports.Token.Value(), Reports: store.NewReports(s.db), Closing: closing,
	}
	served := &http.Server{
		Addr: s.config.Listen, Handler: server.Handler(),
		ReadHeaderTimeout: 10 * time.Second, ReadTimeout: time.Minute, IdleTimeout: 2 * time.Minute,
	}
	served.RegisterOnShutdown(sync.OnceFunc(func() { close(closing) }))
	return served, nil
}

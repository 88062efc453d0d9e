package httpd

import (
	"net/http"

	"github.com/go-chi/chi/v5"

	"github.com/chant-bot/chant/app/internal/server/pages"
	"github.com/chant-bot/chant/app/internal/server/signin"
)

// handlers are the parts of a Server. Each has one job, and only the settings that it needs.
type handlers struct {
	out      *renderer
	catalog  *catalog
	access   *access
	waits    *gateReader
	reader   *rootReader
	offerer  *offerer
	stepLogs *logPages
	api      *apiHandlers
	buttons  *buttons
	overview *overviewPages
	runs     *runPages
	pulls    *pullPages
	roots    *rootPages
	history  *historyPages
	streams  *eventStreams
	reports  *reportReceiver
	metrics  http.Handler
}

func newHandlers(s *Server) *handlers {
	h := &handlers{metrics: s.Metrics}
	h.out = &renderer{log: s.Log, notIsolated: s.NotIsolated, templates: s.Pages}
	h.catalog = &catalog{facts: s.Facts, reports: s.Reports, repos: s.Repos, served: s.Served}
	h.access = &access{
		catalog: h.catalog, out: h.out,
		facts: s.Facts, inbox: s.Deliveries, log: s.Log, loopback: s.Loopback, pagesToken: s.PagesToken, permissions: s.Permissions, repos: s.Repos, signIn: s.SignIn,
	}
	h.waits = &gateReader{catalog: h.catalog, facts: s.Facts, repos: s.Repos, signIn: s.SignIn}
	h.reader = &rootReader{catalog: h.catalog, facts: s.Facts, inventory: s.Roots, log: s.Log}
	h.offerer = &offerer{log: s.Log, readOffers: s.Offers}
	h.stepLogs = &logPages{out: h.out, facts: s.Facts, log: s.Log}
	h.api = &apiHandlers{
		access: h.access, catalog: h.catalog, reader: h.reader, waits: h.waits,
		facts: s.Facts, inventory: s.Roots, log: s.Log, options: s.API, pagesToken: s.PagesToken, reportsToken: s.ReportsToken, repos: s.Repos,
	}
	h.buttons = &buttons{
		access: h.access, catalog: h.catalog, out: h.out, waits: h.waits,
		onboarding: s.Onboarding, repos: s.Repos, runPress: s.Press, signIn: s.SignIn,
	}
	h.overview = &overviewPages{
		access: h.access, catalog: h.catalog, out: h.out, waits: h.waits,
		facts: s.Facts, findUnmatched: s.Unmatched, lastRefusal: s.RefusedReload, listed: s.Listed, log: s.Log, onboarding: s.Onboarding,
	}
	h.runs = &runPages{catalog: h.catalog, offerer: h.offerer, out: h.out, stepLogs: h.stepLogs, waits: h.waits, facts: s.Facts}
	h.pulls = &pullPages{
		access: h.access, catalog: h.catalog, offerer: h.offerer, out: h.out, reader: h.reader, stepLogs: h.stepLogs,
		facts: s.Facts, repos: s.Repos,
	}
	h.roots = &rootPages{catalog: h.catalog, offerer: h.offerer, out: h.out, reader: h.reader, facts: s.Facts, inventory: s.Roots}
	h.history = &historyPages{catalog: h.catalog, out: h.out, reader: h.reader, facts: s.Facts, inbox: s.Deliveries, log: s.Log}
	h.streams = &eventStreams{access: h.access, closing: s.Closing, log: s.Log, ticks: s.Ticks}
	h.reports = &reportReceiver{facts: s.Facts, log: s.Log, reports: s.Reports, reportsToken: s.ReportsToken}
	return h
}

// pageRoutes gives each page an access check.
func (h *handlers) pageRoutes(r chi.Router) {
	a := h.access
	page := h.out.page
	r.Use(pageHeaders)
	r.Handle(pages.AssetPrefix+"*", pages.Assets())
	get := func(pattern string, check accessCheck, handler http.HandlerFunc) {
		r.Get(pattern, a.allow(check, handler))
	}
	run := a.readerOf(a.repoOfRun)
	report := a.readerOf(a.repoOfReport)
	get("/", a.filtered, page(h.overview.home))
	get("/repository", a.readerOf(repoOfQuery), page(h.pulls.repository))
	get("/pull", a.readerOf(repoOfQuery), page(h.pulls.pull))
	get("/roots", a.filtered, page(h.roots.roots))
	get("/graph", a.filtered, page(h.roots.roots))
	get("/root", a.readerOf(repoOfQuery), page(h.roots.root))
	get("/repairs/{place}/{id}", a.readerOf(repoOfRepair), page(h.runs.repair))
	get("/repairs/{place}/{id}/plans/{pass}", a.readerOf(repoOfRepair), page(h.runs.repairPlan))
	get("/runs", a.filtered, page(h.overview.runs))
	get("/runs/{id}", run, page(h.runs.run))
	get("/runs/{id}/events", run, h.streams.follow(run, h.catalog.ofRun))
	get("/runs/{id}/plans/{pass}", run, page(h.runs.passPlan))
	get("/reports/{id}", report, page(h.runs.reported))
	get("/reports/{id}/events", report, h.streams.follow(report, h.catalog.ofReport))
	get("/plans/{id}", a.readerOf(a.repoOfPlan), page(h.pulls.plan))
	get("/logs/{key:[0-9a-f]+}", a.logReader, page(h.stepLogs.logs))
	get("/logs/{key:[0-9a-f]+}/{id}", a.logReader, h.stepLogs.stepLog)
	get("/gates", a.filtered, page(h.overview.gates))
	get("/deliveries", a.filtered, page(h.history.deliveries))
	get("/deliveries/{id}", a.readerOf(a.repoOfDelivery), page(h.history.delivery))
	get("/changes", a.filtered, h.history.changes)
	get("/changes.csv", a.filtered, h.history.downloadChanges)
	get("/audit", a.filtered, page(h.history.audit))
	get("/metrics", operatorOnly, func(w http.ResponseWriter, r *http.Request) { h.metrics.ServeHTTP(w, r) })
	if a.signIn == nil {
		return
	}
	r.Get("/auth/sign-in", a.beginSignIn)
	r.Get(signin.CallbackPath, a.finishSignIn)
	// Browsers reuse a password for the directory that asked for it, so this is at the top level.
	r.Get("/operator", a.signInOperator)
	r.Post("/auth/sign-out", a.allow(anyViewer, a.signOut))
	r.Post("/onboard", a.allow(anyViewer, h.buttons.pressOnboard))
	r.Post("/plans/{id}/{action:(?:approve|waive)}", a.allow(a.readerOf(a.repoOfPlan), h.buttons.pressOnPlan))
	r.Post("/runs/{id}/{action:(?:cancel|retry|approve|waive|freeze|unfreeze)}", a.allow(run, h.buttons.pressOnRun))
	r.Post("/roots/{action:(?:freeze|unfreeze|drift)}", a.allow(a.readerOf(repoOfQuery), h.buttons.pressOnRoots))
	r.Post("/repairs/{place}/{id}/{action:(?:approve|waive)}", a.allow(a.readerOf(repoOfRepair), h.buttons.pressOnRepair))
	r.Post("/pulls/{id}/{action:(?:cancel|retry|resume)}", a.allow(a.readerOf(repoOfForm), h.buttons.pressOnPull))
}

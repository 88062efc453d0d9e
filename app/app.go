// Package app wires the server from its parts, and does the I/O around engine's decisions. It may import everything;
// only cmd imports it. This file lists the parts, and each wire function builds one area.
package app

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/google/uuid"

	"github.com/chant-bot/chant/app/config"
	"github.com/chant-bot/chant/app/internal/host/builtin"
	"github.com/chant-bot/chant/app/internal/host/stage"
	"github.com/chant-bot/chant/app/internal/loop/hosting"
	"github.com/chant-bot/chant/app/internal/loop/reconciling"
	"github.com/chant-bot/chant/app/internal/server/credentials"
	"github.com/chant-bot/chant/app/internal/server/httpd"
	"github.com/chant-bot/chant/app/internal/server/jobs"
	"github.com/chant-bot/chant/app/internal/server/logs"
	"github.com/chant-bot/chant/app/internal/server/metrics"
	"github.com/chant-bot/chant/app/internal/server/notify"
	"github.com/chant-bot/chant/app/internal/server/storage"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/drivers/exec"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/sql/store"
)

// Server is the whole program as a service. It has what lasts as long as the process, and the current service.
type Server struct {
	version string
	metrics *metrics.Metrics
	log     *slog.Logger
	lock    *exec.FileLock
	db      *store.DB
	runner  *jobs.Runner
	inbox   *store.Inbox
	slots   slots
	clones  *clones // nil before a forge is connected

	current atomic.Pointer[service]
	// announcing is locked while the rules in the database and the current service are swapped, so that a reader never
	// sees them differ.
	announcing sync.RWMutex
	// connected is closed once a service has a forge.
	connected chan struct{}
	// refused says why the last reload changed nothing. It is nil after one that worked.
	refused atomic.Pointer[httpd.RefusedReload]
}

// service has the parts that are wired from one version of the settings. A request or a job keeps the service that it
// began with, even across a reload.
type service struct {
	*Server

	config  *config.Config
	forges  connections // nil before the setup, as are wall, sites, jobs and groups
	wall    exec.Wall
	sites   *sites
	jobs    *jobs.Jobs
	groups  *groupEnder
	handler http.Handler
	// closing is closed when the service takes no more requests.
	closing chan struct{}
	close   func()
}

func newServer(version string, log *slog.Logger) *Server {
	return &Server{version: version, metrics: metrics.New(version), log: slog.New(logs.Handler(log.Handler())), connected: make(chan struct{})}
}

// New opens the state directory and wires the parts. Nothing runs before Serve.
func New(ctx context.Context, c *config.Config, version string, log *slog.Logger) (*Server, error) {
	s := newServer(version, log)
	first, err := s.check(ctx, c, s.counted)
	if err != nil {
		return nil, err
	}
	if err := s.open(ctx, c); err != nil {
		return nil, err
	}
	if err = first.wire(ctx); err == nil {
		err = s.use(ctx, first)
	}
	if err != nil {
		return nil, errors.Join(err, s.release())
	}
	return s, nil
}

// counted returns a transport that counts the requests to a forge's API in the metrics.
func (s *Server) counted(forge engine.Instance) http.RoundTripper {
	return s.metrics.Transport(forge, http.DefaultTransport)
}

// check returns a service whose settings have passed the startup checks. It is not wired yet.
func (s *Server) check(ctx context.Context, c *config.Config, through via) (*service, error) {
	wall, forges, err := preflight(ctx, c, through)
	if err != nil {
		return nil, err
	}
	closing := make(chan struct{})
	return &service{Server: s, config: c, forges: forges, wall: wall, closing: closing, close: sync.OnceFunc(func() { close(closing) })}, nil
}

// wire makes the parts. It starts nothing, so a failure leaves the current service as it is.
func (s *service) wire(ctx context.Context) error {
	c := s.config
	where, err := s.wireSites(ctx)
	if err != nil {
		return err
	}
	kept := storage.New(s.db, time.Now)
	drivers := newDrivers(c, s.wall, s.slots)
	issuer := newIssuer(c, s.db, s.log)
	if needsIssuer(c) {
		if err := errors.Join(issuer.Prepare(ctx), keyIsPrivate(ctx, c)); err != nil {
			return err
		}
	}
	if !isClosed(s.connected) { // only at first: later, a journal may be that of a running apply
		if err := s.lookForGroups(ctx, drivers); err != nil {
			return err
		}
	}
	readers := &credentials.ModuleTokens{Listed: c.Modules(), Forge: where.forges.For, Now: time.Now}
	st := &stage.Stage{
		Drivers: drivers, Credentials: rootCredentials{configuredCredentials{c, s.inForce, where.listedAs, s.log}, issuer, s.Server, readers}, Dir: filepath.Join(c.StateDir, "runs"),
		Version: s.version, DefaultEnv: c.DefaultEnv, Now: time.Now, NewID: uuid.NewString, Fault: s.fault, Kinds: builtin.Kinds(),
		CompareKey: where.clones.compareKey,
	}
	notIsolated := s.wall.Name() == exec.WallNone
	s.sites = where
	s.groups = &groupEnder{drivers: drivers, sites: where, facts: kept, stage: st, log: s.log}
	s.jobs = s.wireJobs(where, kept, st, notIsolated)
	s.handler, err = s.wireHTTP(ctx, where, kept, drivers, notIsolated)
	return err
}

// fault logs an internal error, and returns a short reference that users are shown in place of its text.
func (s *Server) fault(ctx context.Context, err error) (ref string) {
	ref = uuid.NewString()[:8]
	s.log.ErrorContext(ctx, "internal error", "ref", ref, "error", err)
	return ref
}

// serverLock is held in the state directory by the server that uses it.
const serverLock = "server.lock"

// open takes the state directory for this process, and opens the database and the queue. Its settings need a restart.
func (s *Server) open(ctx context.Context, c *config.Config) (err error) {
	for _, dir := range []string{"", "clones", "runs", "locks"} {
		if err := os.MkdirAll(filepath.Join(c.StateDir, dir), 0o700); err != nil {
			return fmt.Errorf("opening the state directory: %w", err)
		}
	}
	if err := s.takeState(ctx, c.StateDir); err != nil {
		return err
	}
	s.removeLeftovers(ctx)
	s.db, err = store.Open(ctx, c.DataSource())
	if err != nil {
		s.lock.Unlock()
		return err
	}
	s.runner, err = jobs.NewRunner(s.db, s.log, layoutOf(c), c.Workers)
	if err != nil {
		s.lock.Unlock()
		return errors.Join(err, s.db.Close())
	}
	s.inbox = store.NewInbox(s.db, s.runner.Wake())
	s.slots = newSlots(c.Workers)
	return nil
}

// release undoes open.
func (s *Server) release() error {
	defer s.lock.Unlock()
	return errors.Join(s.inbox.Close(), s.db.Close())
}

// handover is how long a starting server waits for the previous one to release the state directory.
const handover = 5 * time.Second

// takeState locks the state directory, and writes the process ID into the lock file for a second server to report.
func (s *Server) takeState(ctx context.Context, stateDir string) error {
	path := filepath.Join(stateDir, serverLock)
	short, cancel := context.WithTimeout(ctx, handover)
	defer cancel()
	lock, err := exec.LockFile(short, path)
	if errors.Is(err, context.DeadlineExceeded) {
		holder, readErr := os.ReadFile(path)
		if readErr != nil || len(holder) == 0 {
			holder = []byte("unknown")
		}
		return fmt.Errorf("another server, process %s, uses the state directory %s; stop it, or use a different stateDir", holder, stateDir)
	}
	if err != nil {
		return fmt.Errorf("locking the state directory: %w", err)
	}
	s.lock = lock
	return os.WriteFile(path, []byte(strconv.Itoa(os.Getpid())), 0o600)
}

func (s *service) wireSites(ctx context.Context) (*sites, error) {
	if err := s.openClones(ctx, s.config.StateDir); err != nil {
		return nil, err
	}
	where := &sites{
		config: s.config, forges: s.forges, db: s.db, repos: store.NewRepos(s.db), settings: store.NewSettings(s.db),
		clones: s.clones, now: time.Now, served: map[string]string{}, asked: map[string]error{},
		conflicts: map[string]string{}, log: s.log, inForce: s.inForce,
	}
	where.matches = where.newFinder()
	return where, where.recall(ctx)
}

// openClones creates the set of git clones that all services share, unless it exists already.
func (s *Server) openClones(ctx context.Context, stateDir string) error {
	if s.clones != nil {
		return nil
	}
	holder, err := holderOf(stateDir)
	if err != nil {
		return err
	}
	keys, err := loadSeals(ctx, s.db, stateDir)
	if err != nil {
		return err
	}
	s.clones = newClones(stateDir, holder)
	s.clones.seals = keys
	s.clones.accepted = func(repoKey string) ledger.Accepted { return acceptedLedger{s.db, repoKey} }
	return nil
}

func (s *service) wireJobs(where *sites, kept *storage.Facts, st *stage.Stage, notIsolated bool) *jobs.Jobs {
	j := &jobs.Jobs{
		Runner: s.runner, Inbox: s.inbox, DB: s.db, Facts: kept, Subjects: store.NewSubjects(s.db), Comments: store.NewComments(s.db),
		Deliveries: store.NewDeliveries(s.db), Repos: where.repos, Sites: where,
		Decode: s.forges.decode, SelfID: s.forges.self, Stage: st, RunsDir: st.Dir, Log: s.log, Metrics: s.metrics,
		Retention: s.config.Deliveries.Retention.Std(), Pools: jobs.Pools{Layout: layoutOf(s.config), Of: where.poolOf},
	}
	to := s.config.Notifications
	j.Notifier = notify.Sender{SlackURL: string(to.SlackURL.Value()), WebhookURL: string(to.WebhookURL.Value()), WebhookSecret: to.WebhookSecret.Value(), Types: to.Events}
	loop := &reconciling.Reconciler{Cache: &reconciling.Cache{}, Host: hosting.Host{
		Stage: st, Store: kept, Facts: kept, Poster: &hosting.Poster{Posts: kept, Warn: s.notTaken}, Audit: loggedAudit{kept, s.log},
		Pages: strings.TrimSuffix(s.config.ExternalURL, "/"), NotIsolated: notIsolated, Authors: &hosting.AuthorCache{}, Names: &hosting.NameCache{},
	}}
	for _, f := range s.config.Forges() {
		if f.SignIn() {
			loop.SignIn = append(loop.SignIn, f.Instance)
		}
	}
	kept.Started = loop.ApplyStarted
	j.Config = jobs.Config{
		Sweep: s.config.SweepInterval.Std(), PlanTimeout: s.config.Timeouts.Plan.Std(), ApplyTimeout: s.config.Timeouts.Apply.Std(),
		LogBytes: s.config.Logs.MaxBytes, LogRetention: s.config.Logs.Retention.Std(), DriftInterval: s.config.Drift.Interval.Std(),
		NoPlanReuse: s.config.NoPlanReuse, Parts: s.config.Workers,
	}
	j.Connect(loop)
	return j
}

// ready returns why the server cannot work now: its database, its state directory or a prerequisite is unusable. It does
// not check the forge, because a server that a load balancer took out for that would lose webhooks.
func (s *service) ready(ctx context.Context) error {
	errs := []error{under("database", s.db.Read.PingContext(ctx)), prerequisites(s.config)}
	probe, err := os.CreateTemp(s.config.StateDir, ".ready-")
	if err == nil {
		_, err = probe.WriteString("ready")
		err = errors.Join(err, probe.Close(), os.Remove(probe.Name()))
	}
	return errors.Join(append(errs, under("stateDir", err))...)
}

// notTaken logs a write that the forge rejected.
func (s *Server) notTaken(ctx context.Context, what string, err error) {
	s.log.WarnContext(ctx, "the forge rejected a write", "what", what, "error", err)
}

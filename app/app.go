// Package app is the shell: it fetches, lets engine decide and acts. It may
// import everything; only cmd imports it. This file is the server's list of
// parts; each wire function makes one area.
package app

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"github.com/google/uuid"

	"github.com/chant-bot/chant/app/config"
	"github.com/chant-bot/chant/app/facts"
	"github.com/chant-bot/chant/app/internal/host/builtin"
	"github.com/chant-bot/chant/app/internal/host/modules"
	"github.com/chant-bot/chant/app/internal/host/stage"
	"github.com/chant-bot/chant/app/internal/loop/hosting"
	"github.com/chant-bot/chant/app/internal/loop/posting"
	"github.com/chant-bot/chant/app/internal/loop/reconciling"
	"github.com/chant-bot/chant/app/internal/server/notify"
	"github.com/chant-bot/chant/app/jobs"
	"github.com/chant-bot/chant/app/logs"
	"github.com/chant-bot/chant/app/metrics"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/drivers/exec"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/sql/store"
)

// Server is the whole program as a service.
type Server struct {
	config  *config.Config
	forges  connections
	wall    string // around planned code, by name
	metrics *metrics.Metrics
	log     *slog.Logger
	db      *store.DB
	jobs    *jobs.Jobs
	inbox   *store.Inbox
	http    *http.Server
	lock    *exec.FileLock
	groups  *groupEnder
}

// New opens the state directory and wires the parts. Nothing runs before Run.
func New(ctx context.Context, c *config.Config, version string, log *slog.Logger) (*Server, error) {
	s := &Server{config: c, metrics: metrics.New(version), log: slog.New(logs.Handler(log.Handler()))}
	var wall exec.Wall
	var err error
	counted := func(forge engine.Instance) http.RoundTripper {
		return s.metrics.Transport(forge, http.DefaultTransport)
	}
	if wall, s.forges, err = preflight(ctx, c, counted); err != nil {
		return nil, err
	}
	s.wall = wall.Name()
	if err := s.openState(ctx); err != nil {
		return nil, err
	}
	s.removeLeftovers(ctx)
	where, err := s.wireSites(ctx)
	if err != nil {
		return nil, err
	}
	kept := facts.New(s.db, time.Now)
	drivers := newDrivers(c, wall)
	if err := s.lookForGroups(ctx, drivers); err != nil {
		return nil, err
	}
	issuer := newIssuer(c, s.db, s.log)
	if needsIssuer(c) {
		if err := errors.Join(issuer.Prepare(ctx), keyIsPrivate(ctx, c)); err != nil {
			return nil, err
		}
	}
	readers := &modules.Tokens{Listed: c.Modules(), Forge: where.forges.For, Now: time.Now}
	st := &stage.Stage{
		Drivers: drivers, Credentials: rootCredentials{credentials{c, where.listedAs, s.log}, issuer, s.db, readers}, Dir: filepath.Join(c.StateDir, "runs"),
		Version: version, DefaultEnv: c.DefaultEnv, Now: time.Now, NewID: uuid.NewString, Fault: s.fault, Kinds: builtin.Kinds(),
		CompareKey: where.clones.compareKey,
	}
	s.groups = &groupEnder{drivers: drivers, sites: where, facts: kept, stage: st, log: s.log, every: c.SweepInterval.Std()}
	notIsolated := s.wall == exec.WallNone
	if s.jobs, err = s.wireJobs(where, kept, st, notIsolated); err != nil {
		return nil, err
	}
	s.inbox = store.NewInbox(s.db, s.jobs.Wake())
	s.jobs.Inbox = s.inbox
	s.http, err = s.wireHTTP(ctx, where, kept, drivers, notIsolated)
	return s, err
}

// fault keeps the text of an error that people see the reference of.
func (s *Server) fault(ctx context.Context, err error) (ref string) {
	ref = uuid.NewString()[:8]
	s.log.ErrorContext(ctx, "internal error", "ref", ref, "error", err)
	return ref
}

// serverLock is held in the state directory by the server that uses it.
const serverLock = "server.lock"

// openState takes the state directory for this process and opens the database.
func (s *Server) openState(ctx context.Context) error {
	for _, dir := range []string{"", "clones", "runs", "locks"} {
		if err := os.MkdirAll(filepath.Join(s.config.StateDir, dir), 0o700); err != nil {
			return fmt.Errorf("opening the state directory: %w", err)
		}
	}
	if err := s.takeState(ctx); err != nil {
		return err
	}
	var err error
	s.db, err = store.Open(ctx, s.config.DataSource())
	return err
}

// handover is how long a server waits for the one before it to end.
const handover = 5 * time.Second

// takeState locks the state directory for this process, and writes its number
// into the lock for one that comes too late.
func (s *Server) takeState(ctx context.Context) error {
	path := filepath.Join(s.config.StateDir, serverLock)
	short, cancel := context.WithTimeout(ctx, handover)
	defer cancel()
	lock, err := exec.LockFile(short, path)
	if errors.Is(err, context.DeadlineExceeded) {
		holder, readErr := os.ReadFile(path)
		if readErr != nil || len(holder) == 0 {
			holder = []byte("unknown")
		}
		return fmt.Errorf("another server, process %s, uses the state directory %s; stop it, or use a different stateDir", holder, s.config.StateDir)
	}
	if err != nil {
		return fmt.Errorf("locking the state directory: %w", err)
	}
	s.lock = lock
	return os.WriteFile(path, []byte(strconv.Itoa(os.Getpid())), 0o600)
}

func (s *Server) wireSites(ctx context.Context) (*sites, error) {
	holder, err := holderOf(s.config.StateDir)
	if err != nil {
		return nil, err
	}
	where := &sites{
		config: s.config, forges: s.forges, db: s.db, repos: store.NewRepos(s.db), settings: store.NewSettings(s.db),
		clones: newClones(s.config.StateDir, holder), now: time.Now, served: map[string]string{}, asked: map[string]error{},
		conflicts: map[string]string{}, log: s.log,
	}
	where.matches = where.newFinder()
	where.clones.accepted = func(repoKey string) ledger.Accepted { return acceptedLedger{s.db, repoKey} }
	where.clones.seal, err = sealKey().load(ctx, where.settings, s.config.StateDir)
	return where, errors.Join(err, s.announceRules(ctx), where.recall(ctx))
}

func (s *Server) wireJobs(where *sites, kept *facts.Facts, st *stage.Stage, notIsolated bool) (*jobs.Jobs, error) {
	j := &jobs.Jobs{
		DB: s.db, Facts: kept, Subjects: store.NewSubjects(s.db), Comments: store.NewComments(s.db),
		Deliveries: store.NewDeliveries(s.db), Repos: where.repos, Sites: where,
		Decode: s.forges.decode, SelfID: s.forges.self, Stage: st, RunsDir: st.Dir, Log: s.log, Metrics: s.metrics,
		Retention: s.config.Deliveries.Retention.Std(), Pools: jobs.Pools{Layout: layoutOf(s.config), Of: where.poolOf},
	}
	to := s.config.Notifications
	j.Notifier = notify.Sender{SlackURL: string(to.SlackURL.Value()), WebhookURL: string(to.WebhookURL.Value()), WebhookSecret: to.WebhookSecret.Value(), Types: to.Events}
	j.Reconciler = &reconciling.Reconciler{Cache: &reconciling.Cache{}, Host: hosting.Host{
		Stage: st, Store: kept, Queue: j, Requests: j, Poster: &posting.Poster{Posts: kept, Warn: s.notTaken}, Audit: loggedAudit{kept, s.log},
		Pages: strings.TrimSuffix(s.config.ExternalURL, "/"), NotIsolated: notIsolated, Authors: &hosting.AuthorCache{}, Names: &hosting.NameCache{},
	}}
	for _, f := range s.config.Forges() {
		if f.SignIn() {
			j.Reconciler.SignIn = append(j.Reconciler.SignIn, f.Instance)
		}
	}
	kept.Started = j.Reconciler.ApplyStarted
	return j, j.Open(jobs.Config{
		Settles: 8, Plans: jobs.Places(s.config.Workers), Applies: jobs.Places(s.config.Workers), Parts: s.config.Workers,
		Sweep: s.config.SweepInterval.Std(), PlanTimeout: s.config.Timeouts.Plan.Std(), ApplyTimeout: s.config.Timeouts.Apply.Std(),
		LogBytes: s.config.Logs.MaxBytes, LogRetention: s.config.Logs.Retention.Std(), DriftInterval: s.config.Drift.Interval.Std(),
		NoPlanReuse: s.config.NoPlanReuse,
	})
}

// ready tells what keeps the server from working now: what it found at its start,
// and may have gone since. That the forge cannot be reached is not among it: a
// server taken off the net for that would lose deliveries.
func (s *Server) ready(ctx context.Context) error {
	errs := []error{under("database", s.db.Read.PingContext(ctx)), prerequisites(s.config)}
	probe, err := os.CreateTemp(s.config.StateDir, ".ready-")
	if err == nil {
		_, err = probe.WriteString("ready")
		err = errors.Join(err, probe.Close(), os.Remove(probe.Name()))
	}
	return errors.Join(append(errs, under("stateDir", err))...)
}

// Serve answers requests and runs jobs until ctx is done. It then starts no further step,
// and returns once the steps that are applying have ended.
func (s *Server) Serve(ctx context.Context, listener net.Listener) (err error) {
	if err := s.jobs.Start(context.WithoutCancel(ctx)); err != nil {
		return err
	}
	endGroups := s.groups.start(ctx)
	defer s.maintainClones(ctx)()
	defer s.atEachSweep(ctx, s.removeLeftovers)() // an apply that outlived the last server keeps its files until it ends
	served := make(chan error, 1)
	go func() { served <- s.http.Serve(listener) }()
	s.log.Info("serving", "address", listener.Addr().String(), "repositories", s.config.Repositories,
		"terraform", s.config.Terraform, "isolation", s.wall, "state", s.config.StateDir, "pool", s.config.Pool)
	select {
	case err = <-served:
	case <-ctx.Done():
	}
	s.jobs.FinishSteps(ctx)
	s.log.Info("stopping; unfinished jobs resume at the next start", "wait", stopGrace)
	endGroups()
	return errors.Join(err, s.close(context.WithoutCancel(ctx)))
}

// notTaken logs what the forge does not let us say.
func (s *Server) notTaken(ctx context.Context, what string, err error) {
	s.log.WarnContext(ctx, "the forge rejected a write", "what", what, "error", err)
}

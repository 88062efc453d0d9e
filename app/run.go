package app

import (
	"context"
	"errors"
	"net"
	"net/http"
	"time"

	"github.com/chant-bot/chant/app/config"
)

// stopGrace is how long requests and jobs may take to end before they are cancelled. No apply runs by then.
const stopGrace = 5 * time.Second

// Serve answers requests and runs jobs until ctx is done. It then starts no further step,
// and returns once the steps that are applying have ended.
func (s *Server) Serve(ctx context.Context, listener net.Listener) error {
	return s.run(ctx, listener, func(context.Context) {})
}

// run is Serve with a task that reloads the settings until its context ends.
func (s *Server) run(ctx context.Context, listener net.Listener, reload func(context.Context)) (err error) {
	defer func() { err = errors.Join(err, s.release()) }()
	w := &work{Server: s, address: listener.Addr().String()}
	awaited := s.connected
	if isClosed(awaited) { // start the queue before the first request, which may need it
		awaited = nil
		if err := w.start(ctx); err != nil {
			return err
		}
	}
	server := &http.Server{Handler: http.HandlerFunc(s.serveHTTP), ReadHeaderTimeout: 10 * time.Second, ReadTimeout: time.Minute, IdleTimeout: 2 * time.Minute}
	served := make(chan error, 1)
	go func() { served <- server.Serve(listener) }()
	stopReloads := background(ctx, reload)
	for err == nil && ctx.Err() == nil {
		select {
		case <-awaited:
			awaited = nil
			err = w.start(ctx)
		case err = <-served:
		case <-ctx.Done():
		}
	}
	s.runner.FinishSteps(ctx)
	stopReloads()
	s.log.Info("stopping; unfinished jobs resume at the next start", "wait", stopGrace)
	grace, cancel := context.WithTimeout(context.WithoutCancel(ctx), stopGrace)
	defer cancel()
	s.current.Load().close()
	return errors.Join(err, shutDown(grace, server), w.stop(grace))
}

func (s *Server) serveHTTP(w http.ResponseWriter, r *http.Request) {
	s.current.Load().handler.ServeHTTP(w, r)
}

func shutDown(ctx context.Context, server *http.Server) error {
	err := server.Shutdown(ctx)
	if errors.Is(err, context.DeadlineExceeded) { // a slow client must not fail the stop
		return server.Close()
	}
	return err
}

// work is what runs once a forge is connected: the queue, and the upkeep of this machine.
type work struct {
	*Server

	address    string
	stopUpkeep func() // nil before start
}

func (w *work) start(ctx context.Context) error {
	if err := w.runner.Start(context.WithoutCancel(ctx)); err != nil {
		return err
	}
	w.stopUpkeep = background(ctx, w.keepUp)
	w.current.Load().logServing(w.address)
	return nil
}

func (w *work) stop(ctx context.Context) error {
	if w.stopUpkeep == nil {
		return nil
	}
	w.stopUpkeep()
	return w.runner.Stop(ctx)
}

func (s *service) logServing(address string) {
	s.log.Info("serving", "address", address, "repositories", s.config.Repositories,
		"terraform", s.config.Terraform, "isolation", s.wall.Name(), "state", s.config.StateDir, "pool", s.config.Pool)
}

// inForce returns the settings that new work gets.
func (s *Server) inForce() *config.Config { return s.current.Load().config }

// use gives new requests and jobs to a wired service. With an error, nothing has changed.
func (s *Server) use(ctx context.Context, next *service) error {
	s.announcing.Lock()
	defer s.announcing.Unlock()
	if next.jobs != nil {
		if err := next.announceRules(ctx); err != nil {
			return err
		}
	}
	for _, c := range next.forges {
		s.clones.authorize(c.instance, next.sites.gitAuth)
	}
	last := s.current.Swap(next)
	if last != nil {
		last.forges.follow(next.forges)
		last.close() // end the live streams, so that browsers reconnect under the new settings
	}
	if next.jobs == nil {
		s.runner.Pause()
		return nil
	}
	s.runner.Use(next.jobs)
	if !isClosed(s.connected) {
		close(s.connected)
	}
	return nil
}

func isClosed(c <-chan struct{}) bool {
	select {
	case <-c:
		return true
	default:
		return false
	}
}

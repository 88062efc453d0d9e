package app

import (
	"context"
	"errors"
	"time"
)

// stopGrace is how long requests and jobs may take to end before they are cancelled. No apply runs by then.
const stopGrace = 5 * time.Second

func (s *Server) close(ctx context.Context) error {
	defer s.lock.Unlock()
	ctx, cancel := context.WithTimeout(ctx, stopGrace)
	defer cancel()
	err := s.http.Shutdown(ctx)
	if errors.Is(err, context.DeadlineExceeded) { // a slow client must not fail the stop
		err = s.http.Close()
	}
	return errors.Join(err, s.inbox.Close(), s.jobs.Stop(ctx), s.db.Close())
}

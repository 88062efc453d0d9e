package exercise

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/chant-bot/chant/app/internal/install/doctor"
	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/forges"
)

// step is one check. If waitsFor is set, do must only read, and is polled until it returns a result.
type step struct {
	name, waitsFor string
	do             func(context.Context) (result, error)
	limit          time.Duration // replaces the timeout
	fix            string        // default advice if the step fails
}

// result is how a step ended. Without a status, it describes a wait that goes on.
type result struct {
	status       doctor.Status
	message, fix string
}

func passed(format string, args ...any) result {
	return result{status: doctor.OK, message: fmt.Sprintf(format, args...)}
}

func failed(format string, args ...any) result {
	return result{status: doctor.Failed, message: fmt.Sprintf(format, args...)}
}

func pending(format string, args ...any) result { return result{message: fmt.Sprintf(format, args...)} }

func (r result) fixBy(fix string) result {
	r.fix = fix
	return r
}

func (s step) run(ctx context.Context, timeout time.Duration, progress func(string)) result {
	s.limit = cmp.Or(s.limit, timeout)
	ctx, cancel := context.WithTimeout(ctx, s.limit)
	defer cancel()
	got := s.try(ctx)
	if got.status == "" {
		got = s.wait(ctx, got, progress)
	}
	if got.status == doctor.Failed {
		got.fix = cmp.Or(got.fix, s.fix)
	}
	return got
}

// try calls do once. A step that polls ignores errors, except a missing permission.
func (s step) try(ctx context.Context) result {
	got, err := s.do(ctx)
	_, forbidden := errors.AsType[*forges.Forbidden](err)
	switch {
	case err == nil:
		return got
	case s.waitsFor == "":
		return failed("%v", err)
	case forbidden:
		return failed("%v", err).fixBy("run `chant doctor`, which checks chant's permissions")
	}
	return pending("%v", err).fixBy("check that this machine reaches the forge and the database, and run the exercise again")
}

// maxPause keeps a long wait from using up the rate limit, which the server shares.
const maxPause = 3 * time.Second

func (s step) wait(ctx context.Context, last result, progress func(string)) result {
	progress(note.Plain(fmt.Sprintf("waiting up to %s for %s: %s", s.limit, s.waitsFor, last.message)))
	for pause := 100 * time.Millisecond; last.status == ""; pause = min(pause*5/4, maxPause) {
		select {
		case <-ctx.Done():
			return failed("waited %s for %s: %s", s.limit, s.waitsFor, last.message).fixBy(last.fix)
		case <-time.After(pause):
		}
		// An error that the deadline caused would hide the real state.
		if got := s.try(ctx); ctx.Err() == nil {
			last = got
		}
	}
	return last
}

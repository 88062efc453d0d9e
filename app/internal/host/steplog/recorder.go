// Package steplog redacts and stores the output of plans and applies, and renders
// Terraform's text plans in the background.
package steplog

import (
	"context"
	"crypto/sha256"
	"database/sql"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/chant-bot/chant/app/internal/host/runctl"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/sql/store"
)

// Subject is what a log page is about. Its key does not depend on a stored plan or
// run, so a status can link to the page before the job starts.
type Subject struct{ Key, Title, RepoKey string }

// OfPlan is the subject of all plans of one head of a pull request.
func OfPlan(repo engine.Repo, number int, head string) Subject {
	return Subject{
		RepoKey: repo.Key(),
		Key:     key(fmt.Sprintf("plan %q %d %s", repo.Key(), number, head)),
		Title:   fmt.Sprintf("Plan of %s#%d at %s", repo.FullName(), number, project.Short(head)),
	}
}

// OfApply is the subject of all applies of one commit to an environment and project.
func OfApply(repo engine.Repo, env, projectName, commit string) Subject {
	return Subject{
		RepoKey: repo.Key(),
		Key:     key(fmt.Sprintf("apply %q %q %q %s", repo.Key(), env, projectName, commit)),
		Title:   fmt.Sprintf("Apply of %s at %s to %s", repo.FullName(), project.Short(commit), env),
	}
}

func key(text string) string { return fmt.Sprintf("%.12x", sha256.Sum256([]byte(text))) }

// Path is the address of the subject's page on the server.
func (s Subject) Path() string { return "/logs/" + s.Key }

// flushDelay is how long output waits to be stored.
const flushDelay = time.Second

// Recorder stores step logs in the background, so that no step waits for the database.
type Recorder struct {
	db    *store.DB
	limit atomic.Int64
	dirty chan struct{}

	mu    sync.Mutex // guards steps, and their pending and closed
	steps []*step
}

// NewRecorder returns a recorder that stores at most limit bytes of each step.
func NewRecorder(db *store.DB, limit int) *Recorder {
	r := &Recorder{db: db, dirty: make(chan struct{}, 1)}
	r.SetLimit(limit)
	return r
}

// SetLimit changes the limit for the steps that start from now on.
func (r *Recorder) SetLimit(limit int) { r.limit.Store(int64(limit)) }

// Open starts the log of a step.
func (r *Recorder) Open(subject Subject, title string) runctl.StepLog {
	s := &step{recorder: r, limit: int(r.limit.Load()), unsaved: true, row: store.StepLog{Key: subject.Key, RepoKey: subject.RepoKey, Subject: subject.Title, Title: title, Started: time.Now()}}
	r.change(func() { r.steps = append(r.steps, s) })
	return s
}

func (r *Recorder) change(do func()) {
	r.mu.Lock()
	defer r.mu.Unlock()
	do()
	r.wake()
}

func (r *Recorder) wake() {
	select {
	case r.dirty <- struct{}{}:
	default:
	}
}

// Start stores output until stop is called, which stores the rest.
func (r *Recorder) Start(ctx context.Context, log *slog.Logger) (stop func()) {
	stopping := make(chan struct{})
	var running sync.WaitGroup
	running.Go(func() {
		for last := false; !last; {
			select {
			case <-r.dirty:
			case <-stopping:
			}
			select {
			case <-time.After(flushDelay):
			case <-stopping:
				last = true
			}
			if err := r.flush(ctx); err != nil {
				log.WarnContext(ctx, "cannot store step logs", "error", err)
				r.wake()
			}
		}
	})
	return func() { close(stopping); running.Wait() }
}

// flush stores what changed. After an error, the next call stores it.
func (r *Recorder) flush(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), 10*time.Second)
	defer cancel()
	r.mu.Lock()
	steps := slices.Clone(r.steps)
	r.mu.Unlock()
	for _, s := range steps {
		s.takePending()
	}
	steps = slices.DeleteFunc(steps, func(s *step) bool { return !s.unsaved })
	if len(steps) == 0 {
		return nil
	}
	ids := make([]int64, len(steps))
	err := r.db.InLazyTx(ctx, func(tx *sql.Tx) (err error) {
		for i := 0; err == nil && i < len(steps); i++ {
			ids[i], err = store.NewStepLogs(r.db).Save(ctx, tx, steps[i].row, steps[i].chunk)
		}
		return err
	})
	if err != nil {
		return err
	}
	for i, s := range steps {
		s.row.ID, s.chunk, s.unsaved = ids[i], "", false
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.steps = slices.DeleteFunc(r.steps, func(s *step) bool { return s.row.Done })
	return nil
}

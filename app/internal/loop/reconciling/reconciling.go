// Package reconciling is the server's loop. For a pull request or a branch it reads the facts, publishes the notes and
// statuses, and queues the jobs that are due. Running it twice changes nothing the second time.
//
// Plans are separate jobs, because a reconciliation has a time limit and holds the pull request's lock. To
// save requests, a job passes what it has just read to the next one (cache.go). An apply never uses that.
package reconciling

import (
	"github.com/chant-bot/chant/app/internal/host/stage"
	"github.com/chant-bot/chant/app/internal/loop/cijob"
	"github.com/chant-bot/chant/app/internal/loop/commands"
	"github.com/chant-bot/chant/app/internal/loop/gather"
	"github.com/chant-bot/chant/app/internal/loop/hosting"
	"github.com/chant-bot/chant/app/internal/loop/publish"
	"github.com/chant-bot/chant/app/internal/repository"
)

// Reconciler reconciles pull requests and branches.
type Reconciler struct {
	hosting.Host

	Cache *Cache
}

// place is one workspace project in one environment. Each has its own plans, applies and statuses.
type place = repository.StatusPlace

// ForJob returns the reconciler of a CI job or a poller.
func ForJob(st *stage.Stage, job hosting.Job) *Reconciler {
	return &Reconciler{Host: *cijob.For(st, job).Host, Cache: &Cache{}}
}

// In returns the reconciler for a job of one environment, which plans and reports on no other. "" stands for all.
func (r *Reconciler) In(env string) *Reconciler {
	job := *r
	job.OnlyEnv = env
	return &job
}

// Reader returns the reader of facts about pull requests and merges.
func (r *Reconciler) Reader() gather.Reader { return gather.Reader{Host: &r.Host} }

func (r *Reconciler) write() publish.Writer { return publish.Writer{Host: &r.Host} }

// Commands returns the handler of comments and buttons.
func (r *Reconciler) Commands() commands.Handler { return commands.Handler{Host: &r.Host} }

// CI returns the runner for the environments that CI jobs plan and apply.
func (r *Reconciler) CI() cijob.Runner { return cijob.Runner{Host: &r.Host} }

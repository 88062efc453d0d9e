// Package exercise takes one change through a scratch repository on the operator's forge.
// It only proposes and watches: a person approves and merges, and the running server plans and applies.
package exercise

import (
	"context"
	"crypto/rand"
	"os"
	"strings"
	"time"

	"github.com/chant-bot/chant/app/config"
	"github.com/chant-bot/chant/app/internal/install/doctor"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/drivers/git"
	"github.com/chant-bot/chant/forges"
	"github.com/chant-bot/chant/sql/store"
)

// Exercise has the server's settings and connections.
type Exercise struct {
	Config     *config.Config
	Forge      func(context.Context, engine.Repo) (forges.Forge, error)
	GitAuth    func(engine.Repo) git.Auth
	Deliveries store.Deliveries
	// AddWebhook creates the server's webhook in a repository. One that the settings match only by a pattern may have
	// none yet.
	AddWebhook func(context.Context, engine.Repo) error
	// Recorder is the transport of Forge.
	Recorder *Recorder
	// Wait limits the wait for the first webhook, and Timeout every other step.
	Wait, Timeout time.Duration
	Progress      func(text string)
}

// run is the state of one exercise.
type run struct {
	*Exercise

	id, dir  string
	name     string // as the operator wrote it
	client   repository.Client
	info     forges.RepoInfo
	login    string // chant's own
	declared bool   // an earlier exercise has merged the declaration
	pushed   []string
	inbox    inbox
	change   engine.Change
	question engine.CommentRef
	report   Report
}

// Run exercises a served repository. It stops at the first step that fails.
func (e *Exercise) Run(ctx context.Context, name string) (Report, error) {
	dir, err := os.MkdirTemp("", "chant-exercise-")
	if err != nil {
		return Report{}, err
	}
	defer os.RemoveAll(dir)
	r := &run{Exercise: e, id: strings.ToLower(rand.Text()[:12]), dir: dir, name: name}
	ok := r.take(ctx, r.firstSteps()...)
	if ok && !r.declared {
		ok = r.take(ctx, r.setupSteps()...)
	}
	if ok {
		r.take(ctx, r.changeSteps()...)
	}
	if r.inbox.testPush { // also after a failure, which a missing event may explain
		r.take(ctx, step{name: "webhooks", do: r.listWebhooks, fix: "check the server's database"})
	}
	if len(r.pushed) > 0 {
		fix := "delete these refs if they exist: " + strings.Join(r.pushed, " ")
		r.take(context.WithoutCancel(ctx), step{name: "cleanup", do: r.removeRefs, limit: pushTime, fix: fix})
	}
	if r.client.Clone != nil {
		r.client.Clone.Close()
	}
	r.report.Responses = e.Recorder.Responses()
	return r.report, nil
}

// take runs steps in order, and reports whether none failed.
func (r *run) take(ctx context.Context, steps ...step) bool {
	for _, s := range steps {
		start := time.Now()
		result := s.run(ctx, r.Timeout, r.Progress)
		r.report.add(r.name, s.name, result, time.Since(start))
		if result.status == doctor.Failed {
			return false
		}
	}
	return true
}

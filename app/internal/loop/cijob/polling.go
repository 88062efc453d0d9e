package cijob

// This file decides which CI stages are due by polling a repository, for `chant ci serve`.

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/chant-bot/chant/app/internal/host/stage"
	"github.com/chant-bot/chant/app/internal/loop/hosting"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/app/internal/stages/applying"
	"github.com/chant-bot/chant/app/internal/stages/recording"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/drivers/exec"
	"github.com/chant-bot/chant/engine/green"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/rootstate"
)

// ErrReported marks the error of a stage that ended with a report, such as a failed or waiting
// apply. Running it again would give the same result.
var ErrReported = errors.New("see the report")

// PolledStages runs what a pipeline's jobs would.
type PolledStages interface {
	Plan(ctx context.Context, change engine.Change, baseTip string) error
	// Record records the commits after since. The last try records a failed plan too.
	Record(ctx context.Context, since string, lastTry bool) error
	Apply(ctx context.Context, commit string, o ApplyOptions, ifDue bool) error
}

// ApplyOptions are the flags that an apply must be resumed with.
type ApplyOptions struct {
	Gate          string `json:"gate,omitempty"`
	WaveGate      string `json:"waveGate,omitempty"`
	RequireReview bool   `json:"requireReview,omitempty"`
}

// Poller runs the stages of one workspace project in one environment.
type Poller struct {
	*stage.Stage
	hosting.Job

	Client *repository.Client
	Stages PolledStages
	Dir    string // state directory
	// OnMerge is nil if merges are only recorded.
	OnMerge *ApplyOptions
	// NoPlan leaves the plans of pull requests to a pipeline.
	NoPlan bool

	state state
	// logged identifies the waiting apply that was last logged, so that each is logged once.
	logged string
	// checksRead is true once this poll has read the checks.
	checksRead bool
}

// Open locks the state directory and reads the state.
func (p *Poller) Open(ctx context.Context) (unlock func(), err error) {
	if err := os.MkdirAll(p.Dir, 0o700); err != nil {
		return nil, fmt.Errorf("creating the state directory: %w", err)
	}
	ctx, cancel := context.WithTimeoutCause(ctx, time.Second, errors.New("another chant ci serve is using it; stop that one first"))
	defer cancel()
	lock, err := exec.LockFile(ctx, filepath.Join(p.Dir, "lock"))
	if err != nil {
		return nil, err
	}
	// The directory is often inside the checkout, and may hold a key.
	if err := errors.Join(p.load(), os.WriteFile(filepath.Join(p.Dir, ".gitignore"), []byte("*\n"), 0o600)); err != nil {
		lock.Unlock()
		return nil, err
	}
	return lock.Unlock, nil
}

// Poll runs every stage that is due, and with rerun those that failed too. It returns their
// errors, since one failure does not stop the others.
func (p *Poller) Poll(ctx context.Context, rerun bool) []error {
	s := p.Client // a client caches what it fetched
	p.Client = &repository.Client{Repo: s.Repo, Clone: s.Clone, Ledger: s.Ledger, Leases: s.Leases, Forge: s.Forge}
	p.Client.Look(ctx, p.Branch)
	p.checksRead = false
	tip, err := p.Client.TipOf(ctx, p.Branch)
	if err != nil {
		return []error{err}
	}
	d, err := p.Client.Declaration(ctx, tip)
	errs := []error{err}
	if err == nil {
		errs = []error{p.record(ctx, tip, rerun), p.tick(ctx, tip, d), p.apply(ctx, d, rerun)}
	}
	// Pull requests come last: their plans must see what was just applied.
	errs = append(append(errs, p.pulls(ctx, tip, rerun)...), p.save())
	return slices.DeleteFunc(errs, func(err error) bool { return err == nil })
}

func (p *Poller) record(ctx context.Context, tip string, rerun bool) error {
	j := &p.state.Record
	if !j.due(tip, p.Now()) && (!rerun || !j.Failed) {
		return nil
	}
	defer repository.SetSnapshot(p.Client, nil)
	return p.run(ctx, j, tip, func() error {
		err := p.Stages.Record(ctx, p.state.Tip, j.Tries >= maxTries)
		if err == nil {
			p.state.Tip = tip
		}
		return err
	})
}

func (p *Poller) tagsCommits(d *project.Declaration) bool {
	return d.Green != nil && (d.Bot == nil || d.Bot.Tick) && (p.Client.Forge != nil || d.Green.OnMerge)
}

// tick tags the commits whose checks have passed. It reads checks only while the tip has no tag, so that an idle poll makes
// no request.
func (p *Poller) tick(ctx context.Context, tip string, d *project.Declaration) error {
	if !p.tagsCommits(d) {
		return nil
	}
	tags, err := repository.TagsOf(ctx, p.Client, tip)
	if err != nil || slices.ContainsFunc(tags, func(t green.Tag) bool { return t.Commit == tip }) {
		return err
	}
	return p.tagGreen(ctx)
}

func (p *Poller) tagGreen(ctx context.Context) error {
	p.checksRead = true
	made, err := recording.TagGreenBranch(ctx, p.Stage, p.Client, p.Branch)
	for _, tag := range made {
		p.Progress("tagged " + tag.Name)
	}
	if err != nil {
		return err
	}
	if _, err := recording.PruneGreenTags(ctx, p.Stage, p.Client, p.Branch); err != nil { // it must not hold up an apply
		p.Progress("warning: " + err.Error())
	}
	return nil
}

func (p *Poller) apply(ctx context.Context, d *project.Declaration, rerun bool) error {
	options := p.OnMerge
	j := &p.state.Apply
	if options == nil && rerun {
		if options = p.state.Unfinished; options == nil {
			p.Progress(p.Dir + " has no unfinished apply to resume")
		}
	}
	if options == nil {
		return nil
	}
	job := p.Job
	job.Gate = options.Gate
	job.RequireReview = options.RequireReview
	mark, apply, err := For(p.Stage, job).JobGreen(ctx, p.Client, true)
	if err == nil && rerun {
		err = applying.EndHolds(ctx, p.Client, p.Project, p.Env, rootstate.Scope{All: true})
	}
	if err != nil || mark.Commit == "" {
		return err
	}
	key := mark.Commit + " " + mark.News
	if p.OnMerge == nil && !strings.HasPrefix(j.Key, mark.Commit) {
		return repository.Refusef("the unfinished apply is not run, because %s is now the newest green commit; add --apply-on-merge to apply that one", project.Short(mark.Commit))
	}
	apply.Requested = apply.Requested || rerun
	apply.Started = !j.due(key, p.Now())
	if !apply.Due() {
		if p.logged != key {
			p.Progress(project.Short(mark.Commit) + " is not applied: its apply failed or is waiting. Approve it, comment `chant apply`, or use --rerun-failed")
		}
		p.logged = key
		return nil
	}
	if !p.checksRead && p.tagsCommits(d) && !d.Green.OnMerge {
		// A required check may have failed since the commit was tagged.
		if err := p.tagGreen(ctx); err != nil {
			return err
		}
		return p.apply(ctx, d, rerun)
	}
	defer repository.SetSnapshot(p.Client, nil)
	p.state.Unfinished = options
	return p.run(ctx, j, key, func() error {
		err := p.Stages.Apply(ctx, mark.Commit, *options, !rerun)
		if err == nil {
			p.state.Unfinished = nil
		}
		return err
	})
}

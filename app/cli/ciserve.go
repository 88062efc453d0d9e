package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/url"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/chant-bot/chant/app/internal/loop/cijob"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/engine/drivers/exec"
	"github.com/chant-bot/chant/forges"
)

// CIServeOptions are those of `chant ci serve`.
type CIServeOptions struct {
	CommonOptions
	FollowOptions

	ApplyOnMerge    bool          `help:"Apply the newest green commit. Without it, merges are only recorded."`
	WaveGate        string        `placeholder:"GATE" help:"Apply in waves, and wait at GATE-wave-N if no approval covers a wave. Needs --apply-on-merge."`
	RequireReview   bool          `help:"Count only approvers who reviewed the pull request and did not write it."`
	Once            bool          `help:"Poll once, and exit with the code of the stages that ran."`
	RerunFailed     bool          `help:"In the first poll, run failed stages and a waiting apply again."`
	Interval        time.Duration `default:"30s" placeholder:"DURATION" help:"Time between polls. Default: 30s."`
	StateDir        string        `default:".chant/ci" placeholder:"DIR" help:"Directory for progress and resume records. Default: .chant/ci."`
	NoPlan          bool          `help:"Do not plan open pull requests."`
	PlanCredentials string        `placeholder:"FILE" help:"Make every plan with the NAME=VALUE lines in this file instead of this process's variables. Required if the poller applies with credentials."`
}

func (o CIServeOptions) check(h *Host) error {
	switch {
	case o.WaveGate != "" && !o.ApplyOnMerge:
		return Misuse("--wave-gate needs --apply-on-merge: without it nothing applies")
	case o.Interval < time.Second:
		return Misuse("--interval %s is too short; use 1s or more", o.Interval)
	case o.RequireReview && o.Forge == "":
		return Misuse("--require-review reads reviews: add --forge")
	}
	return cmp.Or(o.Run.check(h), o.Run.checkControls(o.FollowOptions), checkPassEnv(o.Run.PassEnv), o.checkPlanCredentials(h))
}

// CIServe polls the repository and runs the stages that a pipeline would, until ctx ends.
func CIServe(ctx context.Context, h *Host, o CIServeOptions) error {
	o.Forge = h.process().jobForge(o.Forge)
	o.Run.planCredentials = o.PlanCredentials
	if err := o.check(h); err != nil {
		return err
	}
	p, err := h.poller(ctx, o)
	if err != nil {
		return err
	}
	unlock, err := p.Open(ctx)
	if err != nil {
		return err
	}
	defer unlock()
	for rerun := o.RerunFailed; ; rerun = false {
		if err := exec.RemoveAbandoned(""); err != nil {
			h.out().warnf("%v", err)
		}
		code, wait := Done, o.Interval
		for _, err := range p.Poll(ctx, rerun) {
			if ctx.Err() == nil || !errors.Is(err, context.Canceled) {
				h.Report(err)
			}
			if code != Failed {
				code = CodeOf(err)
			}
			if limited, ok := errors.AsType[*forges.RateLimited](err); ok {
				wait = max(wait, limited.Until.Sub(h.Now()))
			}
		}
		if o.Once && code != Done {
			return &ExitError{Code: code}
		} else if o.Once {
			return nil
		}
		select {
		case <-ctx.Done():
			return nil
		case <-time.After(wait):
		}
	}
}

func (h *Host) poller(ctx context.Context, o CIServeOptions) (*cijob.Poller, error) {
	c, err := h.openWith(ctx, o.Forge)
	if err != nil {
		return nil, err
	}
	where, err := h.servedTarget(ctx, c, o)
	if err != nil {
		return nil, err
	}
	o.Env, o.Branch = where.env, where.branch
	if err := h.checkServed(ctx, c, o, where); err != nil {
		return nil, err
	}
	dir := filepath.Join(h.process().path(o.StateDir), url.PathEscape(strings.TrimPrefix(where.projectName+"."+where.env, ".")))
	st := h.newStage()
	st.DefaultEnv, st.Dir = where.env, filepath.Join(c.state, "runs")
	p := &cijob.Poller{
		Stage:  st,
		Job:    h.out().reconcilerJob(where, o.Gate, o.RequireReview),
		Client: c.client, Stages: servedStages{h, o, dir}, Dir: dir, NoPlan: o.NoPlan,
	}
	if o.ApplyOnMerge {
		p.OnMerge = &cijob.ApplyOptions{Gate: o.Gate, WaveGate: o.WaveGate, RequireReview: o.RequireReview}
	}
	if !o.Once {
		h.out().progress(fmt.Sprintf("polling %s of %s for env %s every %s", where.branch, c.name(), where.env, o.Interval))
	}
	return p, nil
}

// servedTarget returns the environment and branch to poll. With --rerun-failed and no --env, it prefers the environment
// that the state directory has to the default one.
func (h *Host) servedTarget(ctx context.Context, c *checkout, o CIServeOptions) (target, error) {
	where, err := h.target(ctx, c, o.CommonOptions, "HEAD")
	if err != nil || !o.RerunFailed || o.Env != "" || where.env != defaultEnv {
		return where, err
	}
	switch envs := cijob.PolledEnvs(h.process().path(o.StateDir), where.projectName); len(envs) {
	case 0:
		return where, nil
	case 1:
		o.Env = envs[0]
		return h.target(ctx, c, o.CommonOptions, "HEAD")
	default:
		return where, Misuse("%s has the state of several environments; add --env with one of: %s", o.StateDir, strings.Join(envs, ", "))
	}
}

// checkServed compares the options with the branch's declaration before the first poll.
func (h *Host) checkServed(ctx context.Context, c *checkout, o CIServeOptions, where target) error {
	tip, err := c.client.TipOf(ctx, where.branch)
	if err != nil {
		return err
	}
	b, err := c.client.BoundAt(ctx, tip)
	if err != nil {
		return err
	}
	places := b.Places(where.branch, where.env)
	i := slices.IndexFunc(places, func(p repository.StatusPlace) bool { return p.Env.Name == where.env && p.Project == where.projectName })
	switch {
	case i < 0:
		return Misuse("%s has no project here with env %s on branch %s; in a workspace, run this in each member's directory", b.File, where.env, where.branch)
	case o.ApplyOnMerge && b.Green == nil:
		return undeclared(b.File, where.branch)
	case o.ApplyOnMerge && b.Green.Branch != where.branch:
		return fmt.Errorf("%s: ci.green.branch is %s, so no commit of %s becomes green; correct it, or omit --apply-on-merge", b.File, b.Green.Branch, where.branch)
	case !o.ApplyOnMerge && !o.RerunFailed && places[i].Env.ApplyOnMerge:
		h.out().warnf("env %s declares applyOnMerge, but this command only records; add --apply-on-merge", where.env)
	}
	if o.Forge == "" {
		h.out().warnf("without a forge, pull requests and their approvals are not read; add --forge and set CHANT_FORGE_TOKEN")
	}
	return nil
}

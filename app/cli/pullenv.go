package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"

	"github.com/chant-bot/chant/app/internal/host/stage"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/app/internal/stages/deploying"
	"github.com/chant-bot/chant/app/reports"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/drivers/declare"
	"github.com/chant-bot/chant/engine/pullenv"
)

// PullEnvOptions are those of `chant components pr-env`.
type PullEnvOptions struct {
	PR          int    `name:"pr" env:"PR_NUMBER" placeholder:"N" required:"" help:"Number of the pull request. Its environment is pr-N."`
	Base        string `env:"BASE_SHA" placeholder:"REF" help:"Commit of the target branch to merge the pull request into. In the pull request's CI job, the branch's current tip is used. With --destroy, HEAD is enough."`
	Head        string `placeholder:"REF" help:"Head of the pull request. Default: HEAD, or its second parent if the job checked out the forge's merge commit."`
	Destroy     bool   `help:"Destroy the environment, using the commits that created it. Closing the pull request does not do this; run it from a job."`
	Credentials string `env:"CHANT_PR_ENV_CREDENTIALS" placeholder:"FILE" help:"File of KEY=VALUE credentials for the environment. Its code gets no other variables."`
	Project     string `name:"member" placeholder:"MEMBER" help:"Workspace member; it must be the one the working directory is in."`
	Forge       string `placeholder:"FORGE" help:"Check with this forge that the pull request is open and not from a fork: github, gitlab or forgejo."`
	JSON        bool   `name:"json" help:"Print the result as one line of JSON."`

	FollowOptions
	DeployResumeOptions
	Run RunOptions `embed:""`
}

func (o PullEnvOptions) check() error {
	switch {
	case o.PR < 1:
		return Misuse("--pr %d is not a pull request", o.PR)
	case o.Base == "" && !o.Destroy:
		return Misuse("--base: name the commit that the pull request merges into")
	case o.Destroy && (o.Resume+o.ResumeKey != ""):
		return Misuse("--destroy stores its progress on the ledger; omit --resume and run it again to resume")
	case len(o.Run.PassEnv) > 0:
		return Misuse("--pass-env is not allowed: a pull request environment never gets the job's variables; unset CHANT_PASS_ENV and use --credentials")
	}
	return nil
}

// PullEnv deploys a pull request's changes to an environment of its own, or destroys that environment.
func PullEnv(ctx context.Context, h *Host, o PullEnvOptions) error {
	if err := o.check(); err != nil {
		return err
	}
	return refusedIsFailed(h.pullEnv(ctx, o))
}

func (h *Host) pullEnv(ctx context.Context, o PullEnvOptions) error {
	c, err := h.openWith(ctx, o.Forge)
	if err != nil {
		return err
	}
	in := deploying.PullEnvInput{Client: c.client, Number: o.PR, Progress: h.out().progress}
	rev := "HEAD"
	if o.Destroy {
		in.BaseTip, err = c.resolve(ctx, cmp.Or(o.Base, "HEAD"))
		if err != nil {
			return fmt.Errorf("--base: %w", err)
		}
	} else {
		in.BaseTip, err = h.baseTip(ctx, c, o.PR, o.Base)
		if err != nil {
			return err
		}
		in.Head, err = h.head(ctx, c, PlanOptions{PR: o.PR, Head: o.Head})
		if err != nil {
			return fmt.Errorf("--head: %w", err)
		}
		if err := mayHaveEnv(ctx, c, o.PR, in.Head); err != nil {
			return err
		}
		rev = in.Head
	}
	in.Project, err = c.projectNameAt(ctx, rev, o.Project)
	if err != nil {
		return err
	}
	credentials, err := h.process().ownCredentials("--credentials", o.Credentials)
	if err != nil {
		return err
	}
	st, _, err := h.stageWith(ctx, c, o.Run, pullenv.Name(o.PR), stage.OneSet(credentials))
	if err != nil {
		return err
	}
	var remove func()
	in.Dir, remove, err = c.runDir()
	if err != nil {
		return err
	}
	defer remove()
	f := h.follow(ctx, o.FollowOptions, reports.Run{Repo: c.name(), Env: pullenv.Name(o.PR), Commit: cmp.Or(in.Head, in.BaseTip), Stage: "run"})
	defer f.wait()
	in.Follow = f.deployed
	if o.ProgressJSON {
		in.Progress = h.out().onlyWarnings
	}
	if o.Destroy {
		end, err := deploying.DestroyPullEnv(ctx, st, in)
		return h.out().finishPullEnvEnd(o, end, err)
	}
	return h.applyPullEnv(ctx, o, st, in)
}

// mayHaveEnv refuses to deploy a pull request that is closed or from a fork. It can check only if a forge was named.
func mayHaveEnv(ctx context.Context, c *checkout, number int, head string) error {
	if c.client.Forge == nil {
		return nil
	}
	change, err := c.client.Forge.Change(ctx, c.client.Repo, number)
	switch {
	case err != nil:
		return fmt.Errorf("reading pull request #%d: %w", number, err)
	case change.Fork:
		return &repository.Refusal{Message: fmt.Sprintf("pull request #%d comes from a fork, and code of a fork is never applied", number)}
	case change.State != engine.Open:
		return &repository.Refusal{Message: fmt.Sprintf("pull request #%d is not open; remove its environment with --destroy", number)}
	case change.Head != head:
		return &repository.Refusal{Message: fmt.Sprintf("%s is not the head of pull request #%d, which is %s; check that out", head, number, change.Head)}
	}
	return nil
}

// projectNameAt returns the workspace project that the working directory is in, by a commit's declaration.
func (c *checkout) projectNameAt(ctx context.Context, rev, flag string) (string, error) {
	commit, err := c.resolve(ctx, rev)
	if err != nil {
		return "", err
	}
	d, err := c.client.Declaration(ctx, commit)
	if err != nil {
		return "", err
	}
	return c.projectName(d, flag)
}

// ownCredentials reads the credentials of an environment from a file; without one
// there are none.
func (proc process) ownCredentials(flag, file string) (jobCredentials, error) {
	if file == "" {
		return nil, nil
	}
	text, err := os.ReadFile(proc.path(file))
	if err != nil {
		return nil, fmt.Errorf("%s: %w", flag, err)
	}
	vars, err := declare.ParseDotenv(text)
	if bad, ok := errors.AsType[*declare.DotenvError](err); ok {
		return nil, fmt.Errorf("%s: %s:%d: %s", flag, file, bad.Line, bad.Reason)
	}
	var pairs jobCredentials
	for _, v := range vars {
		if !handedOn(v.Name) {
			return nil, fmt.Errorf("%s: %s:%d: want NAME=VALUE, with a name that is not reserved by chant, the forge or the runner", flag, file, v.Line)
		}
		if v.Value == "" { // the name is not shown: it may be the end of a base64 secret
			return nil, fmt.Errorf("%s: %s:%d: the value is empty; give one, or remove the line", flag, file, v.Line)
		}
		pairs = append(pairs, v.Name+"="+v.Value)
	}
	return pairs, err
}

func (h *Host) applyPullEnv(ctx context.Context, o PullEnvOptions, st *stage.Stage, in deploying.PullEnvInput) error {
	d, selection, err := deploying.OpenPullEnv(ctx, st, in)
	if err != nil {
		return err
	}
	r, err := h.process().newRollOut(ctx, d, o.DeployResumeOptions)
	if err != nil {
		return err
	}
	if r.earlier != nil { // the environment may have been destroyed or redeployed since
		deployed, err := in.Deployed(ctx)
		if err != nil {
			return err
		}
		r.earlier.Completed = slices.DeleteFunc(r.earlier.Completed, func(name string) bool { return !slices.Contains(deployed, name) })
	}
	if err := r.plan(ctx, h, selection); err != nil {
		return err
	}
	h.out().progress(fmt.Sprintf("%s: %d components", pullenv.Name(o.PR), len(selection.Order())))
	for i, wave := range selection.Waves {
		h.out().progress(fmt.Sprintf("  wave %d: %s", i+1, strings.Join(wave, ", ")))
	}
	return h.finishDeploy(r.execute(ctx, h, DeployOptions{JSON: o.JSON}, pullenv.Name(o.PR)))
}

// finishPullEnvEnd prints what was destroyed and what remains.
func (term printer) finishPullEnvEnd(o PullEnvOptions, end deploying.PullEnvEnd, failure error) error {
	for _, name := range end.Destroyed {
		term.progress(name + ": destroyed")
	}
	for _, f := range end.Failed {
		term.progress(fmt.Sprintf("%s: still there: %s", f.Component, f.Error))
	}
	for _, name := range end.Blocked {
		term.progress(name + ": not destroyed, because a dependent still exists")
	}
	switch left := end.Left(); {
	case failure != nil:
	case len(left) == 0:
		term.progress(end.Env + " is destroyed")
	default:
		term.progress(fmt.Sprintf("%s is not fully destroyed (remaining: %s); fix the errors above and run this again", end.Env, strings.Join(left, ", ")))
	}
	if o.JSON {
		if err := term.compact(end); err != nil {
			return errors.Join(failure, err)
		}
	}
	if failure == nil && len(end.Left()) > 0 {
		return &ExitError{Code: Failed}
	}
	return failure
}

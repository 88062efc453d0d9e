package cli

import (
	"cmp"
	"context"
	"errors"
	"strings"

	"github.com/chant-bot/chant/app/internal/host/stage"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/app/internal/stages/repairing"
	"github.com/chant-bot/chant/engine/custody"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/record"
)

// FreezeOptions are those of `chant freeze` and `chant unfreeze`.
type FreezeOptions struct {
	Env      string   `arg:"" help:"Environment."`
	Roots    []string `arg:"" optional:"" sep:"none" name:"root" help:"Roots or other steps. Default: the whole environment."`
	Reason   string   `placeholder:"TEXT" help:"Reason to store in the ledger. A freeze needs one."`
	Approver string   `placeholder:"WHO" help:"Your account, such as github:alice. Default: the job's actor, or else USER."`
}

// Freeze stops the applies of an environment or some of its roots, on every host.
func Freeze(ctx context.Context, h *Host, o FreezeOptions) error { return h.freeze(ctx, o, false) }

// Unfreeze ends a freeze.
func Unfreeze(ctx context.Context, h *Host, o FreezeOptions) error { return h.freeze(ctx, o, true) }

func (h *Host) freeze(ctx context.Context, o FreezeOptions, ends bool) error {
	c, err := h.open(ctx, "")
	if err != nil {
		return err
	}
	by, err := h.process().account(c.job, o.Approver)
	if err != nil {
		return err
	}
	env, err := h.process().findEnv(ctx, c, h.newStage(), o.Env)
	var lines []string
	if err == nil {
		act := record.FreezeAct{Members: o.Roots, Ends: ends, By: by, Reason: o.Reason, At: h.Now()}
		lines, err = env.Freeze(ctx, act, func(text string) string { return text })
	}
	if refusal, ok := errors.AsType[*repository.Refusal](err); ok {
		return Misuse("%s", refusal.Message)
	}
	for _, line := range lines {
		h.out().sayf("%s", line)
	}
	// Ignore ServerRole's error, because the write has just read the same ledger.
	if role, _ := repository.ServerRole(ctx, c.client, o.Env); err == nil && ends && role != custody.None {
		h.out().warnf("the server will not count this and restores the freeze, because it cannot tell who ran the command; post `chant unfreeze %s` as a comment on a pull request", strings.Join(append([]string{o.Env}, o.Roots...), " "))
	}
	if err == nil && c.client.Clone.Remote() == "" {
		h.out().progress("local only: the checkout has no remote")
	}
	return err
}

// findEnv finds an environment from the default branch, whatever is checked out. If none is declared,
// a name is valid only if the ledger has it, so that a misspelt one is refused.
func (proc process) findEnv(ctx context.Context, c *checkout, st *stage.Stage, name string) (repairing.Env, error) {
	d, err := c.atBase(ctx)
	if err != nil {
		return repairing.Env{}, err
	}
	snap, err := c.client.Snapshot(ctx)
	if err != nil {
		return repairing.Env{}, err
	}
	st.DefaultEnv = cmp.Or(proc.env("CHANT_ENV"), defaultEnv)
	prefixes := []string{""}
	for _, m := range d.ListedProjects {
		prefixes = append(prefixes, project.LedgerPrefix(m.Name))
	}
	for _, prefix := range prefixes {
		if env, err := repository.ReadDeployed(snap, prefix, name); err == nil && env.Base() != "" {
			st.DefaultEnv = name
		}
	}
	where := target{branch: d.Envs(name)[0].Branch}
	if err := where.pickBranch(ctx, c); err != nil {
		return repairing.Env{}, err
	}
	return repairing.Find(ctx, st, c.client, where.branch, name)
}

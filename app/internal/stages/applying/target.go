package applying

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/chant-bot/chant/app/internal/guards"
	"github.com/chant-bot/chant/app/internal/guards/history"
	"github.com/chant-bot/chant/app/internal/host/stage"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/engine/applygates"
	"github.com/chant-bot/chant/engine/drivers/git"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/green"
	"github.com/chant-bot/chant/engine/lists"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/rootstate"
	"github.com/chant-bot/chant/engine/snippet"
)

// Target is the commit to apply and its base.
type Target struct {
	Commit, base string
	line         []git.Commit // the branch's mainline, newest first
	Policy       guards.Policy
	Prefix       string
	projectName  string
	Refusal      string // why it is not green
	Done         bool   // it is the commit last applied
	// absent is set, together with an error, if there is just no commit to apply yet.
	absent bool
	// predates is set, together with an error, if the commit does not declare the environment yet.
	predates bool
	// tried are the commits whose apply started since the last that finished.
	tried []string
	// ahead has the roots that have applied a newer commit than base.
	ahead map[string]string
	// snap is the ledger that records were read from.
	snap *ledger.Snapshot
	// earlier are the environments that apply first.
	earlier []string
	// records is what the ledger had about the environment when the target was found.
	records rootstate.Env
	// correction is set if the commit is applied again to correct drift.
	correction *Correction
}

// Reaches reports whether a target's commit is the given merge or a newer commit.
func Reaches(t Target, merge string) bool {
	return t.Commit == merge || repository.Older(t.line, merge, t.Commit)
}

// Predates reports whether a target was refused because only a newer commit declares its environment.
func Predates(t Target) bool { return t.predates }

// follows returns the token of the previous attempt, or "".
func (t *Target) follows() string { return cmp.Or(t.records.Attempt, &record.Attempt{}).Token }

// mainline returns the reader of the environment's first-parent history. snap may be nil.
func (in ApplyInput) mainline(snap *ledger.Snapshot) repository.Mainline {
	return repository.MainlineOf(in.Client, snap, in.Env, in.Project)
}

// GreenTarget finds the commit to apply, and checks that it is green and not older than an earlier
// attempt.
func GreenTarget(ctx context.Context, st *stage.Stage, in ApplyInput) (Target, error) {
	var t Target
	if err := in.Client.FetchBranch(ctx, in.Branch); err != nil {
		return t, err
	}
	line, err := in.mainline(nil).Of(ctx, in.Branch)
	if err != nil {
		return t, err
	}
	t.line = line
	declaration, err := in.Client.Declaration(ctx, line[0].SHA)
	if err != nil {
		return t, err
	}
	t.Commit = in.Commit
	if t.Commit == "" {
		t.Commit, err = repository.LastGreen(ctx, in.Client, t.line)
		if err != nil {
			return t, err
		}
	}
	if t.Commit == "" {
		t.absent = declaration.Green != nil
		return t, repository.Refusef("no commit of %s has a valid ci/green tag; run chant ci tick to tag green commits", in.Branch)
	}
	counting, err := repository.CountOne(ctx, in.Client, t.line, t.Commit)
	if err != nil {
		return t, err
	}
	if !counting.Green[t.Commit] {
		t.Refusal = notGreen(t.Commit, in.Branch, counting)
		t.base = t.Commit
		return t, t.bind(in, st.DefaultEnv, declaration)
	}
	return t, measure(ctx, st, in, &t, declaration)
}

// measure finds the commit that a green commit is compared with, and the policy for its approvals.
func measure(ctx context.Context, st *stage.Stage, in ApplyInput, t *Target, declaration *project.Declaration) error {
	t.Prefix = project.LedgerPrefix(in.Project)
	t.projectName = in.Project
	snap, err := in.Client.Snapshot(ctx)
	if err != nil {
		return err
	}
	t.snap = snap
	t.records, err = repository.ReadEnv(snap, t.Prefix, in.Env)
	if err != nil {
		return err
	}
	env, line := t.records, repository.SHAs(t.line)
	if missing := env.Missing(line); missing != "" && !in.Client.Clone.Shallow() {
		t.absent = true
		return &repository.Refusal{Message: whyOffBranch(in.Branch, in.Env, missing)}
	}
	if err := env.Fence(t.Commit, line, ""); err != nil {
		t.absent = env.States.Rewrite != nil && in.Commit == ""
		return &repository.Refusal{Message: fmt.Sprintf("%s is not applied: %v", project.Short(t.Commit), err)}
	}
	if env.Base() == "" {
		env.First, err = history.In(snap, t.Prefix, in.Env).RecordedFrom(t.line)
		if err != nil {
			return err
		}
	}
	previous, err := repository.LastGreen(ctx, in.Client, t.line[slices.Index(line, t.Commit)+1:])
	if err != nil {
		return err
	}
	t.ahead = env.Commits().Ahead
	t.tried = env.Tried(t.Commit, line)
	t.base = env.BaseOf(t.Commit, in.Base, line, map[string]bool{previous: true})
	t.absent = t.base == ""
	if t.absent {
		return repository.Refusef("%s is the first commit of %s, so there is nothing to compare it with; it becomes the base of the next green commit", project.Short(t.Commit), in.Branch)
	}
	t.Done = env.IsApplied(t.Commit)
	if err := t.bind(in, st.DefaultEnv, declaration); err != nil {
		return err
	}
	if err := refuseUnenforceable(ctx, in.Client, snap, t.Policy.Env); err != nil {
		return err
	}
	if err := t.holdRules(ctx, in, snap, declaration); err != nil {
		return err
	}
	if rootstate.Unapproved(&env.States) != nil { // after a rewrite of the branch, one approval has to cover every root
		t.Policy.Env.ByRoot = false
	}
	var declared bool
	t.Policy, declared, err = guards.WithContents(ctx, in.Client, t.Policy, t.Commit)
	if err != nil || t.Done {
		return err
	}
	if !declared {
		t.absent = true
		t.predates = true
		return repository.Refusef("%s of %s does not declare environment %s in x-bot.envs; apply a newer green commit that does", declaration.File, project.Short(t.Commit), in.Env)
	}
	t.Refusal, err = recheckGreen(ctx, in.Client, t.Commit, declaration)
	return err
}

// recheckGreen rereads the checks if this server creates the tags, and returns why the commit is
// not green.
func recheckGreen(ctx context.Context, client *repository.Client, commit string, d *project.Declaration) (string, error) {
	if d.Green == nil || client.Forge == nil || d.Bot == nil || !d.Bot.Tick {
		return "", nil
	}
	runs, err := client.CheckRuns(ctx, *d.Green, commit)
	if err != nil {
		return "", fmt.Errorf("reading the checks of %s again: %w", commit, err)
	}
	if v := green.Judge(*d.Green, runs); v.State != green.Pass {
		return fmt.Sprintf("%s has a green tag, but its checks do not pass now (phase %s)", project.Short(commit), v.Phase), nil
	}
	return "", nil
}

// bind reads the environment's policy from the declaration at the branch's tip.
func (t *Target) bind(in ApplyInput, defaultEnv string, tip *project.Declaration) error {
	envs := tip.EnvsOf(in.Branch, defaultEnv)
	i := slices.IndexFunc(envs, func(env project.Env) bool { return env.Name == in.Env })
	if i < 0 {
		return repository.Refusef("env %q is not declared for branch %s", in.Env, in.Branch)
	}
	env := envs[i]
	if env.WaveGate != "" && cmp.Or(in.WaveGate, env.WaveGate) != env.WaveGate {
		return repository.Refusef("env %s declares the wave gate %s; omit --wave-gate", env.Name, env.WaveGate)
	}
	env.Gate = cmp.Or(in.Gate, env.Gate)
	env.WaveGate = cmp.Or(in.WaveGate, env.WaveGate)
	t.Policy = guards.Under(guards.PolicyOf(tip, env), repository.Enforced(in.Client, env.Name))
	t.Policy.ReviewRules = t.Policy.ReviewRules || in.RequireReview
	return nil
}

// holdRules keeps the earlier approval rules in the policy if nobody has approved their change, so that a merge cannot
// loosen its own rules.
func (t *Target) holdRules(ctx context.Context, in ApplyInput, snap *ledger.Snapshot, tip *project.Declaration) error {
	held, heldErr := repository.HeldDeclarations(ctx, in.Client, snap, t.Policy.Env, in.Project)
	recorded, recordErr := repository.ReadMerge(snap, project.LedgerPrefix(in.Project), in.Env, tip.Commit)
	base, baseErr := in.Client.Declaration(ctx, t.base)
	if repository.ForUser(baseErr) != nil { // an invalid one has no rules
		baseErr = nil
	}
	if err := errors.Join(heldErr, recordErr, baseErr); err != nil {
		return err
	}
	if base != nil && recorded == nil && len(held) == 0 && t.records.Applied == nil { // no records: use the base's rules
		held = append(held, base)
	}
	return t.hold(in, tip, held...)
}

// hold makes the policy at least as strict as some earlier declarations.
func (t *Target) hold(in ApplyInput, tip *project.Declaration, held ...*project.Declaration) error {
	t.Policy = guards.Beside(t.Policy, held...)
	for _, d := range append([]*project.Declaration{tip}, held...) {
		t.earlier = lists.Union(t.earlier, d.Earlier(in.Env))
	}
	if in.Wave > 0 && t.Policy.Env.WaveGate == "" {
		block := snippet.In(tip.File, snippet.Envs(snippet.Env(in.Env, snippet.Set("waveGate", snippet.Text("release-"+in.Env)))))
		return repository.Refusef("env %s has no wave gate, which --wave needs; pass --wave-gate, or %s", in.Env, block.Add())
	}
	return nil
}

// PolicyNow returns the policy for an approval given now, which may differ from the one that the
// apply started with.
func PolicyNow(ctx context.Context, st *stage.Stage, client *repository.Client, a *Apply) (guards.Policy, error) {
	tip, err := client.TipOf(ctx, a.Branch)
	if err != nil {
		return guards.Policy{}, err
	}
	d, declarationErr := client.Declaration(ctx, tip)
	snap, snapErr := client.Snapshot(ctx)
	if err := errors.Join(declarationErr, snapErr); err != nil {
		return guards.Policy{}, err
	}
	t := Target{base: a.Base}
	in := ApplyInput{Client: client, Branch: a.Branch, Env: a.Policy.Env.Name, Project: a.Project}
	t.records, err = repository.ReadDeployed(snap, a.Prefix, in.Env)
	if err == nil {
		err = t.bind(in, st.DefaultEnv, d)
	}
	if err == nil {
		err = t.holdRules(ctx, in, snap, d)
	}
	if err != nil {
		return guards.Policy{}, err
	}
	p, _, err := guards.WithContents(ctx, client, t.Policy, a.Commit)
	if rootstate.Unapproved(a.States) != nil {
		p.Env.ByRoot = false
	}
	return a.Correction.rename(p), err
}

func notGreen(commit, branch string, counting green.Counting) string {
	for _, p := range counting.Problems {
		return fmt.Sprintf("%s is not green: %s", project.Short(commit), p)
	}
	return fmt.Sprintf("%s has no valid ci/green tag on %s, or was revoked", project.Short(commit), branch)
}

// unapplied returns the merges that an apply of the target includes, newest first, and their records.
func (t *Target) unapplied(snap *ledger.Snapshot) ([]string, []record.Merge, error) {
	return history.In(snap, t.Prefix, t.Policy.Env.Name).Unapplied(repository.Between(t.line, t.Commit, t.base))
}

// MergesOf returns the records of the merges that an apply of a target includes, newest first.
func MergesOf(snap *ledger.Snapshot, t Target) ([]record.Merge, error) {
	_, records, err := t.unapplied(snap)
	return records, err
}

// ScopeOf returns the environment, merges and review rule by which a target's approvals are judged, without planning
// it.
func ScopeOf(snap *ledger.Snapshot, t Target) (applygates.Scope, error) {
	s := applygates.Scope{Project: t.projectName, Env: t.Policy.Env, ReviewRules: t.Policy.ReviewRules, Path: rootstate.GreenApply}
	s.Range = rootstate.Range{Commits: Range(t), Ahead: t.ahead, Upstream: map[string][]string{}}
	for name, stop := range t.records.Holds.Stopped {
		s.Upstream[name] = stop.Upstream
	}
	s.Idle = t.records.States.Idle
	if c := t.correction; c != nil {
		s.Path = rootstate.Correction
		s.Repair = c.Repair
		s.Idle = c.Idle
	}
	merges, records, err := t.unapplied(snap)
	if err != nil {
		return s, err
	}
	s.Span = s.WithMerges(merges, records)
	unrun := s.Span
	if s.Path == rootstate.Correction { // its commit is already applied, so no merge is unapplied
		unrun.Merges = nil
	}
	s.Idle, err = history.In(snap, t.Prefix, t.Policy.Env.Name).NotRun(unrun)
	return s, err
}

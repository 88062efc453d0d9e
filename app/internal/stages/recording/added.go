package recording

import (
	"context"
	"errors"
	"slices"

	"github.com/chant-bot/chant/app/internal/guards"
	"github.com/chant-bot/chant/app/internal/guards/history"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/engine/drivers/git"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/lists"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/report"
	"github.com/chant-bot/chant/engine/rootstate"
)

// sinceAdded returns the first commits to record for an environment that was added to a branch already in use, oldest
// first. They start with the commit that added it. The environment may be a removed one under a new name, so they also
// include what removed ones left unapplied. For any other environment it returns none.
func (in RecordInput) sinceAdded(ctx context.Context, snap *ledger.Snapshot, b repository.Bound, env project.Env, line []git.Commit) ([]git.Commit, error) {
	count, before, err := in.lastWithout(ctx, guards.PolicyOf(b.Declaration, env), line)
	if err != nil || before == nil {
		return nil, err
	}
	inUse := false
	for _, projectName := range repository.ProjectsOf(b) {
		bases, err := in.basesAt(snap, project.LedgerPrefix(projectName), before, line)
		if err != nil {
			return nil, err
		}
		inUse = inUse || len(bases) > 0
		for name, base := range bases {
			if hasEnv(b.Declaration, in.Branch, name) {
				continue
			}
			if i := repository.IndexOf(line, base); i >= 0 {
				count = max(count, i)
				continue
			}
			unapplied, err := in.Client.Clone.FirstParents(ctx, in.Tip, git.Walk{Stop: base, Max: len(line)})
			if err != nil && !errors.Is(err, git.ErrUnknownRevision) { // the branch was rewritten since
				return nil, err
			}
			count = max(count, len(unapplied))
		}
	}
	if !inUse {
		return nil, nil
	}
	count = max(count, repository.IndexOf(line, in.Since))
	return toRecord(line[:count]), nil
}

// lastWithout finds the newest commit of line whose valid declaration lacks an environment, and returns its index and
// that declaration. The declaration is nil if the environment is as old as the declaration, or as all of line.
func (in RecordInput) lastWithout(ctx context.Context, p guards.Policy, line []git.Commit) (int, *project.Declaration, error) {
	for i, c := range line {
		d, err := in.Client.Declaration(ctx, c.SHA)
		switch {
		case errors.Is(err, project.ErrNoDeclaration):
			return 0, nil, nil
		case err != nil && repository.ForUser(err) == nil:
			return 0, nil, err
		case err == nil && !guards.Declares(d, p):
			return i, d, nil
		}
	}
	return 0, nil, nil
}

// basesAt returns the commit that each environment of a declaration has applied, or will first apply from.
// It leaves out those without records.
func (in RecordInput) basesAt(snap *ledger.Snapshot, prefix string, d *project.Declaration, line []git.Commit) (map[string]string, error) {
	names, err := in.envNames(snap, prefix, d)
	if err != nil {
		return nil, err
	}
	bases := map[string]string{}
	for _, name := range names {
		env, err := history.In(snap, prefix, name).Deployed(line)
		if err != nil {
			return nil, err
		}
		if env.Base() != "" {
			bases[name] = env.Base()
		}
	}
	return bases, nil
}

func (in RecordInput) envNames(snap *ledger.Snapshot, prefix string, d *project.Declaration) (names []string, _ error) {
	if !d.HasEnvs() { // the default environment can have any name
		return repository.DeployedEnvs(snap, prefix)
	}
	for _, env := range d.EnvsOf(in.Branch, "") {
		names = append(names, env.Name)
	}
	return names, nil
}

func hasEnv(d *project.Declaration, branch, name string) bool {
	return slices.ContainsFunc(d.EnvsOf(branch, name), func(e project.Env) bool { return e.Name == name })
}

// recordingOrder groups the environments in the order in which to record them. New ones come last, because acceptsAdded
// reads the records of the others.
func (in RecordInput) recordingOrder(ctx context.Context, b repository.Bound, envs []project.Env) ([][]project.Env, error) {
	if len(envs) < 2 {
		return [][]project.Env{envs}, nil
	}
	snap, err := in.Client.Snapshot(ctx)
	if err != nil {
		return nil, err
	}
	before, _ := in.Client.Declaration(ctx, in.Tip+"^") // nil if there is no valid one
	var older, unrecorded, added []project.Env
	for _, env := range envs {
		begun, err := Begun(snap, b, env)
		switch {
		case err != nil:
			return nil, err
		case before != nil && !hasEnv(before, in.Branch, env.Name):
			added = append(added, env)
		case !begun:
			unrecorded = append(unrecorded, env)
		default:
			older = append(older, env)
		}
	}
	return [][]project.Env{older, unrecorded, added}, nil
}

// FirstToRecord returns those of the due environments that need no record of another, and so can be recorded at the same time.
func FirstToRecord(ctx context.Context, in RecordInput, b repository.Bound, due []project.Env) (names []string, _ error) {
	order, err := in.recordingOrder(ctx, b, due)
	for i := 0; i < len(order) && len(names) == 0; i++ {
		for _, env := range order[i] {
			names = append(names, env.Name)
		}
	}
	return names, err
}

// acceptsAdded reports whether a merge that adds an environment may give it other approval settings than the base had.
// The pull request had no plan for the new environment, so the change must have been approved in all the others.
func (r *recording) acceptsAdded(snap *ledger.Snapshot, m record.Merge, base, merged project.RuleSet) (accepted bool, _ error) {
	if base.Declaration == nil || merged.Env == nil {
		return false, nil
	}
	if !base.Declaration.HasEnvs() { // the first declared environments may turn on applyOnMerge
		other := func(c project.RuleChange) bool { return c.Old.Name != "applyOnMerge" }
		return m.Env != r.DefaultEnv && !slices.ContainsFunc(base.Changes(merged), other), nil
	}
	for _, env := range base.Declaration.EnvsOf(r.in.Branch, "") {
		if !hasEnv(merged.Declaration, r.in.Branch, env.Name) {
			continue
		}
		theirs, err := repository.ReadMerge(snap, project.LedgerPrefix(m.Project), env.Name, m.Commit)
		if err != nil || theirs == nil || !approvesRules(*theirs) {
			return false, err
		}
		accepted = true
	}
	return accepted, nil
}

// underFormerName drafts the record of a commit that is older than the environment, and whose own environments have
// since been renamed or removed. Such a commit cannot be planned, because its roots may refer to the old names. The
// draft lists what those environments recorded and did not apply, without approvals. For other commits, found is false.
func (r *recording) underFormerName(ctx context.Context, b repository.Bound, d *project.Declaration, projectName string) (draft draftRecord, found bool, _ error) {
	prefix := project.LedgerPrefix(projectName)
	snap, err := r.in.Client.Snapshot(ctx)
	if err != nil || guards.Declares(d, r.policy) {
		return draft, false, err
	}
	names, err := r.in.envNames(snap, prefix, d)
	if err != nil {
		return draft, false, err
	}
	names = slices.DeleteFunc(names, func(name string) bool { return hasEnv(b.Declaration, r.in.Branch, name) })
	var changed []string
	for _, name := range names {
		env, envErr := repository.ReadDeployed(snap, prefix, name)
		m, err := repository.ReadMerge(snap, prefix, name, r.commit.SHA)
		if err := errors.Join(envErr, err); err != nil {
			return draft, false, err
		}
		if env.Applied != nil {
			if applied, _ := r.in.Client.Clone.IsAncestor(ctx, r.commit.SHA, env.Applied.Commit); applied {
				continue
			}
		}
		if m == nil || rootstate.Concerns(*m, "", nil) == rootstate.Possible {
			return notPlannedDraft(projectName, "environment "+name+" was renamed or deleted before it had planned this merge"), true, nil
		}
		changed = lists.Union(changed, m.Changed)
	}
	draft = draftRecord{projectName: projectName, plan: StoredPlan{Status: string(report.Nothing)}}
	if len(changed) > 0 {
		draft.plan = StoredPlan{Status: string(report.Planned), Shown: guards.Shown{Origin: &guards.Origin{Changed: changed}}}
	}
	return draft, len(names) > 0, nil
}

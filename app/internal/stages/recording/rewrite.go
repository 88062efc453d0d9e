package recording

import (
	"context"
	"errors"
	"slices"

	"github.com/chant-bot/chant/app/internal/host/stage"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/engine/applygates"
	"github.com/chant-bot/chant/engine/drivers/git"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/lists"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/report"
	"github.com/chant-bot/chant/engine/rootstate"
	"github.com/chant-bot/chant/forges"
)

// restart finds out whether a branch has lost a commit that an environment has deployed.
type restart struct {
	client      *repository.Client
	branch, env string

	bound   repository.Bound
	snap    *ledger.Snapshot
	line    []git.Commit
	missing string
}

// RestartIfRewritten starts an environment's history again if its branch was rewritten or reset. It does
// nothing until the branch has a commit that is new to the environment.
func RestartIfRewritten(ctx context.Context, st *stage.Stage, client *repository.Client, branch, env string) error {
	r := &restart{client: client, branch: branch, env: env}
	if err := r.read(ctx); err != nil || r.missing == "" {
		return err
	}
	// The ledger may have been newer than the clone's branch.
	if err := client.Refetch(ctx, branch); err != nil {
		return err
	}
	if err := r.read(ctx); err != nil || r.missing == "" {
		return err
	}
	if deployed, err := r.deploysBranch(ctx); err != nil || !deployed {
		return err
	}
	rewrite, found, err := r.firstLanding(ctx)
	if err != nil || !found {
		return err
	}
	rewrite.Timestamp = gate.Timestamp(st.Now())
	defer repository.SetSnapshot(client, nil)
	return repository.Pushed(client.Ledger.Update(ctx, "Rewritten history", func(snap *ledger.Snapshot) ([]ledger.File, error) {
		return r.files(snap, rewrite)
	}))
}

func (r *restart) read(ctx context.Context) (err error) {
	r.missing = ""
	tip, err := r.client.Clone.Resolve(ctx, r.client.BranchRef(r.branch))
	if errors.Is(err, git.ErrUnknownRevision) {
		return nil
	} else if err != nil {
		return err
	}
	r.bound, err = r.client.Bound(ctx, tip)
	if err != nil || r.bound.Green == nil {
		return err
	}
	r.snap, err = r.client.Snapshot(ctx)
	if err != nil {
		return err
	}
	r.missing, err = r.mainline().Missing(ctx, tip, r.records(r.snap)...)
	if err != nil || r.missing == "" {
		return err
	}
	r.line, err = r.mainline().Walk(ctx, tip, git.Walk{})
	return err
}

func (r *restart) mainline() repository.Mainline {
	return repository.MainlineOf(r.client, r.snap, r.env, repository.ProjectsOf(r.bound)...)
}

// records returns the environment's records in each project.
func (r *restart) records(snap *ledger.Snapshot) (all []rootstate.Env) {
	for _, projectName := range repository.ProjectsOf(r.bound) {
		env, _ := repository.ReadEnv(snap, project.LedgerPrefix(projectName), r.env) // an apply reports an invalid record
		all = append(all, env)
	}
	return all
}

// deploysBranch reports whether the environment really deploys this branch. Any branch can declare it, so the default
// branch must not assign it to another.
func (r *restart) deploysBranch(ctx context.Context) (bool, error) {
	if !hasEnv(r.bound.Declaration, r.branch, r.env) {
		return false, nil
	}
	if r.client.DefaultBranch == "" || r.client.DefaultBranch == r.branch {
		return true, nil
	}
	b, _, err := r.client.BoundNow(ctx, r.client.DefaultBranch)
	if errors.Is(err, repository.ErrGone) {
		return true, nil
	}
	if err != nil {
		return false, err
	}
	elsewhere := func(e project.Env) bool { return e.Name == r.env && e.Branch != r.branch }
	return b.Green == nil || !slices.ContainsFunc(b.Envs(r.env), elsewhere), nil
}

// firstLanding finds the tip of the force push, which is the newest new commit that no pull request merged.
// After a reset there may be none, and the oldest new merge takes its place.
func (r *restart) firstLanding(ctx context.Context) (_ record.Rewrite, found bool, _ error) {
	rewrite := record.Rewrite{Env: r.env, Replaced: r.missing}
	shared, _ := r.client.Clone.MergeBase(ctx, r.missing, r.line[0].SHA) // none if the clone lacks the commit
	for i := 0; i < min(len(r.line), repository.FirstContact); {
		l := landing{commit: r.line[i]}
		known, err := r.knows(l.commit.SHA)
		if err != nil || known || l.commit.SHA == shared {
			return rewrite, found, err
		}
		if l.commit.Parent == "" { // the first commit has no parent to serve as the base
			rewrite.Pushed = l.commit.SHA
			return rewrite, found, nil
		}
		l.change, l.merged, err = mergedBy(ctx, r.client, l.commit.SHA, r.branch)
		if err == nil && l.merged {
			l.rebased, err = rebasedWith(ctx, r.client, r.mainline(), l)
		}
		rewrite.Commit = l.commit.SHA
		rewrite.Base = l.base()
		found = true
		if err != nil || !l.merged {
			return rewrite, found, err
		}
		i += 1 + len(l.rebased)
	}
	return rewrite, found, nil
}

// knows reports whether the environment has recorded or applied a commit.
func (r *restart) knows(commit string) (bool, error) {
	for _, projectName := range repository.ProjectsOf(r.bound) {
		applies, err := repository.ReadApplies(r.snap, project.LedgerPrefix(projectName), r.env, commit)
		if err != nil || len(applies) > 0 {
			return err == nil, err
		}
	}
	return isRecorded(r.snap, r.bound, project.Env{Name: r.env}, commit)
}

// files returns the records that restart the history in every workspace project, because their merges are recorded
// together. It returns none if another host has already done so.
func (r *restart) files(snap *ledger.Snapshot, rewrite record.Rewrite) (files []ledger.File, _ error) {
	line := repository.SHAs(r.line)
	if !slices.ContainsFunc(r.records(snap), func(env rootstate.Env) bool { return env.Missing(line) == r.missing }) {
		return nil, nil
	}
	for _, projectName := range repository.ProjectsOf(r.bound) {
		prefix := project.LedgerPrefix(projectName)
		own, err := repository.EnvUpdate(prefix, r.env, func(snap *ledger.Snapshot, env *rootstate.Env) (_ []ledger.File, err error) {
			rewrite.Rules, err = rulesBefore(snap, prefix, *env)
			if err != nil {
				return nil, err
			}
			env.Restart(rewrite, line)
			return []ledger.File{{Path: record.RewritePath(prefix, r.env, rewrite.Commit), Content: rewrite.JSON()}}, nil
		})(snap)
		if err != nil {
			return nil, err
		}
		files = append(files, own...)
	}
	return files, nil
}

// rulesBefore returns the commits whose approval settings were in force before a rewrite. If the ledger lists none,
// those are the deployed commits.
func rulesBefore(snap *ledger.Snapshot, prefix string, env rootstate.Env) ([]string, error) {
	if r := env.States.Rewrite; r != nil {
		if m, err := repository.ReadMerge(snap, prefix, env.Name, r.Commit); err != nil || m == nil { // the rewrite has no record yet
			return r.Rules, err
		}
	}
	commits, err := repository.RulesInForce(snap, prefix, env.Name)
	if err != nil || len(commits) > 0 {
		return commits, err
	}
	commits = []string{}
	for _, commit := range lists.Without([]string{env.Commits().Commit, env.Attempted()}, []string{""}) {
		m, err := repository.ReadMerge(snap, prefix, env.Name, commit)
		if err != nil {
			return nil, err
		}
		commits = lists.Union(commits, []string{commit})
		if m != nil {
			commits = lists.Union(commits, m.HeldRules)
		}
	}
	return commits, nil
}

// rewriteOf returns the rewrite that an environment has not finished applying, or nil. All workspace projects share it.
func rewriteOf(snap *ledger.Snapshot, b repository.Bound, env string) *record.Rewrite {
	for _, projectName := range repository.ProjectsOf(b) {
		records, _ := repository.ReadStates(snap, project.LedgerPrefix(projectName), env) // an apply reports an invalid record
		if r := records.States.Rewrite; r != nil {
			return r
		}
	}
	return nil
}

// draftRewrite drafts the records of a rewrite's first landing. They have no plan, so they may concern every root.
func (r *recording) draftRewrite(ctx context.Context, b repository.Bound, reviewed bool) error {
	for _, projectName := range repository.ProjectsOf(b) {
		r.drafts = append(r.drafts, draftRecord{projectName: projectName, plan: StoredPlan{Status: string(report.Planned)}})
	}
	if r.rewrite.Pushed == "" || !reviewed {
		return nil
	}
	authors, err := r.in.Client.CommitAuthors(ctx, r.rewrite.Pushed)
	r.authors = lists.Union(r.authors, applygates.AuthorsRule(authors).Authors)
	if errors.Is(err, forges.ErrNotSupported) {
		return nil
	}
	return err
}

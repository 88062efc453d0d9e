package recording

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"

	"github.com/chant-bot/chant/app/internal/guards"
	"github.com/chant-bot/chant/app/internal/guards/history"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/engine/applygates"
	"github.com/chant-bot/chant/engine/cover"
	"github.com/chant-bot/chant/engine/drivers/git"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/lists"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/report"
	"github.com/chant-bot/chant/engine/rootstate"
	"github.com/chant-bot/chant/forges"
)

// Deployment is a commit that a release, a fan-out, a run or an Op deploys.
type Deployment struct {
	Client  *repository.Client
	Project string
	Policy  guards.Policy
	Commit  string
	// Base is the command's --base, used for roots that have deployed nothing. It may be empty.
	Base string
	// Upstream has an entry for each of the deployment's roots, with those that it depends on or reads.
	Upstream map[string][]string
	// Release counts merges from the last apply or release, as its plan does, even if something else was deployed since.
	Release bool
	// Op counts every commit, because merge records say nothing about an Op's file and its own roots.
	Op   bool
	Warn func(text string)
}

// unknownAuthorsError means that a deployment's authors cannot be determined. It closes the gates instead of failing the
// run.
type unknownAuthorsError struct{ reason string }

func (e unknownAuthorsError) Error() string {
	return "the review rule needs the authors of the change, but " + e.reason
}

// Authors reads who wrote the deployment's merges. The forge names those of a commit that has no record.
// It reads nothing without the review rule.
func (d Deployment) Authors(ctx context.Context) (applygates.Deployment, error) {
	if !d.Policy.ReviewRules {
		return applygates.Deployment{}, nil
	}
	r := &deploymentReader{Deployment: d, prefix: project.LedgerPrefix(d.Project), merges: map[string]record.Merge{}, ranges: map[string][]record.Merge{}}
	found, err := r.read(ctx)
	if unknown, ok := errors.AsType[unknownAuthorsError](err); ok {
		return applygates.Deployment{Unknown: unknown.Error()}, nil
	}
	return found, err
}

type deploymentReader struct {
	Deployment

	snap    *ledger.Snapshot
	prefix  string
	merges  map[string]record.Merge   // by commit
	ranges  map[string][]record.Merge // by deployed commit
	undone  []string
	fetched string // the branch
}

func (r *deploymentReader) read(ctx context.Context) (d applygates.Deployment, err error) {
	if r.Client.Forge == nil {
		return d, unknownAuthorsError{"there is no forge to name them; run this again with --forge"}
	}
	r.snap, err = r.Client.Ledger.Snapshot(ctx)
	if err != nil {
		return d, err
	}
	env, envErr := repository.ReadEnv(r.snap, r.prefix, r.Policy.Env.Name)
	last, lastErr := repository.ReadLastDeployments(r.snap, r.prefix, r.Policy.Env.Name)
	head, headErr := r.since(ctx, "")
	if err := errors.Join(envErr, lastErr, headErr); err != nil {
		return d, err
	}
	d.Head = head[0]
	d.Carried = map[string][]record.Merge{}
	for _, root := range slices.Sorted(maps.Keys(r.Upstream)) {
		d.Carried[root], err = r.carried(ctx, root, r.deployed(ctx, env.Commits().At(root), last.Roots[root]))
		if err != nil {
			return d, err
		}
	}
	d.Unreviewed, err = r.unreviewed(ctx, env.States.Idle, d.Carried)
	if err != nil {
		return d, err
	}
	d.Approved, err = r.approved(ctx)
	return d, err
}

// unreviewed returns the unapproved merges whose code the roots have deployed but never run. Either their plans were
// empty, or a merge in this deployment begins to use their files.
func (r *deploymentReader) unreviewed(ctx context.Context, idle map[string]record.Idle, carried map[string][]record.Merge) ([]cover.Included, error) {
	adopted := map[string][]record.IdleMerge{}
	for root, merges := range carried {
		for _, m := range merges {
			adopted[root] = append(adopted[root], m.Adopted[root]...)
		}
	}
	idle, err := history.In(r.snap, r.prefix, r.Policy.Env.Name).NotRun(rootstate.Span{Idle: rootstate.WithAdopted(idle, adopted)})
	if err != nil {
		return nil, err
	}
	idle, err = repository.ResolveIdle(ctx, r.Client, idle)
	if !r.Release { // a release's plan already has these warnings
		for _, m := range (rootstate.Range{}).Unreviewed(idle, slices.Sorted(maps.Keys(r.Upstream))) {
			r.Warn(applygates.UnreviewedRow(m, idle).Warning())
		}
	}
	return rootstate.Range{}.Unreviewed(idle, nil), err
}

// deployed returns the commits from which a root's new merges are counted. "" means that only the head counts.
func (r *deploymentReader) deployed(ctx context.Context, applied string, last record.LastDeployment) []string {
	from := r.Base
	if applied != "" && r.fetch(ctx, applied) {
		from = applied
	}
	switch {
	case last.Commit == "" || last.Applied != applied || !r.fetch(ctx, last.Commit):
		return []string{from}
	case r.Release:
		return []string{from, last.Commit}
	}
	return []string{last.Commit}
}

// fetch fetches a deployed commit, and reports whether it exists. One that was never pushed must not close the gates
// forever.
func (r *deploymentReader) fetch(ctx context.Context, commit string) bool {
	if _, read := r.ranges[commit]; read {
		return true
	}
	if _, err := r.Client.Clone.Resolve(ctx, commit+"^{commit}"); err == nil {
		return true
	}
	if err := r.Client.Clone.FetchCommit(ctx, commit, commit, "refs/chant/deployed"); !errors.Is(err, git.ErrUnknownRevision) {
		return true // another error will be reported when the commit is read
	}
	r.Warn("the deployed commit " + project.Short(commit) + " is not on the remote, so the review rule cannot count its authors")
	return false
}

func (r *deploymentReader) carried(ctx context.Context, root string, deployed []string) (carried []record.Merge, _ error) {
	for _, from := range deployed {
		merges, err := r.since(ctx, from)
		if err != nil {
			return nil, err
		}
		added := rootstate.Range{Upstream: r.Upstream}
		for _, m := range merges {
			if !slices.Contains(r.undone, m.Commit) {
				added.Commits = append(added.Commits, m.Commit)
				added.Merges = append(added.Merges, m)
			}
		}
		cancelled := lists.Without(added.Carried(root), added.Effective(root))
		for _, m := range merges {
			affectsRoot := rootstate.Concerns(m, root, r.Upstream[root]) > rootstate.Unconcerned && !slices.Contains(cancelled, m.Commit)
			if r.Op || affectsRoot {
				carried = append(carried, m)
			}
		}
	}
	return carried, nil
}

// since returns the merges that the deployment adds to the commit from, and those that it takes away.
func (r *deploymentReader) since(ctx context.Context, from string) ([]record.Merge, error) {
	if from == "" {
		return r.walk(ctx, r.Commit, git.Walk{Max: 1})
	}
	if merges, read := r.ranges[from]; read {
		return merges, nil
	}
	added, addedErr := r.walk(ctx, r.Commit, git.Walk{Stop: from})
	undone, undoneErr := r.walk(ctx, from, git.Walk{Stop: r.Commit})
	for _, m := range undone {
		r.undone = append(r.undone, m.Commit)
	}
	added = rootstate.WithNewNames(added, nil, rootstate.Range{}.HasApplied)
	r.ranges[from] = slices.Concat(added, undone)
	return r.ranges[from], cmp.Or(addedErr, undoneErr)
}

func (r *deploymentReader) walk(ctx context.Context, tip string, w git.Walk) (merges []record.Merge, _ error) {
	line, err := repository.MainlineOf(r.Client, r.snap, r.Policy.Env.Name, r.Project).Walk(ctx, tip, w)
	if err != nil {
		return nil, err
	}
	for _, c := range line {
		m, read := r.merges[c.SHA]
		if !read {
			m, err = r.mergeAt(ctx, c)
			if err != nil {
				return nil, err
			}
			r.merges[c.SHA] = m
		}
		if len(merges) == 0 || merges[len(merges)-1].Commit != m.PartOf {
			merges = append(merges, m)
		}
	}
	return merges, nil
}

// mergeAt returns a commit's merge record with its authors. Without a record, it returns one that may affect every
// root.
func (r *deploymentReader) mergeAt(ctx context.Context, c git.Commit) (record.Merge, error) {
	stored, err := repository.ReadMerge(r.snap, r.prefix, r.Policy.Env.Name, c.SHA)
	if err != nil {
		return record.Merge{}, err
	}
	m := *cmp.Or(stored, &record.Merge{Commit: c.SHA, Status: string(report.Planned)})
	if m.PartOf != "" { // only a merge's last commit has a plan, so assume changes
		m.Status = string(report.Planned)
	}
	if len(m.Authors) > 0 {
		m.Authors, err = repository.ResolveAuthors(ctx, r.Client, m)
		return m, err
	}
	return r.withAuthors(ctx, m, c)
}

// withAuthors asks the forge for the authors of a commit's pull request, or else of the commits that it adds.
func (r *deploymentReader) withAuthors(ctx context.Context, m record.Merge, c git.Commit) (record.Merge, error) {
	branch, err := r.branch(ctx)
	if err != nil {
		return m, err
	}
	landed, err := r.Client.Clone.IsAncestor(ctx, c.SHA, r.Client.BranchRef(branch))
	if err != nil {
		return m, err
	}
	if !landed {
		authors, err := r.commitAuthors(ctx, c)
		if err != nil {
			return m, err
		}
		m.Authors, err = repository.WithMapped(ctx, r.Client, branch, authors)
		return m, err
	}
	change, merged, err := mergedBy(ctx, r.Client, c.SHA, branch)
	if err != nil {
		return m, err
	}
	if merged {
		m.PR = &change.Number
		m.Authors, err = r.Client.Authors(ctx, change, c.Parent)
		return m, err
	}
	authors, err := r.commitAuthors(ctx, c)
	m.Authors = applygates.AuthorsRule(authors).Authors // drop unknown addresses, as for a direct push
	return m, err
}

// branch fetches the environment's branch once, and returns its name.
func (r *deploymentReader) branch(ctx context.Context) (string, error) {
	if r.fetched != "" {
		return r.fetched, nil
	}
	r.fetched = r.Policy.Env.Branch
	if r.fetched == "" {
		_, info, err := r.Client.Forge.Repository(ctx, r.Client.Repo)
		if err != nil {
			return "", err
		}
		r.fetched = info.DefaultBranch
	}
	return r.fetched, r.Client.FetchBranch(ctx, r.fetched)
}

func (r *deploymentReader) commitAuthors(ctx context.Context, top git.Commit) (authors []string, err error) {
	commits := []git.Commit{top}
	if len(top.Parents) > 1 {
		commits, err = r.Client.Clone.Commits(ctx, top.Parent, top.SHA)
		if err != nil {
			return nil, err
		}
	}
	for _, c := range commits {
		own, err := r.Client.CommitAuthors(ctx, c.SHA)
		switch {
		case errors.Is(err, forges.ErrNotFound):
			return nil, unknownAuthorsError{"the forge does not have commit " + project.Short(c.SHA) + "; push it to any branch, and run this again"}
		case errors.Is(err, forges.ErrNotSupported):
			return nil, unknownAuthorsError{"this forge cannot name those of " + project.Short(c.SHA) + ", which no pull request merged"}
		case err != nil:
			return nil, err
		}
		authors = lists.Union(authors, own)
	}
	return authors, nil
}

// approved returns the merges that the deployment adds, and whose own approval is valid.
func (r *deploymentReader) approved(ctx context.Context) (merges []record.Merge, _ error) {
	for commit, m := range r.merges {
		if !applygates.WhollyApproved(m) || slices.Contains(r.undone, commit) {
			continue
		}
		v, err := history.CheckMerge(ctx, r.Client, r.snap, r.prefix, r.Policy, m)
		if err != nil {
			return nil, err
		}
		if v.Open && len(v.Lacks) == 0 {
			merges = append(merges, m)
		}
	}
	return merges, nil
}

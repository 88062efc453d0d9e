package history

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/engine/cover"
	"github.com/chant-bot/chant/engine/drivers/git"
	"github.com/chant-bot/chant/engine/lists"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/rootstate"
)

// Trace is the input for finding out what the merges behind a commit mean for each of its planned roots.
type Trace struct {
	// Records must be read before planning starts, because the plan does not reflect later applies.
	Records Records
	Client  *repository.Client
	Project Project
	// Line is the branch's mainline, newest first.
	Line []git.Commit
	// Earlier are the environments that must have applied a merge at least Wait before Now.
	Earlier []string
	Wait    time.Duration
	Now     time.Time

	Planned  rootstate.Apply
	Span     rootstate.Span
	Approved []cover.Merge
	Revoked  map[string]rootstate.Revocation
}

// Roots is the result of a Trace.
type Roots struct {
	// Earlier says what the earlier environments have done with the merges.
	Earlier   rootstate.Chain
	Histories map[string]rootstate.History
}

// pastReader answers the questions of a Trace. After a failure the answers are not valid, and err is set.
type pastReader struct {
	Trace

	edits *edits
	// merges are newest first.
	merges []record.Merge
	err    error
}

// Read returns the history of each planned root.
func (t Trace) Read(ctx context.Context) (Roots, error) {
	r := &pastReader{Trace: t, edits: newEdits(t.Client.Clone, t.Project, t.Records.env)}
	recent, err := r.readRecent()
	if err != nil {
		return Roots{}, err
	}
	if err := r.readMerges(recent); err != nil {
		return Roots{}, err
	}
	histories := r.Planned.Trace(rootstate.Past{
		Merges:   rootstate.WithNewNames(r.merges, nil, t.Span.HasApplied),
		Recent:   recent,
		Revoked:  t.Revoked,
		Lost:     r.lostBeforeMerges(ctx, t.Approved),
		Idle:     t.Span.Idle,
		Approved: t.Approved,
		Code:     r.code(ctx),
	})
	return Roots{Earlier: r.Planned.Earlier, Histories: histories}, errors.Join(r.err, r.edits.Err)
}

// readRecent returns the commits, up to the planned one, that an earlier environment has not applied for long enough.
func (r *pastReader) readRecent() (recent []string, _ error) {
	for _, name := range r.Earlier {
		commits, err := r.Records.other(name).recent(r.Line, r.Now.Add(-r.Wait))
		if err != nil {
			return nil, err
		}
		recent = lists.Union(recent, repository.SHAs(repository.Between(commits, r.Planned.Commit, "")))
	}
	return recent, nil
}

// readMerges reads the merges of the span and the recent ones, and what the earlier environments did with them.
func (r *pastReader) readMerges(recent []string) (err error) {
	wanted := slices.Concat(r.Span.MergeCommits(), recent)
	var commits []string
	for _, c := range r.Line {
		if !slices.Contains(wanted, c.SHA) {
			continue
		}
		m := r.Span.Record(c.SHA)
		if m == nil {
			if m, err = r.Records.merge(c.SHA); err != nil {
				return err
			}
		}
		m = cmp.Or(m, &record.Merge{Commit: c.SHA, Base: c.Parent})
		if m.PartOf == "" && m.Base != "" {
			r.merges = append(r.merges, *m)
			commits = append(commits, c.SHA)
		}
	}
	r.Planned.Earlier, err = r.Records.Chain(r.Earlier, r.Wait, r.Line, commits)
	return err
}

func (r *pastReader) code(ctx context.Context) rootstate.Code {
	return rootstate.Code{
		Uses:    func(m record.Merge, root string) bool { return len(r.edits.Files(ctx, m, root)) > 0 },
		Changes: func(m record.Merge, root string) bool { return r.changes(ctx, m, root) },
		Reverts: func(later, earlier record.Merge, roots []string) bool {
			return r.edits.Reverts(ctx, later, earlier, roots...)
		},
		Dropped: func(m record.Merge, root string) rootstate.Void { return r.dropped(ctx, m, root) },
	}
}

// changes reports whether a merge edited a root's settings, or its present or deployed input files.
func (r *pastReader) changes(ctx context.Context, m record.Merge, root string) bool {
	if len(r.edits.Declarations(ctx, m)) > 0 {
		if _, err := r.Client.Declaration(ctx, m.Base); errors.Is(err, project.ErrNoDeclaration) {
			return false // the merge that adds chant: existing code counts as reviewed
		}
	}
	if len(r.edits.Files(ctx, m, root)) > 0 || len(r.edits.Settings(ctx, m, r.Records.env, root).Paths()) > 0 {
		return true
	}
	deployedAt := cmp.Or(r.Planned.Ahead[root], r.Planned.Base)
	if m.SameCode[root].After != "" || deployedAt == "" {
		return false
	}
	deployed, err := r.Project.InputsAt(ctx, r.Records.env, deployedAt)
	r.edits.keepErr(err)
	return deployed[root] != nil && len(r.edits.codeIn(ctx, m, deployed[root])) > 0
}

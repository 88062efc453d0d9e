package applying

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/chant-bot/chant/app/internal/guards/gating"
	"github.com/chant-bot/chant/app/internal/rules/rootstate"
	"github.com/chant-bot/chant/app/internal/source/repository"
	"github.com/chant-bot/chant/app/internal/stages/planning"
	"github.com/chant-bot/chant/app/internal/stages/recording"
	"github.com/chant-bot/chant/app/internal/util/lists"
	"github.com/chant-bot/chant/engine/cover"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/record"
)

// pastReader reads the facts about the merges behind an apply.
type pastReader struct {
	apply  *Apply
	target Target
	client *repository.Client
	// snap is the ledger from before the plan, which cannot have seen what an environment applied later.
	snap  *ledger.Snapshot
	edits *planning.Edits
	// merges are newest first.
	merges []record.Merge
	err    error
}

// tracePast finds out what the earlier environments, revocations and unapproved merges mean for each member.
func (a *Apply) tracePast(ctx context.Context, session *planning.Session, now *ledger.Snapshot, t Target, approved []cover.Merge) error {
	r := &pastReader{apply: a, target: t, client: session.Input().Site, snap: t.snap, edits: session.Edits()}
	past := rootstate.Past{Idle: a.idle(), Approved: approved, Code: r.code(ctx)}
	var recentErr, revokedErr error
	past.Recent, recentErr = r.readRecent(session.Now())
	a.revoked, revokedErr = a.readRevoked(now)
	if err := errors.Join(recentErr, revokedErr, r.readMerges(past.Recent)); err != nil {
		return err
	}
	facts := a.facts()
	past.Lost = r.lostBeforeMerges(ctx, approved)
	past.Merges, past.Revoked = rootstate.WithNewNames(r.merges, nil, facts.HasApplied), a.revoked
	a.histories = facts.Trace(past)
	a.noteHistories()
	return errors.Join(r.err, r.edits.Err)
}

// noteHistories adds the dropped merges to the warnings, and stores the idle ones with the apply.
func (a *Apply) noteHistories() {
	a.States.Idle = maps.Clone(a.States.Idle)
	for _, id := range a.identities {
		h, planned := a.histories[id.Name]
		for _, v := range h.Dropped {
			a.Report.Warnings = append(a.Report.Warnings, id.Name+": "+v.Reason)
		}
		if planned {
			delete(a.States.Idle, id.Name)
		}
		if len(h.Idle) > 0 {
			a.States.Idle = withIdle(a.States.Idle, id, h.Idle)
		}
	}
}

func withIdle(all map[string]record.Idle, root rootstate.Identity, merges []record.IdleMerge) map[string]record.Idle {
	if all == nil {
		all = map[string]record.Idle{}
	}
	all[root.Name] = record.Idle{State: root.State, Merges: merges}
	return all
}

// idle returns the code that members have deployed and not run.
func (a *Apply) idle() map[string]record.Idle {
	if a.Correction != nil {
		return a.Correction.Idle
	}
	return cmp.Or(a.States, &record.States{}).Idle
}

// unreviewed returns the unapproved merges among those, for some members or all.
func (a *Apply) unreviewed(members []string) []cover.Included {
	r := RangeOf(a)
	if a.Correction != nil {
		r.Commits = nil // its commit is deployed
	}
	return r.Unreviewed(a.idle(), members)
}

// readRecent returns the commits up to the target that an earlier environment may hold up.
func (r *pastReader) readRecent(now time.Time) (recent []string, _ error) {
	t := r.target
	for _, name := range t.earlier {
		env, err := repository.ReadDeployed(r.snap, t.Prefix, name)
		if err == nil && env.Base() == "" { // it has yet to apply every recorded merge
			env.First, err = recording.RecordedFrom(r.snap, t.Prefix, name, t.line)
		}
		if err != nil {
			return nil, err
		}
		commits, err := repository.Recent(r.snap, t.Prefix, env, t.line, now.Add(-t.Policy.Env.Wait))
		if err != nil {
			return nil, err
		}
		recent = lists.Union(recent, repository.SHAs(repository.Between(commits, t.Commit, "")))
	}
	return recent, nil
}

// readMerges reads the merges of the range and the recent ones, and what the earlier environments did with them.
func (r *pastReader) readMerges(recent []string) (err error) {
	a, t := r.apply, r.target
	var commits []string
	for _, c := range t.line {
		if a.position(c.SHA) < 0 && !slices.Contains(recent, c.SHA) {
			continue
		}
		m := a.mergeAt(c.SHA)
		if m == nil {
			if m, err = repository.ReadMerge(r.snap, t.Prefix, t.Policy.Env.Name, c.SHA); err != nil {
				return err
			}
		}
		if m = cmp.Or(m, &record.Merge{Commit: c.SHA, Base: c.Parent}); m.PartOf == "" && m.Base != "" {
			r.merges, commits = append(r.merges, *m), append(commits, c.SHA)
		}
	}
	a.chain, err = repository.ReadChain(r.snap, t.Prefix, t.earlier, t.Policy.Env.Wait, t.line, commits)
	return err
}

// readRevoked returns the merges of the range whose pull request was last revoked, not approved.
func (a *Apply) readRevoked(snap *ledger.Snapshot) (map[string]rootstate.Revocation, error) {
	revoked := map[string]rootstate.Revocation{}
	if a.Release != nil && !a.Release.AppliesOnMerge { // approvals of merges mean nothing there
		return revoked, nil
	}
	for _, m := range slices.DeleteFunc(slices.Clone(a.Merges), func(m record.Merge) bool { return m.PR == nil }) {
		lines, err := gating.GateLines(snap, a.Prefix, m.Op)
		if err != nil {
			return nil, err
		}
		for _, l := range lines {
			switch {
			case l.Gate != m.Gate || cmp.Or(l.Environment, m.Env) != m.Env:
			case l.RevokedBy != "":
				revoked[m.Commit] = rootstate.Revocation{By: l.RevokedBy, Timestamp: l.Timestamp}
			case l.IsResolution() && l.Timestamp <= m.Timestamp:
				delete(revoked, m.Commit)
			}
		}
	}
	return revoked, nil
}

// revokedSince names a merge of some members that was revoked after the apply was decided, or returns "".
func (a *Apply) revokedSince(snap *ledger.Snapshot, members []string) (string, error) {
	revoked, err := a.readRevoked(snap)
	included := RangeOf(a)
	for _, m := range included.Merges {
		if r := revoked[m.Commit]; r != a.revoked[m.Commit] && r.By != "" && included.Carries(m, members...) {
			return fmt.Sprintf("the approval of %s is no longer valid", rootstate.MergeName(m)), nil
		}
	}
	return "", err
}

func (r *pastReader) code(ctx context.Context) rootstate.Code {
	uses := func(m record.Merge, root string) bool { return len(r.edits.Files(ctx, m, root)) > 0 }
	return rootstate.Code{
		Uses: uses,
		Changes: func(m record.Merge, root string) bool {
			if len(r.edits.Declarations(ctx, m)) == 0 {
				return uses(m, root)
			}
			_, err := r.client.Declaration(ctx, m.Base)
			return !errors.Is(err, project.ErrNoDeclaration) // what chant adopts counts as reviewed
		},
		Reverts: func(later, earlier record.Merge, roots []string) bool {
			return r.edits.Reverts(ctx, later, earlier, roots...)
		},
		Dropped: func(m record.Merge, root string) rootstate.Void { return r.dropped(ctx, m, root) },
	}
}

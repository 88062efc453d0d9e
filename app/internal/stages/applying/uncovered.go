package applying

import (
	"context"
	"fmt"
	"slices"

	"github.com/chant-bot/chant/app/internal/stages/planning"
	"github.com/chant-bot/chant/app/internal/stages/recording"
	"github.com/chant-bot/chant/engine/cover"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/rootstate"
)

// explainUncovered adds to the verdicts, and to the report, why a pull request's approval
// does not cover a root.
func (rn *runner) explainUncovered(ctx context.Context, covered cover.Report) error {
	a := rn.apply
	if a.Correction != nil {
		explainDrift(a, covered)
		return nil
	}
	links := recording.DiffLinks{Client: rn.in.Client}
	revs := planning.NewRevisions(rn.Stage, rn.in.Client, a.Policy.Env, a.Project, a.Set.Shown())
	for i, v := range covered.Members {
		if v.Status != cover.Uncovered || a.Set.Members[v.Member].Error != "" {
			continue
		}
		why, err := whyUncovered(ctx, a, revs, v)
		if err != nil {
			return err
		}
		why.Reason += moveOrRename(a, v.Member)
		covered.Members[i].Reason = why.Reason
		a.Cover[i].Reason = why.Reason
		a.Cover[i].Diff = links.To(ctx, why)
	}
	return nil
}

// moveOrRename returns a clause to append to the reason why a root is not covered, if its state has moved or it was
// renamed. Otherwise it returns "".
func moveOrRename(a *Apply, member string) string {
	if a.Set.Members[member].Inherited {
		return "; its state moves here from another environment, and only an approval after the merge covers that"
	}
	old, by := a.span().FormerName(member)
	if old == "" {
		return ""
	}
	renamed := fmt.Sprintf("; %s renamed it from %s", rootstate.MergeName(by), old)
	if hadApprovalAs(a, old) && !isApprovedAs(a, member) {
		return renamed + ", and an approval counts only for the name that it showed"
	}
	return renamed
}

func isApprovedAs(a *Apply, name string) bool {
	return slices.ContainsFunc(a.Merges, func(m record.Merge) bool {
		_, uncovered := m.Uncovered[name]
		return !uncovered && m.Sources[name] != ""
	})
}

// hadApprovalAs reports whether an included merge had a plan for a root with the given name.
func hadApprovalAs(a *Apply, name string) bool {
	return slices.ContainsFunc(a.Merges, func(m record.Merge) bool {
		_, uncovered := m.Uncovered[name]
		return uncovered || m.Sources[name] != ""
	})
}

func whyUncovered(ctx context.Context, a *Apply, revs *planning.Revisions, v cover.Verdict) (record.Uncovered, error) {
	if v.Code == cover.CodeHeld || v.Code == cover.CodeAuthor {
		return record.Uncovered{Reason: v.Reason}, nil
	}
	included := a.span()
	for i, m := range a.Merges {
		if included.HasApplied(v.Member, m.Commit) {
			break
		}
		if why, ok := m.Uncovered[v.Member]; ok && m.PR != nil {
			why.Reason = fmt.Sprintf("the approval of #%d did not cover its merge: %s", *m.PR, why.Reason)
			return why, nil
		}
		if m.Sources[v.Member] == "" {
			continue
		}
		if !v.BySource() {
			if v.Code == cover.CodeOtherEffects && !a.ByRoot() && slices.ContainsFunc(a.Merges[i+1:], func(older record.Merge) bool { return older.Sources[v.Member] != "" }) {
				v.Reason += "; this commit combines several pull requests here, and only the newest, " + m.Op + ", is compared with it. With applyBy: root, their approvals add up"
			}
			break
		}
		now, err := revs.At(ctx, a.Commit)
		if err != nil {
			return record.Uncovered{}, err
		}
		files, err := revs.Changed(ctx, now, v.Member, m.Commit, a.Commit)
		return recording.WithCause(v.Reason, recording.ChangedFiles(files, "after the merge of "+m.Op, m.Commit, a.Commit)), err
	}
	return recording.WithCause(v.Reason, record.Uncovered{}), nil
}

package mergestatus

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/rootstate"
	"github.com/chant-bot/chant/engine/story"
)

// Earlier has the facts about an environment that must apply a merge first.
type Earlier struct {
	Env, Branch string
	// Missing is a commit that the environment has deployed and a force push has removed. Rewrite is the new tip, whose
	// plan still needs an approval there.
	Missing, Rewrite string
	// Commits are those that the merge waits for.
	Commits []string
	// Whole is the environment's newest run, if it applies all roots together and that run has stopped.
	Whole *Run
	// Status is the name of the environment's commit status.
	Status string
}

// Awaited returns, by earlier environment, the commits that the merge waits for.
func (m Merge) Awaited() map[string][]string {
	switch s := m.own(); {
	case s.Done():
	case s.Source == FromRun && !m.Run.Running:
		return m.Run.awaited()
	case s.Source == FromRewrite:
		return Account{Run: *m.Line.Newest}.awaited()
	}
	return nil
}

// MostTelling returns the n unapplied merges that best explain a wait: first those with a failed root, then those
// without a pull request, then the others in their order.
func MostTelling(merges []record.Merge, stops map[string]record.Stop, n int) []record.Merge {
	rank := func(m record.Merge) int {
		own, _ := story.Stopped(m, stops)
		switch {
		case slices.ContainsFunc(slices.Collect(maps.Values(own)), func(s record.Stop) bool { return stateOf(s.Cause) == rootstate.Failed }):
			return 0
		case m.PR == nil:
			return 1
		}
		return 2
	}
	sorted := slices.SortedStableFunc(slices.Values(merges), func(a, b record.Merge) int { return rank(a) - rank(b) })
	return sorted[:min(n, len(sorted))]
}

// behindEarlier adds to s the reason why an earlier environment is stuck, for a merge that waits for that environment.
// The merge's pull request may show that reason nowhere else.
func (f Facts) behindEarlier(m Merge, s Standing) Standing {
	for _, e := range m.Earlier {
		if e.Missing != "" {
			s.Details += RewriteNotice(e.Branch, e.Env, e.Missing) + " Merge or push any change.\n"
			continue
		}
		h, found := f.blockingMerge(m, e)
		if !found {
			continue
		}
		if why := h.describe(cmp.Or(h.standing.Commit, s.Commit)); h.hasRowBeside(m) {
			s.Itself += why
		} else {
			s.Details += why
		}
		if s.Reason != ReasonEarlier || s.Cause.Env != "" {
			continue
		}
		s.Cause = Cause{Env: e.Env, Pull: h.Pull, Commit: h.Commit, Root: h.standing.Cause.Root, Failed: h.standing.Reason == ReasonFailed, Whole: h.whole}
		if s.Cause.Failed {
			s.Summary = note.WithHint(s.Summary, s.Cause.failure())
		}
	}
	return s
}

// failure says what has failed in an earlier environment.
func (c Cause) failure() string {
	if c.Pull == 0 {
		return project.Short(c.Commit) + " has failed in " + c.Env
	}
	return fmt.Sprintf("#%d has failed in %s", c.Pull, c.Env)
}

// blockingMerge is a merge that an earlier environment has yet to apply, and that another merge waits for.
type blockingMerge struct {
	Merge

	earlier  Earlier
	standing Standing
	// whole is set if the standing field is about the environment's whole apply, which other merges have stopped.
	whole bool
}

// blockingMerge picks the awaited merge to name: a failed one, or else the oldest without a pull request, or else the
// oldest that needs a person. If all are done but the environment's whole apply has stopped, it returns that run.
func (f Facts) blockingMerge(m Merge, e Earlier) (_ blockingMerge, found bool) {
	var all []blockingMerge
	for _, commit := range append([]string{e.Rewrite}, e.Commits...) {
		i := slices.IndexFunc(f.Merges, func(other Merge) bool { return other.Place == Place{e.Env, m.Project} && other.Commit == commit })
		if i < 0 {
			continue
		}
		h := blockingMerge{Merge: f.Merges[i], earlier: e, standing: f.Merges[i].own()}
		if commit == e.Rewrite {
			return h, true
		}
		if !h.standing.Done() || h.standing.State == Recorded {
			all = append(all, h)
		}
	}
	for _, matters := range []func(blockingMerge) bool{
		func(h blockingMerge) bool { return h.standing.Reason == ReasonFailed },
		func(h blockingMerge) bool { return h.Pull == 0 },
		func(h blockingMerge) bool { return h.standing.Next != NextWait },
	} {
		if i := slices.IndexFunc(all, matters); i >= 0 {
			return all[i], true
		}
	}
	if len(all) > 0 || len(e.Commits) == 0 || e.Whole == nil {
		return blockingMerge{}, false
	}
	run := Merge{Place: Place{e.Env, m.Project}, Commit: e.Whole.Report.Head}
	return blockingMerge{Merge: run, earlier: e, standing: e.Whole.Standing(), whole: true}, true
}

// describe returns the cause of the wait and what ends it, in Markdown. green is the commit whose status shows the earlier
// environment's apply.
func (h blockingMerge) describe(green string) string {
	what := h.pullName()
	switch {
	case h.whole:
		what = "all of " + note.Inline(project.Short(h.Commit))
	case h.Commit == h.earlier.Rewrite:
		what = note.Inline(h.earlier.Branch) + " since it was rewritten"
	case h.Pull == 0:
		what = note.Inline(project.Short(h.Commit)) + ", which has no pull request"
	}
	return note.Inline(h.Env) + " applies first, and has not applied " + what + ". " + h.step(green)
}

// hasRowBeside reports whether h is m's own pull request, still waiting in the earlier environment. A note that
// combines environments then already has a row that says why it waits there.
func (h blockingMerge) hasRowBeside(m Merge) bool {
	s := h.standing
	samePull := h.Pull != 0 && h.Pull == m.Pull && h.Commit != h.earlier.Rewrite
	return samePull && !s.Done() && s.Source != FromJob
}

func (h blockingMerge) pullName() string {
	if h.Forge.Kind == engine.GitLab {
		return fmt.Sprintf("!%d", h.Pull)
	}
	return fmt.Sprintf("#%d", h.Pull)
}

func (h blockingMerge) approvalStep(page string) string {
	if h.Pull != 0 && h.Commit != h.earlier.Rewrite {
		return "It needs an approval in " + note.Inline(h.Env) + ": see the note on " + h.pullName() + ".\n"
	}
	return "Its plan needs an approval: review it on " + page + ", and post the approve line from there on this pull request.\n"
}

// step tells the user how to end the wait. It gives no `chant approve` command, because this note does not show the
// plan to approve.
func (h blockingMerge) step(green string) string {
	s := h.standing
	status := "the status " + note.Inline(h.earlier.Status) + " of " + note.Inline(project.Short(green))
	page := cmp.Or(note.Link("its run page", s.URL), "the page that "+status+" links to")
	switch {
	case s.State == Recorded:
		return "It does not apply on merge, so someone has to apply " + note.Inline(project.Short(green)) + " there.\n"
	case s.Source == FromJob || s.Reason == ReasonInJob:
		return "A CI job applies it: see " + status + ".\n"
	case s.Next == NextApprove && s.Reason == ReasonFailed:
		return "Its apply has failed. " + h.approvalStep(page)
	case s.Next == NextApprove && s.Outcome == note.Failure:
		return "Its apply has failed or was stopped. " + h.approvalStep(page)
	case s.Next == NextApprove:
		return h.approvalStep(page)
	case s.Next == NextRetry:
		return "Its apply has failed or was stopped: see " + page + ". Comment " + note.Inline(strings.TrimSpace("chant apply "+h.Env+" "+s.Cause.Root)) + " to try again, or merge a fix.\n"
	case s.Reason == ReasonApplying && s.Source == FromRun:
		return "Its apply is in progress: see " + page + ".\n"
	case s.Reported:
		return "Its apply is held (" + note.Text(s.Summary) + "): see " + page + ".\n"
	case s.Details != "":
		return s.Details
	case s.Outcome == note.Failure:
		return "Its status says: " + note.Text(s.Summary) + ". Merge a fix.\n"
	}
	return "Its apply has not started: see " + status + ".\n"
}

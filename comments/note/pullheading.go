package note

import (
	"path"
	"slices"
	"strings"

	"github.com/chant-bot/chant/engine/report"
)

// PullHeading returns the heading of a combined note, in Markdown.
func PullHeading(p Pull) string { return p.prepared().heading() }

// PullSummary describes an open pull request for its one plan status: the state that matters most, and the counts.
func PullSummary(p Pull) string {
	p = p.prepared()
	lead := p.lead()
	if len(lead) == 0 || lead[0].Row.Phase == PhaseUnchanged {
		return "nothing to plan"
	}
	// An approval would not count in environments that are not planned yet, so the status must not ask for one.
	unplanned := p.where(func(at Place) bool {
		return at.Progress != "" && slices.Contains(lead[0].Unplanned, path.Join(at.Report.Env, at.Report.Project))
	})
	if len(unplanned) > 0 && lead[0].Row.Phase == PhaseApproval {
		lead = unplanned
	}
	summary := p.stateOf(lead)
	if p.hasPlans() {
		summary = WithHint(unmarked(summary), unmarked(p.totals()))
	}
	return cut(unmarked(summary))
}

// lead returns the environments that the heading is about: those in the most urgent phase.
func (p Pull) lead() []Place {
	for _, phase := range phases {
		if places := p.in(phase); len(places) > 0 {
			if phase == PhaseReady { // prefer an approved plan to an empty one
				slices.SortStableFunc(places, func(a, b Place) int { return one(a.NothingDue) - one(b.NothingDue) })
			}
			return places
		}
	}
	return nil
}

func (p Pull) hasPlans() bool {
	return slices.ContainsFunc(p.Places, func(at Place) bool { return at.Progress == "" && at.Report.Status == report.Planned })
}

func (p Pull) heading() string {
	lead := p.lead()
	if len(lead) == 0 {
		return "nothing to plan"
	}
	where := " in " + placeNames(lead)
	switch phase := lead[0].Row.Phase; {
	case phase == PhaseFailed && !p.Merged:
		return "the plan failed" + where
	case p.hasPlans():
		return p.totals() + p.openRemark(lead)
	case phase == PhaseFailed:
		return "failed" + where + p.soOthersWait(lead)
	case phase == PhaseApproval:
		return "needs an approval" + where + p.soOthersWait(lead)
	case phase == PhaseHeld:
		return p.stateOf(lead) + p.soOthersWait(lead)
	case phase == PhaseApplied, phase == PhaseSuperseded:
		return p.results()
	case phase == PhaseUnchanged && p.Merged:
		return "nothing to apply"
	case phase == PhaseUnchanged:
		return "nothing to plan"
	}
	return p.stateOf(lead)
}

// stateOf describes the state of the first environment in places, and names those that share it unless all do.
func (p Pull) stateOf(places []Place) string {
	state := places[0].Row.State
	same := p.where(func(at Place) bool { return at.Row.State == state })
	if len(same) == len(p.affected()) {
		return state
	}
	return "in " + placeNames(same) + ", " + state
}

// totals counts the changes of all environments, and says where something is destroyed, replaced or forgotten.
func (p Pull) totals() string {
	var sum Counts
	for _, at := range p.Places {
		sum = sum.plus(at.Row.Changes)
	}
	parts, losses := sum.words(false)
	complete := !slices.ContainsFunc(p.Places, func(at Place) bool { return !at.Row.Changes.Complete })
	switch {
	case len(losses) > 0:
		parts = slices.Insert(parts, 0, "**"+p.losses()+"**") // first, or its "in prod" would seem to cover all counts
	case !complete:
		parts = append(parts, "nothing known to destroy")
	case len(parts) == 0:
		return "no changes"
	default:
		parts = append(parts, "nothing to destroy")
	}
	if !complete {
		return strings.Join(parts, ", ") + "; not all is planned"
	}
	return strings.Join(parts, ", ")
}

// losses counts the destroys, replacements and forgets, with the environments that have them.
func (p Pull) losses() string {
	kinds := []func(Counts) Counts{
		func(c Counts) Counts { return Counts{Replace: c.Replace} },
		func(c Counts) Counts { return Counts{Destroy: c.Destroy} },
		func(c Counts) Counts { return Counts{Forget: c.Forget} },
	}
	var where tally
	for _, only := range kinds {
		var sum Counts
		places := p.where(func(at Place) bool { return only(at.Row.Changes).lost() > 0 })
		for _, at := range places {
			sum = sum.plus(only(at.Row.Changes))
		}
		if _, words := sum.words(false); len(words) > 0 {
			where.add(placeNames(places), words[0])
		}
	}
	var parts []string
	for _, envs := range where.words {
		parts = append(parts, andList(where.names[envs])+" in "+envs)
	}
	return strings.Join(parts, "; ")
}

func (p Pull) openRemark(lead []Place) string {
	switch phase := lead[0].Row.Phase; {
	case phase == PhaseHeld:
		return "; " + p.stateOf(lead)
	case phase == PhaseReady && slices.ContainsFunc(lead, func(at Place) bool { return at.Row.ApprovedBy != "" }):
		return "; approved"
	}
	return ""
}

// soOthersWait returns a clause such as ", so prod waits" for the environments that wait for one of causes, or "".
func (p Pull) soOthersWait(causes []Place) string {
	behind := p.where(func(at Place) bool {
		return at.Row.Phase == PhaseBehind && slices.ContainsFunc(causes, func(cause Place) bool { return slices.Contains(p.before(at), cause.Report.Env) })
	})
	switch len(behind) {
	case 0:
		return ""
	case 1:
		return ", so " + placeNames(behind) + " waits"
	}
	return ", so " + placeNames(behind) + " wait"
}

// results returns the heading of a finished pull request, such as "applied in dev; superseded in prod".
func (p Pull) results() string {
	var parts []string
	for _, phase := range []Phase{PhaseApplied, PhaseSuperseded} {
		if places := p.in(phase); len(places) > 0 {
			parts = append(parts, string(phase)+" in "+placeNames(places))
		}
	}
	if ended := p.in(PhaseEnded); len(ended) > 0 {
		parts = append(parts, p.stateOf(ended))
	}
	return strings.Join(parts, "; ")
}

// PullStep returns what to do next as plain text, or "".
func PullStep(p Pull) string { return unmarked(withoutLinks(p.prepared().nextStep(false))) }

// nextLine says what to do. explained reports that notices or sections follow.
func (p Pull) nextLine(explained bool) string {
	if step := p.nextStep(explained); step != "" {
		return strings.TrimPrefix(nextStart, "\n") + step + "\n\n"
	}
	return ""
}

func (p Pull) nextStep(explained bool) string {
	step := p.steps(explained)
	for _, at := range p.Places {
		if caveat := at.notForUnplanned(); caveat != "" {
			return strings.TrimSpace(step + caveat)
		}
	}
	return step
}

func (p Pull) steps(explained bool) string {
	const shown = 4
	var steps []string
	places := map[string][]Place{}
	for _, phase := range phases[:slices.Index(phases, PhaseReady)] {
		for _, at := range p.in(phase) {
			step := strings.TrimSpace(at.Step + " " + nextStep(at.Input))
			if step != "" && places[step] == nil {
				steps = append(steps, step)
			}
			places[step] = append(places[step], at)
		}
	}
	switch {
	case len(steps) == 0:
		return p.withoutStep(explained)
	case len(steps) == 1 && (len(places[steps[0]]) == len(p.affected()) || places[steps[0]][0].ByReview):
		return steps[0]
	}
	var parts []string
	for _, step := range steps[:min(len(steps), shown)] {
		parts = append(parts, "For "+placeNames(places[step])+": "+step)
	}
	return strings.Join(parts, " ")
}

// withoutStep returns what to do next if no environment has a step of its own. explained reports that details follow.
func (p Pull) withoutStep(explained bool) string {
	stuck := slices.ContainsFunc(p.Places, func(at Place) bool {
		return at.Row.Phase.NeedsPerson() || at.Row.Phase == PhaseBehind && at.Blocked != ""
	})
	moving := len(p.in(PhaseApplying))+len(p.in(PhasePending))+len(p.in(PhaseBehind)) > 0
	ready := p.where(func(at Place) bool { return at.Row.Phase == PhaseReady && !at.NothingDue })
	switch {
	case stuck && explained:
		return "See the details below."
	case stuck:
		return ""
	case moving:
		return "Wait. This comment shows the progress."
	case len(ready) == 0:
		return ""
	}
	// Prefer the next step of an environment that needs the owners of an earlier merge, or else of one that applies on
	// merge.
	for _, matters := range []func(Place) bool{Place.awaitsEarlierOwners, func(at Place) bool { return at.ApplyOnMerge }} {
		if i := slices.IndexFunc(ready, matters); i >= 0 {
			return nextStep(ready[i].Input)
		}
	}
	return nextStep(ready[0].Input)
}

// CallApprover is the comment that asks the only approver of some environments to act, because an edit of the note notifies nobody.
func CallApprover(p Pull, who string) string {
	const room = 4000
	p = p.prepared()
	text := Mention(who) + ": this pull request waits for your approval in " + placeNames(p.Places) + ": " + p.totals() + ".\n"
	if names := p.names().render(room, p.PageURL); names != "" {
		text += "\n" + strings.TrimSuffix(names, "\n")
	}
	return text
}

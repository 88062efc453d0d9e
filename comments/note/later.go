package note

import (
	"fmt"
	"slices"
	"strings"

	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/report"
	"github.com/chant-bot/chant/engine/run"
)

// asked is the gate of the round or the wave that a started apply waits at.
type asked struct {
	name  string // "round 2", "wave 3"
	line  report.Line
	round report.Round // for a round, the roots that wait and why
}

// waitingAt returns the first gate at which a started apply waits, and reports whether there is one.
func waitingAt(r report.Report) (asked, bool) {
	for _, w := range r.Waves {
		if w.Status == report.WaveWaiting {
			return asked{name: fmt.Sprintf("wave %d", w.Wave), line: w.Line()}, true
		}
	}
	for _, round := range r.Rounds {
		if round.Status == report.WaveWaiting {
			return asked{name: round.Name(), line: round.Line(), round: round}, true
		}
	}
	return asked{}, false
}

// askedAt returns the pull request's own part of the plan at a gate, as a report. It reports false if that plan is not
// known.
func (in Input) askedAt(gate string, d digest.Digest) (report.Report, bool) {
	r, known := in.wholeAskedAt(gate)
	r.Digest = d
	return in.Story.Own(r), known
}

func (in Input) wholeAskedAt(gate string) (report.Report, bool) {
	i := slices.IndexFunc(in.Asked, func(kept Asked) bool { return kept.Gate == gate && kept.Document != nil })
	if i < 0 {
		return report.Report{}, false
	}
	return in.Asked[i].report(), true
}

// askedRoom bounds the unfolded diff of a round or a wave, in code points.
const askedRoom = 4000

// block returns the note's section for a waiting round or wave: why it was planned again, all that the new plan destroys
// or runs, and the approve line.
func (a asked) block(in Input) string {
	if a.round.Roots {
		return ""
	}
	why := capital(a.name) + " was planned again with the outputs of the earlier waves, and no approval covers the new plan."
	if a.round.Round > 0 {
		why = "These were held back: a value they read changed after they were planned. " + capital(a.name) + " is their plan with the current value.\n\n" + reads(a.round)
	}
	if a.round.Component != "" {
		why = "Component " + Inline(a.round.Component) + " has a gate of its own. The steps behind it need a separate approval."
	}
	var b strings.Builder
	b.WriteString(strings.TrimRight(why, "\n") + "\n\n")
	o := in.offerAt(a.line)
	b.WriteString(in.askedPlan(o))
	if ask := in.toApprove(a.name, o); ask != "" {
		b.WriteString(ask + "\n")
	}
	return b.String()
}

// askedPlan shows the plan of an offer: the pull request's own part, and then that of other merges.
func (in Input) askedPlan(o Offer) string {
	const namesRoom = 4000
	if o.Document() == nil {
		return ""
	}
	plan := in.Story.Own(o.plan)
	if slices.ContainsFunc(in.Report.Rounds, func(r report.Round) bool { return r.Gate == o.line.Gate && r.Roots && r.Reason == "" }) {
		plan = withNeeds(plan, in.Ask.Missing)
	}
	others := in.inheritedIn(o.plan)
	names := o.withOrigins(namesOf(plan)).render(namesRoom, in.RunURL)
	if in.combined && slices.Contains(in.waitingGates(), o.line.Gate) { // the note has listed them below its table
		names = ""
		for i := range others {
			others[i].named = true
		}
	}
	inherited, _ := inheritedBlock(others, askedRoom, in.RunURL)
	return names + diffOf(plan.ChangeSet, plan.Details, askedRoom).text + detailLists(plan, namesRoom, in.RunURL) + inherited
}

// rounds says, for each round that is decided, which members were held back and why.
func rounds(in Input) string {
	const shown = 8
	var decided []string
	for _, r := range in.Report.Rounds {
		if r.Status == report.WaveWaiting {
			continue
		}
		by := ""
		if len(r.ApprovedBy) > 0 {
			by = ", approved by " + nameList(people(r.ApprovedBy), 10)
		}
		weight := ""
		if plan, ok := in.askedAt(r.Gate, r.Digest); ok {
			plan.Status = report.Failed
			if r.Status == report.WaveApplied {
				plan.Status = report.Applied
			}
			weight = countsLine(plan) + "\n\n"
		}
		if r.Component != "" {
			decided = append(decided, fmt.Sprintf("**Gate** %s, %s%s\n\n", Inline(r.Gate), waveWord(r.Status), by))
			continue
		}
		decided = append(decided, fmt.Sprintf("**Round %d** at %s, %s%s\n\n%sThese were held back for it: a value they read changed after they were planned.\n\n%s\n",
			r.Round, Inline(r.Gate), waveWord(r.Status), by, weight, reads(r)))
	}
	if rest := len(decided) - shown; rest > 0 {
		decided = append(decided[:shown:shown], fmt.Sprintf("and %s more, on the run page.\n\n", plural(rest, "round")))
	}
	return strings.Join(decided, "")
}

func reads(r report.Round) string {
	const shown = 5
	var b strings.Builder
	n := 0
	for _, m := range r.Members {
		if len(m.Reads) == 0 {
			if n++; n <= shown {
				fmt.Fprintf(&b, "- %s depends on one that was held back\n", Inline(m.Member))
			}
		}
		for _, read := range m.Reads {
			if n++; n <= shown {
				fmt.Fprintf(&b, "- %s reads %s: %s\n", Inline(m.Member), Inline(read.From+"."+read.Output), was(read))
			}
		}
	}
	if n > shown {
		fmt.Fprintf(&b, "- and %d more\n", n-shown)
	}
	return b.String()
}

// was describes an upstream output's value in the first plan and now. For a sensitive value it says only that it has
// changed.
func was(read report.Read) string {
	if read.Planned == run.NotKnown && read.Now == run.NotKnown { // it waited for an upstream's resources, not an output
		return "it could not be planned before that had applied"
	}
	if read.Planned == read.Now && read.Now != "" {
		return "planned with " + known(read.Planned) + ", now another"
	}
	return "planned with " + known(read.Planned) + ", now " + known(read.Now)
}

func known(value string) string {
	switch value {
	case "", run.NotKnown:
		return "a value not known yet"
	case run.Redacted:
		return "a sensitive value"
	case run.InGroup:
		return "a value from its group"
	case run.NotKept:
		return "another value"
	}
	return Inline(shorten(value, 80))
}

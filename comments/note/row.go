package note

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/chant-bot/chant/comments/changes"
	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/report"
)

// Phase says roughly how far a pull request is in one environment.
type Phase string

// The phases. Those of a merged pull request come from its state in package mergestatus.
const (
	PhaseFailed   Phase = "failed"
	PhaseApproval Phase = "needs-approval"
	// PhaseHeld waits for someone to do something other than approve or retry.
	PhaseHeld     Phase = "stopped"
	PhaseApplying Phase = "applying"
	// PhasePending waits for a plan, for checks, or for a CI job.
	PhasePending Phase = "pending"
	// PhaseBehind waits for an earlier environment.
	PhaseBehind     Phase = "queued"
	PhaseReady      Phase = "ready"
	PhaseApplied    Phase = "applied"
	PhaseSuperseded Phase = "superseded"
	// PhaseEnded is closed, or merged and not to be applied by chant.
	PhaseEnded     Phase = "ended"
	PhaseUnchanged Phase = "unchanged"
)

// phases are ordered by urgency. The heading is about the first phase that any environment is in.
var phases = []Phase{PhaseFailed, PhaseApproval, PhaseHeld, PhaseApplying, PhasePending, PhaseBehind, PhaseReady, PhaseApplied, PhaseSuperseded, PhaseEnded, PhaseUnchanged}

// NeedsPerson reports whether the phase lasts until someone acts.
func (p Phase) NeedsPerson() bool { return p == PhaseFailed || p == PhaseApproval || p == PhaseHeld }

// Row is one environment in the table of a pull request's note. It is stored, for pages and for the note's later versions.
type Row struct {
	Phase Phase `json:"phase"`
	// State describes the pull request's state in this environment, in Markdown.
	State   string `json:"state"`
	Changes Counts `json:"changes,omitzero"`
	URL     string `json:"url,omitempty"`
	// After has the environments that apply first, with spaces between them.
	After string `json:"after,omitempty"`
	// ApprovedBy, Approvers and Authors have names with spaces between them. Without Approvers, anyone who can write may approve.
	ApprovedBy string `json:"approvedBy,omitempty"`
	Approvers  string `json:"approvers,omitempty"`
	Authors    string `json:"authors,omitempty"`
}

// Counts has the number of changes of each kind that an approval of a row would approve. Others counts outputs and moves.
type Counts struct {
	Add     int `json:"add,omitempty"`
	Change  int `json:"change,omitempty"`
	Replace int `json:"replace,omitempty"`
	Destroy int `json:"destroy,omitempty"`
	Forget  int `json:"forget,omitempty"`
	Import  int `json:"import,omitempty"`
	Others  int `json:"others,omitempty"`
	Rules   int `json:"rules,omitempty"`
	// Complete reports that every root is planned.
	Complete bool `json:"complete,omitempty"`
}

// RowOf returns the row of a note. phase is "" before the merge.
func RowOf(in Input, phase Phase) Row {
	in = in.combinedForm()
	phase = cmp.Or(phase, in.openPhase())
	row := Row{Phase: phase, State: in.state(phase), Changes: in.counts(), URL: cmp.Or(in.RunURL, in.LogURL), ApprovedBy: strings.Join(in.everyApprover(), " ")}
	if phase == PhaseUnchanged {
		row.Changes.Complete = true
	}
	if phase == PhaseApproval {
		_, owners := in.lacking()
		if len(in.Ask.Approvers) > 0 || in.hasQuorum() {
			row.Approvers = strings.Join(people(slices.Concat(owners, in.Ask.Approvers)), " ")
		}
		row.Authors = strings.Join(people(in.Ask.Excluded), " ")
	}
	return row
}

// combinedForm returns the input prepared for rendering as one environment of a combined note.
func (in Input) combinedForm() Input {
	in.combined = true
	return in.local()
}

func (in Input) openPhase() Phase {
	r := in.Report
	switch _, asks := AskedLine(in); {
	case in.Progress != "", in.undecided() != "":
		return PhasePending
	case r.Status == report.PlanFailed:
		return PhaseFailed
	case r.Status == report.Nothing:
		return PhaseUnchanged
	case len(in.Objectors) > 0, needsApproval(in) && (!asks || len(in.unknownAuthors())+len(in.deniedOr(nil)) > 0):
		return PhaseHeld
	case asks:
		return PhaseApproval
	}
	return PhaseReady
}

func (in Input) state(phase Phase) string {
	r := in.Report
	switch stop, only := in.onlyAwaitsEarlier(); {
	case in.Progress != "" && phase != PhaseFailed:
		return verdict(in)
	case phase == PhaseUnchanged && r.Stage == report.Plan:
		return "not affected"
	case phase == PhaseApplied && r.Status == report.Applied:
		return in.appliedState()
	case phase == PhaseFailed:
		return in.failedState()
	case only && stop.Until.IsZero():
		return "waits for " + Text(stop.By)
	case only:
		return in.stopWords(stop)
	}
	return verdict(in)
}

func (in Input) appliedState() string {
	s := "applied"
	if !in.At.IsZero() {
		s += " " + in.At.UTC().Format("2006-01-02 15:04") + " UTC"
	}
	if who := in.everyApprover(); len(who) > 0 {
		s += ", approved by " + nameList(who, 10)
	}
	return s
}

func (in Input) failedState() string {
	r := in.Report
	s := verdict(in)
	switch {
	case in.Progress != "" || len(r.Members) != 1 || cancellation(r) != "" || in.blockedWords() != "":
	case r.Status == report.PlanFailed:
		s = "the plan failed"
	case r.Status == report.Failed:
		s = "failed"
	}
	s = "**" + s + "**"
	if r.Stage == report.Apply && PartialCounts(r) != "" {
		s += ", partly applied"
	}
	if l := link("log", in.LogURL); l != "" {
		s += " (" + l + ")"
	}
	return s
}

// onlyAwaitsEarlier reports whether a merge's roots, and those that they depend on, wait only for an earlier
// environment, and returns that wait.
func (in Input) onlyAwaitsEarlier() (first record.Stop, only bool) {
	if in.Report.Status != report.Waiting || in.Progress != "" || in.Story.OnlyBlocked {
		return first, false
	}
	for _, m := range in.Report.Members {
		switch stop := in.Held.Holds.Stopped[m.Member]; {
		case stop.Cause == record.Dependency, m.Status == report.MemberApplied && isIdle(in.Report, m):
		case stop.Cause != record.After, only && (stop.By != first.By || !stop.Until.Equal(first.Until)):
			return record.Stop{}, false
		default:
			first = stop
			only = true
		}
	}
	_, asks := waitingAt(in.Report)
	return first, only && !asks
}

// offeredPlans returns the note's own plan, and the other plans that its approve lines approve.
func (in Input) offeredPlans() []inheritedPlan {
	plans := append([]inheritedPlan{{Report: in.Report}}, in.inheritedMain()...)
	if in.Progress != "" {
		return plans
	}
	for _, name := range in.waitingGates() {
		if whole, known := in.wholeAskedAt(name); known {
			plans = append(plans, inheritedPlan{Report: in.Story.Own(whole)})
		}
	}
	return append(plans, in.inheritedAtGates()...)
}

func (in Input) counts() Counts {
	entries := map[Part][]changeset.Entry{}
	others := map[string]int{}
	rules := map[string]bool{}
	for _, p := range in.offeredPlans() { // a gate's plan is newer, and replaces the main one's entries
		own := map[Part][]changeset.Entry{}
		for _, e := range cmp.Or(p.ChangeSet, &changeset.Document{}).Entries {
			if e.Member == project.RulesMember {
				rules[e.Address] = true
			} else if changes.Changing(e) {
				own[report.PartOf(e)] = append(own[report.PartOf(e)], e)
			}
		}
		maps.Copy(entries, own)
		for root, d := range p.Details {
			others[root] = max(others[root], len(d.Outputs)+len(d.Moved))
		}
	}
	t := changes.Count(&changeset.Document{Entries: slices.Concat(slices.Collect(maps.Values(entries))...)})
	c := Counts{Add: t.Create, Change: t.Update, Replace: t.Replace, Destroy: t.Delete, Forget: t.Forget, Import: t.Import, Rules: len(rules)}
	for _, n := range others {
		c.Others += n
	}
	r := in.wholeReport()
	c.Complete = (len(r.Members) > 0 || r.Status == report.Nothing) && r.Status != report.PlanFailed && waitingMembers(r)+failedPlans(r)+queuedMembers(r) == 0
	return c
}

func (c Counts) plus(other Counts) Counts {
	return Counts{
		Add: c.Add + other.Add, Change: c.Change + other.Change, Replace: c.Replace + other.Replace, Destroy: c.Destroy + other.Destroy,
		Forget: c.Forget + other.Forget, Import: c.Import + other.Import, Others: c.Others + other.Others, Rules: max(c.Rules, other.Rules),
	}
}

func (c Counts) lost() int { return c.Replace + c.Destroy + c.Forget }

// words returns the counts as phrases, with the destructive changes separate from the others.
func (c Counts) words(applied bool) (others, losses []string) {
	add := func(list []string, n int, planned, done string) []string {
		switch {
		case n == 0:
			return list
		case applied:
			return append(list, fmt.Sprint(n, " ", done))
		}
		return append(list, fmt.Sprint(n, " to ", planned))
	}
	others = add(others, c.Add, "add", "added")
	others = add(others, c.Change, "change", "changed")
	others = add(others, c.Import, "import", "imported")
	if c.Rules > 0 {
		others = append(others, "new approval rules")
	}
	losses = add(losses, c.Replace, "replace", "replaced")
	losses = add(losses, c.Destroy, "destroy", "destroyed")
	losses = add(losses, c.Forget, "forget", "forgotten")
	if len(others)+len(losses) == 0 && c.Others > 0 {
		others = []string{"only outputs or addresses"}
	}
	return others, losses
}

// ApproverNames is ApprovedBy in Markdown.
func (r Row) ApproverNames() string { return nameList(strings.Fields(r.ApprovedBy), 10) }

// ChangesText is the row's counts in Markdown.
func (r Row) ChangesText() string {
	parts, losses := r.Changes.words(r.Phase == PhaseApplied)
	if len(losses) > 0 {
		parts = append(parts, "**"+strings.Join(losses, ", ")+"**")
	}
	switch {
	case r.Changes.Complete && len(parts) == 0 && r.Phase == PhaseApplied: // the changes were of other merges
		return "none of its own"
	case r.Changes.Complete:
		return cmp.Or(strings.Join(parts, ", "), "none")
	case len(parts) > 0:
		return strings.Join(parts, ", ") + ", the rest not planned yet"
	case r.Phase == PhaseApplied || r.Phase == PhaseSuperseded || r.Phase == PhaseEnded:
		return "–"
	}
	return "not known"
}

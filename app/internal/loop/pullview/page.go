package pullview

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/chant-bot/chant/app/internal/loop/hosting"
	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/project"
)

// Page is what is stored for the page of a pull request, besides its states.
type Page struct {
	// Note is the combined note in Markdown, Heading its heading, and Step its next step as plain text.
	Note    string             `json:"note"`
	Heading string             `json:"heading"`
	Step    string             `json:"step,omitempty"`
	State   engine.ChangeState `json:"state"`
	// MergedBy is a login. It is "" if the forge did not say, and in the pages of earlier releases.
	MergedBy string  `json:"mergedBy,omitempty"`
	Events   []Event `json:"events,omitempty"`
}

// PageFact stores the Page of a pull request.
func PageFact(number int) hosting.Fact[Page] {
	return hosting.PullFact[Page]("page", number)
}

// Event is something that has happened to a pull request. Env is "" if it concerns the whole.
type Event struct {
	At      time.Time `json:"at"`
	Env     string    `json:"env,omitempty"`
	Project string    `json:"member,omitempty"`
	// Text is Markdown.
	Text string `json:"text"`
	URL  string `json:"url,omitempty"`
}

// maxEvents bounds a timeline. The oldest are dropped.
const maxEvents = 300

// Timeline returns the stored events, and those that explain the difference between the stored states and the views.
func (p Page) Timeline(change engine.Change, views []View, before []PullState, now time.Time) []Event {
	events := slices.Clone(p.Events)
	switch {
	case change.State == cmp.Or(p.State, engine.Open):
	case change.State == engine.Merged:
		events = append(events, Event{At: cmp.Or(change.MergedAt, now).UTC(), Text: "merged" + by(change.MergedBy.Login)})
	case change.State == engine.Closed:
		events = append(events, Event{At: now, Text: "closed without a merge"})
	default:
		events = append(events, Event{At: now, Text: "reopened"})
	}
	for _, v := range Shown(views, before) {
		last, _ := StateAt(before, v.At.Env.Name, v.At.Project)
		told := cmp.Or(lastApproval(events, v.At), approvalEvent(last.Row))
		for _, e := range slices.Concat(v.actEvents(), v.eventsSince(last, told, change.State == engine.Open, now)) {
			e.Env = v.At.Env.Name
			e.Project = v.At.Project
			if !slices.Contains(events, e) { // skip a repeat, as after a failure to store the states
				events = append(events, e)
			}
		}
	}
	slices.SortStableFunc(events, func(a, b Event) int { return a.At.Compare(b.At) })
	return events[max(0, len(events)-maxEvents):]
}

func approvedBy(row note.Row) string {
	if row.ApprovedBy == "" {
		return ""
	}
	return ", approved by " + row.ApproverNames()
}

func by(login string) string {
	if login == "" {
		return ""
	}
	return " by " + note.Inline(login)
}

// The events of an open pull request's approvals.
const (
	approvedEvent   = "approved by "
	unapprovedEvent = "no longer approved"
)

// lastApproval returns the newest event about an environment's approvals, or "". The stored row is not enough, because
// a row has no approvers while a push is planned.
func lastApproval(events []Event, at place) string {
	for _, e := range slices.Backward(events) {
		aboutApproval := strings.HasPrefix(e.Text, approvedEvent) || e.Text == unapprovedEvent
		if aboutApproval && e.Env == at.Env.Name && e.Project == at.Project {
			return e.Text
		}
	}
	return ""
}

func approvalEvent(row note.Row) string {
	if row.ApprovedBy == "" {
		return unapprovedEvent
	}
	return approvedEvent + row.ApproverNames()
}

// actEvents have no link, because the row's changes with each run, and they must stay equal to the stored ones.
func (v View) actEvents() (events []Event) {
	if v.Finalized {
		return nil
	}
	for _, act := range v.Acts {
		events = append(events, Event{At: act.At, Text: string(act.Verb) + by(v.Note.Forge.ShortName(act.By))})
	}
	return events
}

func (v View) eventsSince(last PullState, toldApproval string, open bool, now time.Time) (events []Event) {
	row := v.Row
	sameRow := !last.RowInferred && row.State == last.Row.State && row.Phase == last.Row.Phase
	switch {
	case v.Finalized || row.Phase == note.PhaseUnchanged:
		return nil
	case open && v.Plan.ID != 0 && v.Plan.ID != last.PlanID && row.Phase == note.PhaseFailed:
		return []Event{{URL: row.URL, At: v.Plan.PlannedAt.UTC(), Text: note.PlainState(row.State)}}
	case open && v.Plan.ID != 0 && v.Plan.ID != last.PlanID:
		events = append(events, Event{URL: row.URL, At: v.Plan.PlannedAt.UTC(), Text: "planned: " + row.ChangesText()})
	}
	switch {
	case open && v.Plan.ID == 0: // no event until the next plan shows whether the approvals still count
	case open && approvalEvent(row) != toldApproval:
		events = append(events, Event{URL: row.URL, At: now, Text: approvalEvent(row)})
	case open || v.Standing.State == "" || sameRow:
	case row.Phase == note.PhaseApplied:
		events = append(events, Event{URL: row.URL, At: cmp.Or(v.AppliedAt, now).UTC(), Text: "applied: " + row.ChangesText() + approvedBy(row)})
	case row.Phase.NeedsPerson() || v.Done:
		events = append(events, Event{URL: row.URL, At: now, Text: row.State})
	}
	return events
}

// Listed returns the states that a page shows, each environment after those that apply first.
func Listed(states []PullState) []PullState {
	current := slices.ContainsFunc(states, func(s PullState) bool { return !s.Former })
	listed := slices.DeleteFunc(slices.Clone(states), func(s PullState) bool { return s.Former && current && s.Result == "" })
	order := project.EnvOrder{}
	for _, s := range states {
		order[s.Env] = strings.Fields(s.Row.After)
	}
	depth := func(env string) int { return len(order.Earlier(env)) }
	slices.SortStableFunc(listed, func(a, b PullState) int { return depth(a.Env) - depth(b.Env) })
	return listed
}

// ChangeStateOf says whether stored states are those of an open, a merged or a closed pull request.
func ChangeStateOf(states []PullState) engine.ChangeState {
	switch {
	case !slices.ContainsFunc(states, func(s PullState) bool { return s.Closed }):
		return engine.Open
	case slices.ContainsFunc(states, func(s PullState) bool { return s.Result != "" || s.Status != "" && !s.Former }):
		return engine.Merged
	}
	return engine.Closed
}

package pages

import (
	"time"

	"github.com/chant-bot/chant/comments/changes"
	"github.com/chant-bot/chant/engine/project"
)

// Frame is what every page has around it.
type Frame struct {
	Title   string
	Section string // home, runs, gates, deliveries or audit: marked in the navigation
	// Refresh is the number of seconds between reloads in a browser without JavaScript, or 0 for none.
	Refresh     int
	Follow      string // address of the events that a script follows; "" for none
	Every       int    // seconds between a script's refreshes of a page without live updates, or 0
	Notice      string // one sentence above the page
	NotIsolated bool   // plans run without a sandbox
	User        string // login of the signed-in user
	SignOut     Button
	SignedOut   bool   // hides the navigation
	Search      string // the text in the page's filter
	// Confirmation says what the viewer's press has done. It is outside the part that a script updates.
	Confirmation string
}

// Message is a page of a few words: an error, or nothing found.
type Message struct {
	Frame
	Text string
	Back string // address of the page to return to
}

// Home is the first page.
type Home struct {
	Frame
	Repos []Repo
	Pulls []Pull
	Gates []Gate
	Runs  []RunLine
	// Reading reports that the server has not read all of its repositories yet.
	Reading bool
	Frozen  []Frozen
	// Unapplied is oldest first.
	Unapplied []Unapplied
	// Undeclared are the repositories without a declaration. FindUndeclared reports that there are too many to list.
	Undeclared     []Undeclared
	FindUndeclared bool
	// Unmatched are the server's settings that select nothing.
	Unmatched []Unmatched
	// RefusedReload is nil unless the last reload failed.
	RefusedReload *RefusedReload
}

// Unapplied is a merged pull request that waits in an environment.
type Unapplied struct {
	Repo, Title, URL string
	Number           int
	Env, Project     string
	MergedAt         time.Time
	Reason, Status   string
	NeedsOperator    bool
}

// Repo is a repository with the status of its environments.
type Repo struct {
	Name, URL string
	Envs      []Env
	Problem   string // declaration invalid, ledger diverged: what an operator must see
}

// Env is one environment of a repository.
type Env struct {
	Name, Branch string
	Applied      string // commit last applied; "" for none
	AppliedAt    time.Time
	Green        string // newest green commit
	Status       string // of the newest run
	RunURL       string
	Project      string
	AppliedURL   string
	RootsURL     string
	Drift        *Drift // nil if not checked
}

// Runs lists runs, newest first.
type Runs struct {
	Frame
	Runs  []RunLine
	Older string // address of the next page; "" at the end
	// Reported are the runs on other machines.
	Reported []RunLine
	// All reports that the runs that did nothing are listed too.
	All bool
}

// RunLine is one run in a list.
type RunLine struct {
	URL, Repo, Env, Project string
	Stage, Status           string
	What                    string // "#12" or a short commit
	Verdict                 string
	At                      time.Time
	Merge                   *Merge // nil for an external run
	Title                   string // replaces Stage and What
}

// Run is one plan or apply, from its start on.
type Run struct {
	Frame
	Repo, RepoURL  string
	Env, Project   string
	Stage, Status  string
	Verdict        string // the note's heading without its first words
	Head, Base     string
	Digest         string
	Started, Ended time.Time // Ended is zero while it runs
	PlanURL        string
	Message        string
	LaterURL       string // of the environment's newest run, if that is not this one
	Weight         Weight
	Named          []Named // destroys, replacements, forgets and what runs code
	Waves          []Wave
	WaveRows       []WaveRow // only for an apply with a gate for each wave
	Groups         []Group
	Fallbacks      []Fallback
	Members        []Member
	Asks           []Gate // the gates that the run waits at
	Gates          []Gate // the gates that it has passed
	Held           []Read // outputs that changed after their readers were planned, unless a round shows them
	Rounds         []Round
	Output         []StepOutput
	OutputHidden   bool // the viewer may not read logs
	Approvals      []Approval
	Log            []LogLine
	LogLeftOut     int // lines before the first shown
	Resources      Resources
	Button         Button
	Pulls          []*PullLink
	Drifted        *Plan // the plan of a drift correction that no longer waits
	OtherSteps     bool  // some members are not roots
	Freeze         Freeze
	RootsURL       string
	Hotfixes       []Link // links to gates that let components apply before earlier environments
	AllGatesURL    string // set if Asks leaves some out
}

// Noun is what the page calls a member.
func (r Run) Noun() string { return noun(r.OtherSteps) }

// Noun is what the page calls a member.
func (p Plan) Noun() string { return noun(p.OtherSteps) }

func noun(otherSteps bool) string {
	if otherSteps {
		return "step"
	}
	return "root"
}

// AsksLater reports whether the run waits for the approval of a later plan than its first.
func (r Run) AsksLater() bool { return len(r.Asks) > 0 && r.Asks[0].Digest != r.Digest }

// Weight counts the changes of a plan.
type Weight struct{ Destroy, Replace, Forget, Create, Update, Import int }

// Named is a change that a page always lists by name, such as a destroy.
type Named struct{ What, Name, Member, Extra string }

// Wave is a column of the picture. Members of one group are next to each other.
type Wave struct {
	Number  int
	Status  string // of its gate; "" where waves have none
	Members []Box
}

// Box is one member in the picture. Needs names members of earlier waves.
type Box struct {
	Name, Status string
	BlockedBy    string // the member that kept it from running, or ""
	Needs        []string
	Group        string // its group, or "" if it applies by itself
	URL          string
	Reason       string // shown instead of the status
}

// WaveRow is how one gated wave was decided and how its members ended.
type WaveRow struct {
	Number          int
	Gate, Digest    string
	Status, Decided string
	Members         []End
}

// Group is several members planned and applied as one.
type Group struct {
	Name    string
	Wave    int
	Digest  string
	Members []End
}

// End is a member's result. Its Status is "" until that is known.
type End struct{ Name, Status string }

// Fallback is why a component was planned by itself.
type Fallback struct{ Component, Kind, Reason string }

// Member is one row of the members' table.
type Member struct {
	Wave                            int
	Name, Component, Status, Remark string
	Unknown                         bool // counts print as "?"
	Create, Update, Replace, Delete int
	Error                           string
}

// Gate is a gate that waits, or how it was decided.
type Gate struct {
	Repo, RepoURL, Env string
	Op, Name           string
	Digest             string
	Status             string   // waiting, approved, changed or revoked
	ApprovedBy         []string // principals
	Missing            int
	Since              time.Time
	Weight             *Weight // nil when it is not known
	Named              []Named // what its plan destroys or runs; nil if the page shows that elsewhere
	Approve            string  // the approve command to copy; "" unless it waits
	Shut               string  // why no approval can open the gate, or ""
	SignFlags          string  // appended to the approve command if approvals must be signed
	Signer             string  // the viewer's account, if that is known
	RunURL             string
	PlanURL            string      // "" where the page is about that plan
	Pulls              []*PullLink // where a comment can approve it
	Plan               *Plan       // nil where the page shows or links to it
	Sources            string
	Notices            string // what the note says above the plan
	Button             Button // approves Op, Name, Digest and Sources
	Needs              []Need
	Instead            string  // why the viewer has no Button
	Review             Link    // where the viewer has to review first
	Title              string  // its pull requests, roots and reason
	ReviewURL          string  // in a list, the page with its button
	AlsoApproves       []Merge // unapproved merges whose code this approval also covers
}

// Need is an owner's approval or a waiver that a plan lacks. Who is empty for a denial that nobody can waive.
type Need struct {
	Member, Rule, Who string
	Finding           string // identifies the policy denial, or the change to the rule
	Denied            bool
	Message           string // of the policy
	Waive             Button
}

// Drift reports whether the gate belongs to a drift correction.
func (g Gate) Drift() bool { return project.DriftOf(g.Name) > 0 }

// Hotfix reports whether an approval needs a reason.
func (g Gate) Hotfix() bool { return project.IsHotfixGate(g.Name) }

// Round is a set of members that were planned again, because an output that they read has changed.
type Round struct {
	Component string // set instead of Number for a component's gate
	Number    int
	Waits     bool
	Gate      Gate
	Reads     []Read
}

// Read is an upstream output as it was planned and as it is now. It is shown unredacted, so it must not have a
// sensitive value.
type Read struct{ Member, From, Planned, Now string }

// Approval is one merge of an apply and what it covers.
type Approval struct {
	PR         int // 0: no pull request merged it
	PRURL      string
	Commit     string
	Digest     string // of the approved change set; "" if there is none
	ApprovedBy []string
	Covers     []string // members
}

// LogLine is one line a step wrote.
type LogLine struct {
	At           time.Time
	Member, Text string
}

// Plan is the change set of one run, in full.
type Plan struct {
	Frame
	Repo, RepoURL, Env string
	PR                 int // 0 for the plan of an apply
	PRURL              string
	Head, Base         string // commits; without Base the plan is of Head alone
	RunURL, LogURL     string
	Digest             string
	Weight             Weight
	Query              string // filter over names, types and attributes
	Found              int    // changes that match
	Total              int
	Undone             int // changes that undo drift
	Groups             []Group
	Fallbacks          []Fallback
	Members            []PlanMember
	Warnings           []string
	Failed             bool // a member did not plan, so Weight is incomplete
	State              PullState
	Earlier            []EarlierPlan
	Shared             []SharedChange // empty for a small or filtered plan
	Named              []Named        // destroys, shown above Shared
	PRTitle, PRAuthor  string
	Expanded           bool   // the viewer asked to unfold every change
	OtherSteps         bool   // some members are not roots
	Asks               []Gate // the gates at which this plan waits for approval
	// SameReview are the pull request's other plans, if the page leads to a review that approves them too.
	SameReview []*Plan
}

// SharedChange is a change that several members take.
type SharedChange struct {
	ID, Extends    string
	Provisional    bool
	Members, Lines []string
}

// Shown counts the changes on the page.
func (p Plan) Shown() int {
	n := 0
	for _, m := range p.Members {
		for _, c := range m.Changes {
			n += 1 + c.Others
		}
	}
	return n
}

// Open reports whether the plan is small enough to show all attributes unfolded.
func (p Plan) Open() bool {
	blocks := 0
	for _, m := range p.Members {
		blocks += len(m.Changes)
	}
	return p.Expanded || blocks <= 5
}

// PlanMember is one member's changes.
type PlanMember struct {
	Name, Status, Error string
	Digest              string
	Holes               []Hole
	Changes             []Change
	SideEffects         []Named
	Volatile            string
}

// Hole is a part of a plan that is not known yet.
type Hole struct{ Address, Reason string }

// Change is one entry.
type Change struct {
	Action, Symbol, Name string
	Import               bool
	Lines                []changes.Line
	Others               int // further resources with the same change
	UndoesDrift          bool
	Forcing              string // the paths that force a replacement
}

// Gates lists every gate that waits, over all repositories the user may read.
type Gates struct {
	Frame
	Gates     []Gate
	PullGates []Gate
}

// Deliveries lists webhook deliveries, newest first.
type Deliveries struct {
	Frame
	Deliveries []Delivery
	Older      string
}

// Delivery is one webhook delivery and what became of it.
type Delivery struct {
	URL                              string
	GUID, Forge, Event, Action, Repo string
	Status                           string // queued, waiting, handled, ignored or failed
	Outcome                          string // its result, or why it was ignored
	At, OutcomeAt                    time.Time
}

// DeliveryPage is one delivery with what the forge sent.
type DeliveryPage struct {
	Frame
	Delivery
	Headers    string // a line each
	Body       string
	LeftOut    int  // bytes of the body beyond those shown
	Restricted bool // the headers and the body are for operators
}

// Audit lists decisions, newest first: who did what, on which grounds, and with which result.
type Audit struct {
	Frame
	Entries []AuditEntry
	Older   string
}

// AuditEntry is one decision, a refusal too.
type AuditEntry struct {
	At                          time.Time
	Actor, Action, Result, Rule string
	Repo, Digest, Detail        string
	Delivery                    string // the ID of the webhook that caused it, or ""
}

func (Message) template() string      { return "message" }
func (Home) template() string         { return "home" }
func (Runs) template() string         { return "runs" }
func (Run) template() string          { return "run" }
func (Plan) template() string         { return "plan" }
func (Gates) template() string        { return "gates" }
func (Deliveries) template() string   { return "deliveries" }
func (DeliveryPage) template() string { return "delivery" }
func (Audit) template() string        { return "audit" }

package applying

import (
	"slices"

	"github.com/chant-bot/chant/app/internal/guards"
	"github.com/chant-bot/chant/app/internal/guards/history"
	"github.com/chant-bot/chant/app/internal/host/stage"
	"github.com/chant-bot/chant/app/internal/stages/recording"
	"github.com/chant-bot/chant/engine/cover"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/report"
	"github.com/chant-bot/chant/engine/resume"
	"github.com/chant-bot/chant/engine/rootstate"
)

// Apply is the state of one apply, repair or release. A server stores it as JSON, to show it and to resume it
// after a crash.
type Apply struct {
	// Version is that of the stored format. See [Apply.UnmarshalJSON].
	Version int `json:"version"`

	// These fields identify the apply.
	Branch  string        `json:"branch"`
	Policy  guards.Policy `json:"policy"`
	Project string        `json:"member,omitempty"` // "" for the top-level project
	Prefix  string        `json:"prefix"`           // the project's directory on the ledger
	Op      string        `json:"op"`               // the name under which the ledger records its gates
	Commit  string        `json:"commit"`
	Base    string        `json:"base"`  // the commit that it is compared with
	Token   string        `json:"token"` // unique to this attempt
	// Follows is the token of the previous attempt. Any other token on the ledger belongs to a newer run.
	Follows   string `json:"follows,omitempty"`
	Dir       string `json:"dir"` // holds the saved plans
	StartedAt string `json:"startedAt,omitempty"`
	// Release is set for a promote.
	Release *Release `json:"release,omitempty"`
	// Correction is set for a drift correction or a replacement.
	Correction *Correction `json:"correction,omitempty"`
	// OnlyWave is the only gated wave to apply; 0 means all.
	OnlyWave int `json:"onlyWave,omitempty"`

	// Range has every commit since the base, newest first.
	Range []string `json:"range,omitempty"`
	// Ahead maps each root that has already applied a commit of Range to that commit.
	Ahead map[string]string `json:"ahead,omitempty"`
	// Tried are the commits whose apply has started since the last one that finished.
	Tried []string `json:"tried,omitempty"`
	// Included are the merges in Range, newest first, each with its approval if that is still valid.
	Included []report.Merge `json:"included"`
	// Merges are the ledger's records of Included. A merge may have no record yet.
	Merges []record.Merge `json:"merges,omitempty"`
	// Members are all roots and other steps of the environment.
	Members []string `json:"members,omitempty"`
	// Upstream maps each planned root to those that it depends on or reads.
	Upstream map[string][]string `json:"upstream,omitempty"`
	// Holds are the freezes, failures and cancels that the ledger had at the start. Retry is set if a user asked to run
	// the commit again; Holds then omits those that a retry clears.
	Holds record.Holds `json:"holds,omitzero"`
	Retry bool         `json:"retry,omitempty"`
	// States is what the ledger knew of the roots' Terraform states at the start. It is nil for a correction,
	// which removes no root.
	States *record.States `json:"states,omitempty"`

	// Unfinished is the previous attempt, if it did not finish.
	Unfinished *record.Attempt `json:"unfinished,omitempty"`
	// Before has the results of earlier applies of the same commit.
	Before Before `json:"before"`
	// Stopped is the previous apply's progress. It is passed on to the next apply if this one never starts.
	Stopped *resume.Record `json:"stopped,omitempty"`
	// Resumed lists the components that an earlier apply of this commit completed. It may be nil.
	Resumed *report.Resumed `json:"resumed,omitempty"`
	// Errors has the error of each root that failed in an earlier run.
	Errors map[string]string `json:"errors,omitempty"`

	// Pass is the main pass, which plans every selected root. Later has the following ones.
	Pass
	Later []*Pass `json:"later,omitempty"`
	// FanOut is the digest of the selected components, which a resume record has to match.
	FanOut digest.Digest `json:"fanOut"`
	// Round is the last round that opened; the main pass is round 1.
	Round int `json:"round"`
	// Rounds and Waves say how far each later gate has got, in this apply or an earlier one of the commit.
	Rounds []report.Round `json:"rounds,omitempty"`
	Waves  []report.Wave  `json:"waves,omitempty"`

	// Gates has every gate that this apply has asked, with its last answer.
	Gates GateList `json:"gateList,omitempty"`
	// AtGate are the roots that wait at a component's gate step.
	AtGate []string `json:"atGate,omitempty"`
	// Cover says, for each root of the main pass, which approved plan covers it or why none does.
	Cover []report.Cover `json:"cover"`
	// Approval says who approved the main pass.
	Approval report.Approval `json:"approval"`
	// Approvers maps each key of a pass's Covering to the users who approved that plan. It also has the
	// entries that ownersKey and votesKey name.
	Approvers map[string][]string `json:"approvers,omitempty"`
	// Earlier lists the plans in Covering that were approved at a gate and not on a pull request.
	Earlier []record.Gate `json:"earlier,omitempty"`
	// EarlierApprovals counts the approvals at the gates of older commits in Range, so that a new one is noticed.
	EarlierApprovals int `json:"earlierApprovals,omitempty"`
	// Seen identifies the approvals that the apply has read. They do not start another apply.
	Seen []string `json:"seen,omitempty"`
	// Stops has the roots that may not start, with the cause.
	Stops map[string]record.Stop `json:"stops,omitempty"`

	// Status is report.Planned while steps run. Refusal and Message explain any other status.
	Status  report.Status  `json:"status"`
	Refusal report.Refusal `json:"refusal,omitempty"`
	Message string         `json:"message,omitempty"`
	// Waits says why an apply that has started cannot continue.
	Waits string `json:"waits,omitempty"`
	// Pending has the commits that the stopped roots still lack. It is set when an apply by root ends.
	Pending []string `json:"pending,omitempty"`
	// Open has the IDs of the locks that prevented planning.
	Open []string `json:"open,omitempty"`
	// Cancelled says who cancelled a server's run that did not finish.
	Cancelled string `json:"cancelled,omitempty"`
	// Fresh asks for a new apply of the same commit, after this one was halted or lost a step's result. Again counts
	// how many such requests in a row led to this apply.
	Fresh bool `json:"fresh,omitempty"`
	Again int  `json:"again,omitempty"`
	// Tries counts failed attempts to resume after a crash.
	Tries int `json:"tries,omitempty"`
	// Warnings are shown to the user.
	Warnings []string `json:"warnings,omitempty"`

	// Report is the output for users and their tools. It is brought up to date before the apply is stored or returned.
	Report report.Report `json:"report"`

	transient
}

// transient is what only the process that runs an apply knows. A resumed apply reads again what it needs.
type transient struct {
	// From the checkout.
	components map[string]*project.Component
	identities []rootstate.Identity
	machine    stage.Machine

	// From the ledger and the branch.
	past    history.Roots
	revoked map[string]rootstate.Revocation
	quorum  rootstate.Quorum
	// hotfixes has, by root, the approvals that let it apply ahead of the earlier environments.
	hotfixes map[string][]*cover.Merge
	// reverted has the roots whose change a newer commit undoes, as of the branch tip revertedAt.
	reverted   rootstate.Stops
	revertedAt string
	// unlocked are the groups whose lock has been released.
	unlocked []record.ReleasedGroup

	// earlierPasses are the later passes of the previous apply of this commit.
	earlierPasses []*Pass
	// beside has the tokens of the applies that run at the same time.
	beside []string
	// byHand is set if a user started this run, and neither a server nor a new approval did.
	byHand bool
	// fromBackup is set if the stored run may be older than the ledger.
	fromBackup bool

	// verdicts is Apply.Cover with the approved plans themselves.
	verdicts cover.Report
	// decided has every root that may not start. If all roots apply together, Apply.Stops has only some of them.
	decided rootstate.Stops
	// endedEarly is set if the apply has ended before any step, for example at a closed gate.
	endedEarly bool
	// caughtUp is set if the ledger shows that a resumed apply had already ended.
	caughtUp bool
	// handedOver is set if a newer apply started before this one ended. lastReserved are the roots that this
	// one had kept for itself.
	handedOver   bool
	lastReserved []string
}

// digest returns the digest of the main plan, or the zero value if it has no roots.
func (a *Apply) digest() digest.Digest {
	if len(a.Set.Members) == 0 {
		return digest.Digest{}
	}
	return a.Set.Document.Digest
}

// MergeAt returns the record of a commit of the range, or nil.
func (a *Apply) MergeAt(commit string) *record.Merge {
	if i := slices.IndexFunc(a.Merges, func(m record.Merge) bool { return m.Commit == commit }); i >= 0 {
		return &a.Merges[i]
	}
	return nil
}

// includedCommits returns the commits of Included.
func (a *Apply) includedCommits() (commits []string) {
	for _, m := range a.Included {
		commits = append(commits, m.Commit)
	}
	return commits
}

// position counts the included merges that are newer than a commit. It is -1 if the commit is not among them.
func (a *Apply) position(commit string) int {
	return slices.IndexFunc(a.Included, func(m report.Merge) bool { return m.Commit == commit })
}

// mergeApprovers returns who approved an included merge, if its own approval is still valid.
func (a *Apply) mergeApprovers(commit string) (names []string, valid bool) {
	i := a.position(commit)
	if i < 0 || a.Included[i].Approved == nil {
		return nil, false
	}
	return a.Included[i].ApprovedBy, true
}

// setMerges sets the merges that the apply includes. A commit may lack a record.
func (a *Apply) setMerges(commits []string, records []record.Merge) {
	a.Merges = records
	a.Included = nil
	for _, m := range a.span().WithMerges(commits, records).Merges {
		a.Included = append(a.Included, recording.RowOf(m, true, ""))
	}
}

// setInvalid notes that the approval of a merge no longer counts.
func (a *Apply) setInvalid(m record.Merge, why string) {
	a.Included[a.position(m.Commit)] = recording.RowOf(m, false, why)
}

// setCover sets the verdicts of the main pass.
func (a *Apply) setCover(covered cover.Report) {
	a.verdicts = cover.Report{Members: slices.Clone(covered.Members)}
	a.Cover = coverRows(covered)
}

// coverRows converts coverage verdicts for the report.
func coverRows(r cover.Report) []report.Cover {
	rows := make([]report.Cover, 0, len(r.Members))
	for _, v := range r.Members {
		row := report.Cover{Member: v.Member, Status: report.CoverStatus(v.Status), Code: v.Code, Reason: v.Reason}
		if v.By != nil {
			row.By = &report.CoverBy{PR: v.By.PR, Digest: v.By.Digest}
			if v.By.AtGate || v.By.Partial {
				row.By.Op = v.By.Op
			}
		}
		rows = append(rows, row)
	}
	return rows
}

// endAs ends an apply that has not started.
func (a *Apply) endAs(status report.Status, message string) {
	a.endedEarly = true
	a.Status = status
	a.Message = message
}

func (a *Apply) refuse(why report.Refusal, message string) {
	a.endAs(report.Refused, message)
	a.Refusal = why
}

package note

import (
	"cmp"
	"fmt"
	"strings"
	"time"

	"github.com/chant-bot/chant/comments/command"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/report"
)

// Kind is why a command was not counted or not run.
type Kind string

// The kinds of refusal that a reply to a comment can have.
const (
	OlderPlan         Kind = "older-plan"          // the digest of an earlier plan
	UnknownPlan       Kind = "unknown-plan"        // a full digest no plan here has
	OtherSources      Kind = "other-sources"       // the current digest with another hash of sources
	NoDigest          Kind = "no-digest"           // none, or a shortened one
	Ambiguous         Kind = "ambiguous"           // the digest of more than one gate that waits
	UnknownCode       Kind = "unknown-code"        // no plan that waits has the short code
	AmbiguousCode     Kind = "ambiguous-code"      // several plans that wait have the short code
	CodeWithoutServer Kind = "code-without-server" // a job cannot read a short code
	NotOpen           Kind = "not-open"            // the command needs an open pull request
	NothingWaits      Kind = "nothing-waits"       // no gate of that name waits, or nothing is to apply
	NoSuchGate        Kind = "no-such-gate"        // a revocation names a gate that does not exist here
	NoReview          Kind = "no-review"           // the approver has no current approving review
	WroteChange       Kind = "wrote-change"        // the approver wrote the change
	AuthorsUnknown    Kind = "authors-unknown"     // who wrote the change cannot be told
	NotRecorded       Kind = "not-recorded"        // the merge record that says who wrote the change is still to come
	NoPermission      Kind = "no-permission"       // the author lacks write permission
	NotAdministrator  Kind = "not-administrator"   // only an administrator may unlock
	NotAnApprover     Kind = "not-an-approver"     // not in the env's approvers
	Bot               Kind = "bot"                 // written by a bot or through an app
	Edited            Kind = "edited"              // edited or deleted before it was read
	Revoked           Kind = "revoked"             // written before the gate's last revocation
	RevokedByHand     Kind = "revoked-by-hand"     // it may predate a revocation on the command line; see Since
	NotRun            Kind = "not-run"             // quoted, fenced, misspelt: see Lines
	PlanMoved         Kind = "plan-moved"          // the plan changed after review
	TargetMoved       Kind = "target-moved"        // the target changed while applying
	LeaseHeld         Kind = "lease-held"          // another apply runs
	NoSuchGroup       Kind = "no-such-group"       // unlock of a lock that does not exist
	GroupsUnreadable  Kind = "groups-unreadable"   // the ledger's record of locks is invalid
	NotWaived         Kind = "not-waived"          // the waiver was refused; see Detail
	HolderAlive       Kind = "holder-alive"        // unlock of a lease whose holder is still alive
	LedgerUnusable    Kind = "ledger-unusable"     // diverged, rewound or out of reach
	Declaration       Kind = "declaration"         // invalid: see Problems
	Unenforced        Kind = "unenforced"          // declared settings this version cannot enforce
	NeedsSignature    Kind = "needs-signature"     // a comment cannot be signed
	MergedAlready     Kind = "merged-already"      // the pull request merged; approve at the green gate
	NotGreenYet       Kind = "not-green"           // the commit is not green
	ForkNeedsHead     Kind = "fork-needs-head"     // planning a fork takes the full head sha
	ForksNever        Kind = "forks-never"         // forks are not planned here
	ClockAhead        Kind = "clock-ahead"         // the ledger is ahead of our clock
	PlannedInCI       Kind = "planned-in-ci"       // the server cannot plan the environments in Names
	CancelInCI        Kind = "cancel-in-ci"        // the server cannot cancel CI jobs
	NothingInCI       Kind = "nothing-in-ci"       // the CI environments have no commit to apply
	NeedsReport       Kind = "needs-report"        // the digest alone does not identify the plan
	NotShown          Kind = "not-shown"           // written before the note showed the plan
	SeveralNotes      Kind = "several-notes"       // one environment has the notes in Names
	OtherHead         Kind = "other-head"          // a plan of a commit that is not the head
	AppliesAfterMerge Kind = "applies-after-merge" // an apply of an open pull request
	ClosedUnmerged    Kind = "closed-unmerged"     // an apply of a pull request that was closed unmerged
	NothingOfPull     Kind = "nothing-of-pull"     // the merged pull request has nothing to resume; see Resumed
	NothingStopped    Kind = "nothing-stopped"     // the named roots are not stopped
	NotDone           Kind = "not-done"            // it could not be carried out; see Detail
	Internal          Kind = "internal"            // an internal error; Ref finds it in the log
)

// Refused describes one refused command. Fields that its Kind does not use are ignored.
type Refused struct {
	// Central are the central rules at the gate.
	Central []project.CentralRule

	Kind     Kind
	Op, Gate string
	Given    digest.Digest // the digest the person named
	Now      digest.Digest // the plan that waits
	Sources  string        // hash of that plan's sources
	Code     string        // that plan's short code, or ""
	// Plan is shown beside the approve line that the reply offers. If it has no Document, the reply refers to the note
	// instead.
	Plan     *Asked
	Head     string // full sha to plan, ForkNeedsHead
	RunURL   string
	Names    []string        // people, settings, commits: what the kind is about
	Forge    engine.Instance // the forge of the users in Names
	Holder   string          // of a lease
	Since    time.Time
	Detail   string // one sentence, which may have untrusted parts
	Problems []Problem
	Lines    []command.Near
	Resumed  []Resumed
	Ref      string
	// Env is the environment of a command that the reply offers.
	Env string
	// ByReview reports that a new approving review would count.
	ByReview bool
	// Overtaken reports that the pull request was merged before the comment was read, so the pull request's approve line
	// no longer works.
	Overtaken bool
}

// Problem is one thing wrong in a declaration.
type Problem struct {
	File           string
	Line           int
	Field, Message string
	Next           string
}

// Refusal returns the reply to a refused command: what was refused, why, and the one thing to do, with a command to
// copy if there is one.
func Refusal(r Refused) string {
	r.Names = here(r.Forge, r.Names)
	r.Detail = r.Forge.ShortenBy(r.Detail)
	what, next := r.explain()
	if r.Overtaken {
		what, next = r.explainOvertaken(what)
	}
	var b strings.Builder
	b.WriteString(what)
	if r.Detail != "" && r.Kind != NotDone && r.Kind != NotWaived {
		b.WriteString(" It says: " + shortenText(r.Detail, 600))
		if !strings.HasSuffix(b.String(), ".") {
			b.WriteString(".")
		}
	}
	b.WriteString("\n")
	b.WriteString(r.bullets())
	if r.offersLine() && r.lacksPlan() {
		next = strings.Replace(strings.TrimSuffix(next, ":"), "this line", "the line", 1) + ". The note has the line for the current plan."
	}
	b.WriteString(r.offer().besideLine(r.RunURL))
	if next != "" {
		b.WriteString("\n" + next + "\n")
	}
	if block := r.toCopy(); block != "" {
		b.WriteString("\n" + block)
	}
	return b.String()
}

// bullets lists the refusal's details, one a line.
func (r Refused) bullets() string {
	const shown = 10
	var bullets []string
	switch r.Kind {
	case Declaration:
		for _, p := range r.Problems {
			bullets = append(bullets, p.bullet())
		}
	case NotRun:
		for _, l := range r.Lines {
			bullets = append(bullets, fmt.Sprintf("- line %d, %s: %s\n", l.Line, Inline(l.Raw), Text(l.Why)))
		}
	}
	if len(bullets) == 0 {
		return ""
	}
	if rest := len(bullets) - shown; rest > 0 {
		bullets = append(bullets[:shown:shown], fmt.Sprintf("- and %d more\n", rest))
	}
	return "\n" + strings.Join(bullets, "")
}

func (p Problem) bullet() string {
	place := p.File
	if p.Line > 0 {
		place = fmt.Sprintf("%s:%d", p.File, p.Line)
	}
	s := "- " + Inline(place)
	if p.Field != "" {
		s += ", field " + Inline(p.Field)
	}
	s += ": " + shortenText(p.Message, 300)
	if p.Next != "" {
		s += "; " + shortenText(p.Next, 300)
	}
	return s + "\n"
}

// toCopy returns a block with the command to copy, for the kinds whose next step is one.
func (r Refused) toCopy() string {
	if r.Kind == ForkNeedsHead || r.Kind == OtherHead {
		return Fence("", "chant plan "+r.Head)
	}
	if o := r.offer(); o.Comment() != "" {
		return toCopy(o)
	}
	return ""
}

// offersLine reports whether the next step is to approve the plan that waits.
func (r Refused) offersLine() bool {
	if r.Overtaken {
		return false
	}
	switch r.Kind {
	case AmbiguousCode, UnknownCode, OlderPlan, UnknownPlan, OtherSources, NotShown, NeedsReport, NoDigest, Ambiguous, NothingWaits, PlanMoved, TargetMoved, MergedAlready, Edited, Revoked, RevokedByHand, ClockAhead:
		return !r.Now.IsZero()
	case NoReview:
		return !r.Now.IsZero() && !r.afterMerge()
	}
	return reviewReasons[r.Kind] != "" && !r.Now.IsZero()
}

func (r Refused) lacksPlan() bool { return r.Plan != nil && r.Plan.Document == nil }

func (r Refused) offer() Offer {
	if !r.offersLine() || r.lacksPlan() {
		return Offer{}
	}
	o := NewOffer(report.Line{Op: r.Op, Gate: r.Gate, Digest: r.Now, Sources: r.Sources}, *cmp.Or(r.Plan, &Asked{}))
	o.origins.forge = r.Forge.Kind
	if r.Kind != AmbiguousCode {
		o.code = r.Code
	}
	return o
}

// afterMerge reports whether the command was for the gate of an apply, and not of an open pull request.
func (r Refused) afterMerge() bool {
	_, _, ofPull := project.PullOf(r.Op)
	return r.Op != "" && !ofPull
}

// explain returns the reply's first sentence, which says what was refused and why, and the next step.
func (r Refused) explain() (what, next string) {
	now := "the plan now is " + shortDigest(r.Now.Short())
	switch r.Kind {
	case OlderPlan:
		since := ""
		if l := link("what changed since", r.sinceURL()); l != "" {
			since = ": " + l
		}
		return "Not counted: this approves " + shortDigest(r.Given.Short()) + ", an earlier plan. " + capital(now) + since + ".", "If it is right, comment:"
	case UnknownPlan:
		return "Not counted: no plan here has the digest " + shortDigest(r.Given.Short()) + "; " + now + ".", "If that is the one you mean, comment:"
	case OtherSources:
		return "Not counted: the current plan has this digest, but its code, modules or providers are not those that `--sources` names.", "Read the current plan, and if it is right, comment:"
	case NotShown:
		return "Not counted: the note did not show this plan when the comment was written.", "Read the current plan, and if it is right, comment:"
	case SeveralNotes:
		return "Not counted: several accounts have written a note for one environment: " + nameList(r.Names, 5) + ".", "Delete all but the current one, and comment again."
	case OtherHead:
		return "Not planned: that commit is not the head of this pull request.", "Read the current head, and if it is safe, comment:"
	case NoDigest:
		return "Not counted: an approval needs the plan's full digest, and a full hash after `--sources`. A short digest can be forged.", "Read the plan, and if it is right, comment:"
	case Ambiguous:
		return "Not counted: more than one gate waits for this digest.", "Name the op and the gate. For the first of them, comment:"
	case NotOpen:
		return "Not done: this pull request is not open.", "A merged pull request is planned again automatically once it is green. Reopen a closed one first."
	case PlannedInCI:
		return "Not planned: a CI job plans " + nameList(r.Names, 10) + ".", "Push, or re-run the plan job."
	case CancelInCI:
		return "Not done: the jobs of " + nameList(r.Names, 10) + " run in CI.", "Cancel the job there."
	case NothingInCI:
		return "Not started: no green commit is waiting to be applied to " + nameList(r.Names, 10) + ".", ""
	case NeedsReport:
		return "Not counted: the ledger has several plans with this digest.", "Read the current plan, and if it is right, comment:"
	case NoSuchGate:
		return "Not done: there is no such gate here, so nothing was revoked.", "Write " + Inline("chant revoke") + " alone to revoke at every gate here."
	case NothingWaits:
		if r.Op == "" {
			return "Nothing to do: no approval is pending here.", Inline("chant explain") + " shows the current status."
		}
		return "Not counted: no approval is pending at that gate. The waiting gate is " + Inline(strings.TrimSpace(r.Op+" "+r.Gate)) + ".", "Read its plan, and if it is right, comment:"
	case MergedAlready:
		if r.Op == "" {
			return "Not counted: this pull request is merged, and no approval is pending.", Inline("chant explain") + " shows the current status."
		}
		return "Not counted: this pull request is merged. Its apply now waits at " + Inline(r.Op) + ".", "If the plan there is right, comment:"
	case PlanMoved:
		return "Nothing was applied: the plan changed after review. Approved " + shortDigest(r.Given.Short()) + "; " + now + ".", "Read the new plan, and if it is right, comment:"
	case TargetMoved:
		return "Stopped: the target moved during the apply. Changes already applied remain; " + now + ".", "Read the new plan, and if it is right, comment:"
	}
	if what, next := r.explainCode(); what != "" {
		return what, next
	}
	if what, next := r.explainPerson(); what != "" {
		return what, next
	}
	return r.explainSystem()
}

// explainCode is explain for the refusals of a short code.
func (r Refused) explainCode() (what, next string) {
	const unknown = "Not counted: no plan that waits here has this code."
	switch {
	case r.Kind == UnknownCode && r.Now.IsZero():
		return unknown, Inline("chant explain") + " shows the current status."
	case r.Kind == UnknownCode:
		return unknown + " A code ends when its plan changes.", "If the current plan is right, comment:"
	case r.Kind == AmbiguousCode:
		return "Not counted: several plans have this code.", "Use the full line. For the first of them, comment:"
	case r.Kind == CodeWithoutServer:
		return "Not counted: only chant's server reads short codes.", "Copy the full line from the note."
	}
	return "", ""
}

// explainOvertaken is like explain, for a pull request that has been merged meanwhile. It keeps the reason, but replaces
// the next step, which would need an open pull request.
func (r Refused) explainOvertaken(reason string) (what, next string) {
	if r.Kind == NothingWaits {
		reason = "Not counted: chant read this comment after the merge, and has no plan from before the merge that it can count for."
	}
	return reason, "This pull request has been merged since. If its apply waits for an approval, the note has the line to post."
}

// explainPerson is explain for the refusals that depend on who wrote the comment, and how.
func (r Refused) explainPerson() (what, next string) {
	switch r.Kind {
	case NoReview:
		if r.afterMerge() {
			return "Not counted: this gate counts only people who approved the pull request before its merge.", r.askReviewer()
		}
		return "Not counted: this gate requires your current approving review on the pull request.", "Submit an approving review, with this line in its text:"
	case WroteChange:
		if project.RepairOf(r.Op) > 0 {
			return "Not counted: " + nameList(handles(r.Names), 5) + " asked for this repair, and so cannot approve it.", "Ask another approver."
		}
		return "Not counted: " + nameList(handles(r.Names), 5) + " wrote part of this change or of an unapproved merge in it, and authors cannot approve it.",
			"Ask another approver. A reviewer whose suggestion was committed is a co-author; to undo that, replace the commit with one that does not name them."
	case AuthorsUnknown:
		mapIt := "map it in `x-bot.authors` with a separate pull request"
		if contact := mapsAuthors(r.Central); contact != "" {
			mapIt = "ask " + contact + " to map it on the server"
		}
		return "Not counted: cannot identify the author for " + nameList(r.Names, 5) + ".",
			"Link each address to its account, " + mapIt + ", or rewrite the commits before the merge. Then approve again."
	case NotRecorded:
		return "Not counted: there is no merge record yet for " + nameList(r.Names, 5) + ", so the authors are unknown.", "Merges are recorded automatically. Comment again once that is done."
	case NoPermission:
		return "Not counted: this requires write permission on the repository, which your account does not have.", "Ask a user with write permission."
	case NotAdministrator:
		return "Not done: only repository administrators can unlock.", "Ask one of them."
	case NotAnApprover:
		if len(r.Names) == 0 {
			return "Not counted.", deadlock
		}
		return "Not counted: this environment is approved by " + nameList(handles(r.Names), 10) + ". You are not among them.", "Ask one of them."
	case Bot:
		return "Not counted: bots and apps cannot approve.", "Ask a person to comment."
	case Edited:
		next = "Write a new comment."
		if r.offersLine() {
			next = "Write a new comment:"
		}
		return "Not counted: the comment was edited or deleted before it was read.", next
	case Revoked:
		return "Not counted: the comment is older than the last revocation, or from the same second.", "If the plan is right after all, write a new comment:"
	case RevokedByHand:
		return "Not counted: the gate was revoked on the command line, and clock skew leaves it unclear whether this comment came later.",
			"If the plan is right after all, approve it on a command line, or write a new comment after " + r.Since.UTC().Format("2006-01-02 15:04:05") + " UTC:"
	case NotRun:
		return "Not run:", Inline("chant help") + " lists the commands."
	case ForkNeedsHead:
		return "Not planned: planning a fork runs its code. Read it first; the command names the exact commit you read.", "If it is safe, comment:"
	case ForksNever:
		return "Not planned: pull requests from forks are not planned here.", "Push the branch to this repository."
	}
	if reason := reviewReasons[r.Kind]; reason != "" {
		return "Not counted: " + reason, r.afterReview()
	}
	return "", ""
}

// explainSystem is explain for the refusals that depend on the state of the plan or the pull request.
func (r Refused) explainSystem() (what, next string) {
	switch r.Kind {
	case NotDone:
		return "Not done: " + shortenText(r.Detail, 3000) + ".", ""
	case LeaseHeld:
		s := "Not started: another apply holds the lease, " + Inline(r.Holder)
		if !r.Since.IsZero() {
			s += ", since " + r.Since.UTC().Format("2006-01-02 15:04") + " UTC"
		}
		return s + ".", "It starts automatically when that one finishes. If the holder has died, an administrator can comment " + Inline("chant unlock") + "."
	case NoSuchGroup:
		return "Not unlocked: there is no lock named " + nameList(r.Names, 1) + ".", "It was recovered automatically or already unlocked. " + Inline("chant apply "+cmp.Or(r.Env, "ENV")) + " resumes the apply of an environment."
	case NotWaived:
		return "Not waived: " + shortenText(r.Detail, 600) + ".", "The note has the line for each denial, and says who may use it."
	case GroupsUnreadable:
		return "Not unlocked: the record of interrupted applies cannot be read.", "Restore the record on the ledger branch, then comment again."
	case HolderAlive:
		return "Not unlocked: the holder " + Inline(r.Holder) + " may still be running.",
			"Wait for it, or stop it where it runs. If it has died, the apply continues by itself within ten minutes."
	case LedgerUnusable:
		return "Nothing was recorded: the ledger branch " + Inline("chant/lifecycle") + " cannot be trusted.", "Ask an operator to check whether it was force-pushed or reset. Once it is correct, " + Inline("chant ledger accept") + " accepts it; see docs/guides/troubleshooting.md."
	case Declaration:
		return "Not planned: the declaration is not valid.", "Correct it and push."
	case Unenforced:
		return "Not counted: the declaration asks for " + nameList(r.Names, 10) + ", which this version cannot enforce.", "Run a version that can, or remove it from the declaration."
	case NeedsSignature:
		return "Not counted: this gate counts only signed approvals.", "Run the " + Inline("chant approve") + " line from the note in a clone of the repository."
	case NotGreenYet:
		return "Nothing was applied: the commit is not green.", "It applies once its required checks pass."
	case AppliesAfterMerge:
		return "Nothing was applied: applying follows the merge.", "Get the plan approved and merge the pull request. " + Inline("chant apply") + " only resumes an apply that has stopped."
	case ClosedUnmerged:
		return "Nothing was applied: this pull request was closed without a merge.", "Applying follows the merge, so reopen it first."
	case NothingOfPull:
		return "Not started: nothing of this pull request is stopped.", r.stillStopped()
	case NothingStopped:
		return "Not started: nothing that you asked for is stopped.", r.stillStopped()
	case ClockAhead:
		return "Not counted: the ledger has lines dated more than 5 minutes in the future, so a writer's clock is wrong.", "Correct the clock, then comment again:"
	}
	return "An internal error occurred, and chant will retry. Reference " + Inline(r.Ref) + ".", "Wait for the reply. If none comes, give an operator the reference."
}

// askReviewer names the pull request's reviewers as the ones to ask, because a merged pull request cannot get a new
// review.
func (r Refused) askReviewer() string {
	if len(r.Names) == 0 {
		return "None of those reviews is valid any more. Open a pull request that changes the same roots, even by a comment, and have it approved and merged."
	}
	return "Ask " + nameList(handles(r.Names), 10) + " to post the line from the note."
}

func (r Refused) stillStopped() string {
	return cmp.Or(strings.TrimSpace(Resuming(r.Resumed)), Inline("chant explain")+" shows the current status.")
}

func (r Refused) sinceURL() string {
	if r.RunURL == "" {
		return ""
	}
	return r.RunURL + "#since"
}

func capital(s string) string { return strings.ToUpper(s[:1]) + s[1:] }

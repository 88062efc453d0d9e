// Package note writes what chant says on a forge: the note, which is its one updated comment on a pull request, and
// status descriptions, refusals and the short comments that ask someone to act. It turns a report into text, decides
// nothing, and does no I/O.
//
// Untrusted text, such as plans, names and errors, must go through Inline, Fence or Text. They make it inert: it can
// no longer format, link or mention anything.
//
// It uses these terms:
//
//   - A gate is a point where a run waits for an approval. An approve line is the command that approves its plan.
//   - A member is one root or step in a plan. A place is one environment of one workspace project.
//   - A round is a further plan and approval during an apply. A wave is a set of roots that can apply together.
//   - A pull request's own changes are those that it causes. The others in its plan are inherited from unapplied merges.
//   - A folded part is collapsed in a <details> element. A budget or room is a length in code points.
//   - A combined note covers all places. A job's note is one that a CI job posted, and that later jobs restate.
//
// A note has hidden lines, which later versions must still read. Below its marker, it lists
// up to ten plans that it has shown, oldest first. A combined note uses the second form.
//
//	<!-- chant-shown DIGEST HEAD BASE AFTER SOURCES -->
//	<!-- chant-shown-in ENV:MEMBER DIGEST HEAD BASE AFTER SOURCES -->
//
// In a job's note, two lines enclose the part that a later job replaces (restate.go).
//
//	<!-- chant-approval DIGEST_HEX STATE -->
//	<!-- chant-approval DIGEST_HEX end -->
package note

import (
	"cmp"
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/chant-bot/chant/comments/changes"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/cover"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/report"
	"github.com/chant-bot/chant/engine/shortcode"
)

// Input is everything a note shows.
type Input struct {
	Report report.Report
	Marker string    // first line of the comment
	At     time.Time // when it was planned or applied; zero leaves it out
	RunURL string    // run page; "" when there is none
	LogURL string    // log of the run; "" when there is none
	// ReviewURL is the page with the buttons of an apply's gates. It is "" unless people can sign in there.
	ReviewURL string
	// Codes makes the short codes that stand for approve lines. Only a server has them.
	Codes shortcode.Maker

	// Progress replaces the report's verdict, as in "plan is running". Such a note asks for
	// no approval, and its report may be empty but for the stage, environment and member.
	Progress string
	// Blocked says why a merge cannot be applied yet, in Markdown that is already inert.
	Blocked string
	// Held is what stops roots, and After the plan of the environment that applies first.
	Held  Held
	After After

	BaseBranch string
	BaseTip    string      // the tip the head was merged into, plan stage
	BaseMoved  string      // the base branch's tip, if the plan is outdated
	Shown      []ShownPlan // hidden, oldest first
	// Applying are the roots that no approval covers and that an apply is changing, so the plan may show them half done.
	Applying []string

	// Forge is the forge that the note is posted on. Its users are named by their logins alone. If it is zero, only users
	// of the public forges are.
	Forge engine.Instance
	Ask   Ask
	// NothingDue reports that every member is planned and has nothing to apply, so no approval is needed.
	NothingDue bool
	// Then is a sentence on what follows an approval at a gate of an apply, or "".
	Then string
	// Again is a sentence on how to retry a failed plan, or "".
	Again string
	// ByReview reports that an approving review given from now on approves the plan.
	ByReview bool
	// Unplanned are the other environments of an open pull request whose plan has failed or is still to come.
	Unplanned []string
	// ApplyOnMerge reports that the environment applies merges automatically.
	ApplyOnMerge bool
	// NoChecks reports that a merge applies without waiting for checks.
	NoChecks bool

	// TrustChanged names the settings that the pull request changes and that are read from the base branch, so that they
	// take effect only after the merge.
	TrustChanged []string
	Warnings     []string  // one sentence each
	NotIsolated  bool      // plans run without a sandbox
	Earlier      []Earlier // newest first
	// Asked are the plans that wait at the gates of an apply. Each is shown beside its approve line.
	Asked []Asked
	Story Story
	// Objectors have requested changes in a review.
	Objectors []string
	// ApprovedBy has the approvers of each root, where they are known.
	ApprovedBy map[string][]string

	whole  *report.Report // the report before inherited changes were removed
	byJob  bool           // a later job may replace the approval
	repair bool           // the apply has no merges
	// combined is set if this input is one environment of a note that combines several.
	combined bool

	// earlierOwners stores the result of awaitsEarlierOwners, for a note that is updated without its plan.
	earlierOwners bool
}

// Asked is the plan that waits at a gate.
type Asked struct {
	Gate     string
	Document *changeset.Document
	RunsCode map[string]report.RunsCode
	Details  map[string]report.Details
	// Excluded replaces Ask.Excluded at the gate of one root.
	Excluded []string
	// Merges replaces Ask.Merges at the gate of one root.
	Merges []cover.Included
	// Origins says which merge each of the plan's changes comes from.
	Origins Origins
}

// Ask says whose approvals a gate needs.
type Ask struct {
	MinApprovals int      // 0 counts as 1
	Approvers    []string // who may approve: "dana", "org/platform"; empty: anyone with write permission
	Excluded     []string // logins that wrote the change
	Review       bool     // the approver must have reviewed the pull request
	Unenforced   []string // declared settings this version cannot enforce: nothing is approved under them
	// SignFlags is report.SignFlags at a gate that counts only signed approvals.
	SignFlags string
	// Unknown are the authors' email addresses that belong to no known account.
	Unknown []string
	// DeclaredIn is the file in which those email addresses can be mapped to accounts. Empty means chant.workspace.json.
	DeclaredIn string
	// Deadlock reports that an unapproved change of the approvers has left too few of them.
	Deadlock bool
	// Merges are the merges in the plan that each need approvers who did not write them.
	Merges []cover.Included
	// Missing are the owners and waivers that an apply waits for.
	Missing []gate.Need
	// Reviewers have approved the pull request on the forge. They are mentioned at a gate that lists no approvers.
	Reviewers []string
	// Absent are the listed logins and org/teams that do not exist. They are not mentioned.
	Absent []string
	// Central are the server's rules for this gate. The other fields already include what they require.
	Central []project.CentralRule
}

// Earlier is an older plan of the pull request, which the current plan replaced.
type Earlier struct {
	Digest   digest.Digest
	Head     string
	At       time.Time
	Document *changeset.Document // nil when it is no longer kept
	Failed   bool
}

// Limit is the longest body a forge takes, in code points.
func Limit(kind engine.ForgeKind) int {
	if kind == engine.GitLab {
		return 1_000_000
	}
	return 65_536
}

// minLimit is the least limit at which a full note is tried. Below it, only Short fits.
const minLimit = 12_000

// Render returns the note, at most limit code points long. The room goes first to the approve line and the names of
// what is destroyed, replaced, forgotten or run, and then to a small plan's diff. Whole blocks are left out from the
// end, and counted. Names are counted instead of listed only if they alone do not fit.
func Render(in Input, limit int) string {
	if limit < minLimit {
		return Short(in, limit)
	}
	in = in.local().withShown()
	names := namesOf(in.Report)
	alike := shared(changes.Shared(in.Report.ChangeSet))
	top := head(in)
	rows, foldedRows := memberRows(in, alike)
	tail := groups(in) + waves(in) + rounds(in) + approveBlock(in) + unclaimed(in.Report) + in.cloudRead() + placeLine(in)
	budget := limit - length(in.Marker) - length(top) - length(tail) - length(footer(in)) - reserve

	inherited, inheritedRoom := in.inheritedMain(), 0
	if len(inherited) > 0 {
		inheritedRoom = budget / 2
	}
	others, foldedOthers := inheritedBlock(inherited, inheritedRoom, in.RunURL)
	budget -= length(others)

	listed := names.render(budget-length(rows.render(0)), in.RunURL)
	var open diff
	details := detailsRoom
	if in.showsOnlyGates() && length(listed+detailLists(in.Report, detailsRoom, "")) <= askedRoom/2 { // the gates list all this
		rows.rows, details = nil, 0
		listed = warningRows(report.Report{Warnings: in.Report.Warnings, StateChanges: in.Report.StateChanges}, in.RunURL).render(askedRoom)
	}
	if _, later := waitingAt(in.Report); !later && len(alike) == 0 {
		// Half of the room stays for warnings and the table.
		open = diffOf(in.Report.ChangeSet, in.Report.Details, (budget-length(listed))/2)
	}
	if listed += open.text; rows.onlyCounts && len(open.members) == len(in.Report.Members) {
		rows.rows = nil
	}
	listed += alike.table(unit(in.Report.ChangeSet), budget-length(listed)-length(rows.render(0)), in.RunURL)
	listed += detailLists(in.Report, min(details, budget-length(listed)-length(rows.render(0))), in.RunURL)
	listed += adoptedRows(in.Report, in.RunURL).render((budget - length(listed) - length(rows.render(0))) / 2)
	listed += storyRows(in).render(min(detailsRoom, (budget-length(listed)-length(rows.render(0)))/2))
	budget -= length(listed)
	table := rows.render(budget)
	budget -= length(table)
	folded, notice := fit(slices.Concat(foldedParts(in, alike, open, foldedOthers), foldedRows), budget, in.RunURL)

	body := in.Marker + "\n" + top + listed + table + others + tail + folded + notice + footer(in)
	if length(body) > limit {
		return Short(in, limit)
	}
	return strings.TrimRight(body, "\n") + "\n"
}

// Short returns a note with only the verdict, the counts, the approve line and a link. It is posted if a forge refuses
// the full one.
func Short(in Input, limit int) string {
	in = in.local().withShown()
	r := in.Report
	approve := ""
	if a, o := in.waitingOffer(); !a.line.Digest.IsZero() {
		open, end := in.approvalMarks()
		inherited := in.inheritedMain()
		if !needsApproval(in) {
			inherited = in.inheritedIn(o.plan)
		}
		var lines []string
		for _, p := range inherited {
			lines = append(lines, p.line())
		}
		lines = append(lines, open+cmp.Or(in.toApprove(a.name, o), in.whyNobody()+"\n")+end)
		approve = "\n" + strings.Join(lines, "\n")
	}
	for _, body := range []string{
		in.Marker + "\n### " + heading(in) + "\n\n" + weightLine(in, true) + linkLine(in) + approve,
		in.Marker + "\n" + weightLine(in, true) + approve,
		in.Marker + "\n" + approve,
		in.Marker + "\nplan " + Inline(r.Digest.Short()) + "\n",
	} {
		if length(body) <= limit {
			return body
		}
	}
	return in.Marker
}

func linkLine(in Input) string {
	if l := link("run page", in.RunURL); l != "" {
		return "The full plan is on the " + l + ".\n"
	}
	return ""
}

func length(s string) int { return utf8.RuneCountInString(s) }

package note

import (
	"bytes"
	"compress/zlib"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/chant-bot/chant/comments/changes"
	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/plans/terraform"
	"github.com/chant-bot/chant/engine/report"
)

// unmet returns the owners and waivers that the plan in question still needs.
func (in Input) unmet() []gate.Need {
	needs := slices.Clone(in.Ask.Missing)
	if in.Report.Stage == report.Plan {
		needs = slices.Clone(in.Report.Approval.Missing)
	}
	for i, n := range needs {
		needs[i].Owners, needs[i].Given = in.here(n.Owners), in.here(n.Given)
	}
	return needs
}

func needsOf(needs []gate.Need, roots []string) []gate.Need {
	return slices.DeleteFunc(slices.Clone(needs), func(n gate.Need) bool { return !slices.Contains(roots, n.Member) })
}

// deniedOr returns the pull request's own members that a policy denies. If there are none, it returns the argument.
func (in Input) deniedOr(others []string) (members []string) {
	for _, n := range in.Story.ownNeeds(in.unmet()) {
		if n.Denied {
			members = append(members, n.Member)
		}
	}
	if members == nil {
		return others
	}
	return slices.Compact(members)
}

// deniedForGood returns the pull request's own members that have a denial which nobody can waive.
func (in Input) deniedForGood() (members []string) {
	for _, n := range in.Story.ownNeeds(in.unmet()) {
		if n.Final() {
			members = append(members, n.Member)
		}
	}
	return members
}

// deniesAll reports whether each root that an offer changes has a denial which nobody can waive, so that approving it
// would let nothing apply.
func (in Input) deniesAll(o Offer) bool {
	denied := map[string]bool{}
	for _, n := range in.unmet() {
		denied[n.Member] = denied[n.Member] || n.Final()
	}
	changed := changedRoots(o.plan)
	return len(changed) > 0 && !slices.ContainsFunc(changed, func(root string) bool { return !denied[root] })
}

func changedRoots(r report.Report) (roots []string) {
	for _, m := range r.Members {
		changesEntries := r.ChangeSet != nil && slices.ContainsFunc(r.ChangeSet.EntriesOf(m.Member), changes.Changing)
		if changesEntries || r.Details[m.Member].Changes() {
			roots = append(roots, m.Member)
		}
	}
	return roots
}

// hasQuorum reports whether the plan has enough approvals, and lacks only owners or waivers.
func (in Input) hasQuorum() bool { return lacksOnlyNeeds(in.Report.Approval.Code) }

func lacksOnlyNeeds(code gate.Code) bool { return code == gate.CodeNoOwner || code == gate.CodeDenied }

// hasQuorumAt is like hasQuorum, for the named gate of an apply.
func (in Input) hasQuorumAt(name string) bool {
	return in.hasQuorum() ||
		slices.ContainsFunc(in.Report.Rounds, func(r report.Round) bool { return r.Gate == name && lacksOnlyNeeds(r.Code) }) ||
		slices.ContainsFunc(in.Report.Waves, func(w report.Wave) bool { return w.Gate == name && lacksOnlyNeeds(w.Code) })
}

// hasQuorumFor reports whether some gate of a root has enough approvals, and lacks only owners or waivers.
func (in Input) hasQuorumFor(root string) bool {
	first, _ := waitingAt(in.Report)
	return (!first.round.Roots && in.hasQuorumAt(first.line.Gate)) ||
		slices.ContainsFunc(in.Report.Rounds, func(r report.Round) bool { return lacksOnlyNeeds(r.Code) && slices.Contains(rootsOf(r), root) })
}

// asksAgain reports that, after the merge, a denied root needs an approval as well as its waiver.
func (in Input) asksAgain() bool {
	return in.Report.Stage == report.Apply && slices.ContainsFunc(in.deniedOr(nil), func(root string) bool { return !in.hasQuorumFor(root) })
}

// wantedOwners is the heading's verdict if a policy denies the plan or only owners are missing, and otherwise "".
func (in Input) wantedOwners() string {
	policies, owners := in.lacking()
	switch {
	case len(policies) > 0:
		return "denied by policy " + nameList(policies, 3)
	case in.hasQuorum() && len(owners) > 0:
		return "waits for approval from " + nameList(handles(owners), 3)
	case in.hasQuorum() && len(in.unmet()) > 0 && len(in.Story.ownNeeds(in.unmet())) == 0:
		return "only an inherited change lacks an owner or a waiver"
	case in.lacksOnlyInherited():
		return "only an inherited change needs another approver"
	}
	return ""
}

// lacking returns the policies that deny the pull request's own roots, and the owners who have yet to approve them.
func (in Input) lacking() (policies, owners []string) {
	for _, n := range in.Story.ownNeeds(in.unmet()) {
		if n.Denied {
			policies = append(policies, n.Rule)
		}
		owners = append(owners, slices.DeleteFunc(n.Owners, func(who string) bool { return slices.Contains(n.Given, who) })...)
	}
	return slices.Compact(slices.Sorted(slices.Values(policies))), slices.Compact(slices.Sorted(slices.Values(owners)))
}

// needsList says whose approval or waiver is missing. approve is the line that approves the plan.
func (in Input) needsList(approve wording) string {
	const shown = 10
	var owners tally
	var rows []string
	for _, n := range in.unmet() {
		who := fmt.Sprintf("%d of the environment's approvers", n.Count)
		if n.Owners != nil {
			who = fmt.Sprintf("%d of %s", n.Count, nameList(handles(n.Owners), 10))
		}
		if n.NotBy != "" {
			who += " who did not write " + Inline(n.NotBy)
		}
		if len(n.Given) > 0 {
			who += " (so far " + nameList(people(n.Given), 10) + ")"
		}
		switch {
		case n.Final():
			rows = append(rows, fmt.Sprintf("**Denied** in %s by policy %s: %s\n\n%sChange the plan. Nobody can waive this.\n",
				Inline(n.Member), Inline(n.Rule), shortenText(n.Message, 300), in.otherCause(n)))
		case n.Denied:
			rows = append(rows, fmt.Sprintf("**Denied** in %s by policy %s: %s\n\n%sChange the plan, or have %s waive this with:\n\n%s",
				Inline(n.Member), Inline(n.Rule), shortenText(n.Message, 300), in.otherCause(n), who, waiver(approve, n.Finding).block()))
		case n.Finding != "":
			rows = append(rows, fmt.Sprintf("**Missing:** %s for the change to rule %s. If no owner is left, an administrator can use the approve line with %s in place of `approve`.\n",
				who, Inline(n.Rule), Inline("waive "+n.Finding)))
		default:
			owners.add(who+", by rule "+Inline(n.Rule)+in.ifOwnersWrote(n), n.Member)
		}
	}
	for i, who := range owners.words {
		rows = slices.Insert(rows, i, "**Missing** for "+nameList(owners.names[who], 10)+": "+who+".\n")
	}
	if n := len(rows) - shown; n > 0 {
		rows = append(rows[:shown], fmt.Sprintf("And %d more, which appear here as these are resolved.\n", n))
	}
	return strings.Join(slices.Insert(rows, 0, ""), "\n")
}

// ifOwnersWrote says what to do if too few of an owner rule's owners may approve, because they wrote the change.
func (in Input) ifOwnersWrote(n gate.Need) string {
	owners := Ask{Approvers: handles(n.Owners), MinApprovals: n.Count}
	if owners.tooFew(nil) || !owners.tooFew(handles(in.Ask.Excluded)) {
		return ""
	}
	if in.Report.Green != nil {
		return ". Authors cannot approve, so no owner can: revert the change, and have someone else write it"
	}
	return ". Authors cannot approve, so no owner can: have someone else write this change, or first add another owner to the rule"
}

// otherCause warns that a denial may come from another merge's changes, because a policy checks a root's whole plan.
func (in Input) otherCause(n gate.Need) string {
	if n.Rule == terraform.StoredVariableRule { // this denial is caused by the credentials, not a merge
		return ""
	}
	root := n.Member
	merges := in.Story.mergesIn(root)
	if len(merges) == 0 || in.Story.Merged || in.Story.inheritsRoot(root) {
		return ""
	}
	return "The cause may be " + in.mergeNames(merges) + " in the same root. If so, merge only after that has applied: the denial then ends by itself.\n\n"
}

// lacksOnlyInherited reports whether the approvals so far cover every root except those inherited from other merges.
func (in Input) lacksOnlyInherited() bool {
	a := in.Report.Approval
	return a.Code == gate.CodeAuthor && len(a.Uncovered) > 0 && !slices.ContainsFunc(a.Uncovered, func(c report.Cover) bool { return !in.Story.inheritsRoot(c.Member) })
}

// byMerge reports whether merging will count as the approval of an open pull request.
func byMerge(r report.Report) bool {
	return r.Stage == report.Plan && slices.Equal(r.Approval.ApprovedBy, []string{gate.Nobody})
}

const (
	needsPrefix  = "<!-- chant-needs "
	maxNeedsLine = 12_000
)

type storedNeed struct {
	gate.Need

	Inherited bool `json:"inherited,omitempty"`
}

// needsLine returns a hidden line of the note that stores the owners and waivers that the plan needs, for later CI jobs
// that do not have the plan.
func (in Input) needsLine() string {
	var needs []storedNeed
	for _, n := range in.Report.Approval.Needs {
		needs = append(needs, storedNeed{n, in.Story.inheritsRoot(n.Member)})
	}
	var packed bytes.Buffer
	w := zlib.NewWriter(&packed)
	if err := json.NewEncoder(w).Encode(needs); err != nil || w.Close() != nil || base64.StdEncoding.EncodedLen(packed.Len()) > maxNeedsLine {
		packed.Reset()
	}
	return needsPrefix + base64.StdEncoding.EncodeToString(packed.Bytes()) + " -->"
}

// ParseNeeds returns the needs of the plan in a job's note. They are nil if there were too many to store.
func ParseNeeds(body string) []gate.Need {
	stored := parseNeeds(body)
	if stored == nil {
		return nil
	}
	needs := make([]gate.Need, len(stored))
	for i, n := range stored {
		needs[i] = n.Need
	}
	return needs
}

// ParseStory reads from a CI job's note which of the roots that need owners are inherited from other merges.
func ParseStory(body string) Story {
	s := Story{Inherited: map[Part][]report.Merge{}}
	for _, n := range parseNeeds(body) {
		if n.Inherited {
			s.Inherited[Part{Root: n.Member}] = nil
		}
	}
	return s
}

func parseNeeds(body string) []storedNeed {
	needs := []storedNeed{}
	hidden, _, _ := strings.Cut(body, "\n### ")
	_, encoded, found := strings.Cut(hidden, "\n"+needsPrefix)
	if !found {
		return needs
	}
	encoded, _, _ = strings.Cut(encoded, " ")
	r, err := zlib.NewReader(base64.NewDecoder(base64.StdEncoding, strings.NewReader(encoded)))
	if err != nil || json.NewDecoder(io.LimitReader(r, 1<<20)).Decode(&needs) != nil {
		return nil
	}
	return needs
}

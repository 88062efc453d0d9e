package note

import (
	"fmt"
	"strings"
	"testing"

	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/changeset/summary"
	"github.com/chant-bot/chant/engine/graph"
	"github.com/chant-bot/chant/engine/report"
)

// fleet has n members that change one tag. The last has another value, the three before it also
// destroy a queue, and the two before those trigger an action.
func fleet(t *testing.T, n int) Input {
	t.Helper()
	in := estate(t)
	r, doc := &in.Report, &changeset.Document{Digest: in.Report.Digest}
	r.ChangeSet, r.Members, r.Groups, r.RunsCode, r.Selection = doc, nil, nil, nil, graph.Selection{}
	for i := range n {
		name := fmt.Sprintf("shop-%03d", i)
		member := report.Member{Member: name, Component: name, PlanDigest: new(digestOf(t, "a1")), Status: report.MemberPlanned, Counts: report.Counts{Update: 1}}
		after := "new-" + name
		switch left := n - i; {
		case left == 1:
			after = "outlying"
		case left <= 4:
			doc.Entries, member.Counts.Delete = append(doc.Entries, changeset.Entry{Member: name, Address: "aws_sqs_queue.old", Action: changeset.Delete}), 1
		case left <= 6:
			doc.SideEffects = append(doc.SideEffects, changeset.SideEffect{Member: name, Address: "action.notify.team", Type: "notify", Trigger: "aws_iam_role.app"})
		}
		doc.Entries = append(doc.Entries, changeset.Entry{Member: name, Address: "aws_iam_role.app", Action: changeset.Update,
			Attributes: []changeset.Attribute{{Path: "tags", Before: str("old"), After: str(after)}}})
		doc.Members, r.Members = append(doc.Members, changeset.Member{Member: name, Status: changeset.Planned}), append(r.Members, member)
	}
	return in
}

func TestMembersThatChangeAlikeAreGrouped(t *testing.T) {
	t.Parallel()
	in := fleet(t, 10)
	in.Report.ChangeSet.Members[0].Holes = []changeset.Hole{{Address: "aws_kms_key.k", Reason: "access denied"}}
	golden(t, "plan-grouped", Render(in, 65_536))
}

func TestGroupingKeepsALargeNoteShortAndShowsEveryDistinctValue(t *testing.T) {
	t.Parallel()
	got := Render(fleet(t, 300), minLimit)
	open, _, _ := strings.Cut(got, "<details>")
	if strings.Count(open, "\n") > 35 || strings.Count(open, "- **destroy** `aws_sqs_queue.old`") != 3 || !strings.Contains(open, "chant approve") {
		t.Errorf("the unfolded part is long or incomplete:\n%s", open)
	}
	for _, want := range []string{"`shop-150`", `+ tags: "outlying"`, "Omitted for length"} {
		if !strings.Contains(got, want) {
			t.Errorf("the note lacks %s", want)
		}
	}
}

func fullSummary(t *testing.T) summary.Summary {
	t.Helper()
	doc, other := fleet(t, 10).Report.ChangeSet, estate(t).Report.ChangeSet
	doc.Members = append(append(doc.Members, other.Members...),
		changeset.Member{Member: "broken", Status: changeset.Failed, Error: "init failed:\nno provider"},
		changeset.Member{Member: "later", Status: changeset.Planned, Provisional: true})
	doc.Entries = append(append(doc.Entries, other.Entries...), changeset.Entry{Member: "later", Address: "aws_vpc.main", Action: changeset.NoOp, Importing: true})
	return summary.Of(doc)
}

func TestSummariesReadAsRecorded(t *testing.T) {
	t.Parallel()
	golden(t, "summary-text", SummaryText(fullSummary(t)))
	golden(t, "summary-markdown", SummaryMarkdown(fullSummary(t), 65_536))
}

func TestMarkdownSummaryFitsAndCountsWhatItOmits(t *testing.T) {
	t.Parallel()
	s := fullSummary(t)
	full := SummaryMarkdown(s, 65_536)
	if got := SummaryMarkdown(s, length(full)); got != full {
		t.Errorf("a summary that fits exactly was cut:\n%s", got)
	}
	for limit := length(full) - 1; limit >= MinSummaryLimit; limit -= 97 {
		got := SummaryMarkdown(s, limit)
		shown, notice, cut := strings.Cut(got, "\nOmitted for length: ")
		if length(got) > limit || !cut || !strings.HasPrefix(full, shown) || strings.Count(shown, "```")%2 != 0 {
			t.Fatalf("limit %d:\n%s", limit, got)
		}
		left := len(s.Destroys) - strings.Count(shown, "- destroy ") - strings.Count(shown, "- replace ")
		if strings.HasPrefix(notice, fmt.Sprintf("%d destroy", left)) != (left > 0) {
			t.Errorf("limit %d: %d destroys are left out, but the notice is %q", limit, left, notice)
		}
	}
}

func TestForeignTextStaysInertInGroups(t *testing.T) {
	t.Parallel()
	for seed := range 20 {
		in, text := fleet(t, 8), hostileString(6).Example(seed)
		doc := in.Report.ChangeSet
		doc.SideEffects = nil
		for i := range doc.Entries {
			doc.Entries[i].Address = "t." + text
		}
		doc.Members[0].Holes = []changeset.Hole{{Address: text, Reason: text}}
		checkInert(t, Render(in, 65_536), func(url string) bool { return url == in.RunURL })
		markdown := SummaryMarkdown(summary.Of(doc), 65_536)
		for _, own := range []string{"Holes (not planned)", "Groups"} { // checkInert allows one heading
			markdown = strings.Replace(markdown, "#### "+own+"\n", own+"\n", 1)
		}
		checkInert(t, markdown, func(string) bool { return false })
	}
}

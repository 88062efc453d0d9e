package gate

import (
	"maps"
	"slices"
	"testing"

	"github.com/chant-bot/chant/engine/cover"
	"github.com/chant-bot/chant/engine/project"
)

func TestAGateOpensForTheMembersThatItsApproverDidNotWrite(t *testing.T) {
	t.Parallel()
	merges := []cover.Included{{Commit: "ann's", Authors: []string{ann}}, {Commit: "ben's", Authors: []string{ben}}}
	apart := map[string][]string{"app": {"ann's", "ben's"}, "job": {"ben's"}}
	for name, tt := range map[string]struct {
		rule     ReviewRule
		byMember bool
		quorum   int
		lacks    []string // nil if the gate is closed
	}{
		"one member":      {ReviewRule{Carried: apart}, true, 1, []string{"app"}},
		"as a whole":      {ReviewRule{Carried: apart}, false, 1, nil},
		"too few":         {ReviewRule{Carried: apart}, true, 2, nil},
		"unknown members": {ReviewRule{}, true, 1, nil},
		"every member":    {ReviewRule{Carried: map[string][]string{"app": {"ann's"}, "job": {"ann's", "ben's"}}}, true, 1, nil},
		"unreviewed code": {ReviewRule{Carried: apart, Unreviewed: []cover.Included{{Authors: []string{ann}, Members: []string{"job"}, Deployed: true}}}, true, 1, nil},
	} {
		q, f := approvedGate(t)
		tt.rule.Merges = merges
		q.Rule.MinApprovals, f.Approvers.Review, f.Owners.ByMember = tt.quorum, &tt.rule, tt.byMember
		v := Decide(q, f)
		if v.Open != (tt.lacks != nil) || !slices.Equal(slices.Sorted(maps.Keys(v.Lacks)), tt.lacks) {
			t.Errorf("%s: open %v, lacks %v", name, v.Open, v.Lacks)
		}
	}
}

func TestAQuorumCountsPeopleWhoApprovedTheSame(t *testing.T) {
	t.Parallel()
	q, f := approvedGate(t)
	q.Rule.MinApprovals = 2
	first := with(f.Lines[0], func(r *Record) { r.Head, r.Base = "h", "b" })
	second := with(first, func(r *Record) { r.ResolvedBy = ben })
	stale := func(r Record) Record { return with(r, func(r *Record) { r.Sources = "other" }) }
	for name, tt := range map[string]struct {
		lines   []Record
		code    Code
		partial []string
	}{
		"one":                        {lines: []Record{first}, code: CodeTooFew, partial: []string{ann}},
		"two":                        {lines: []Record{first, second}},
		"one person twice":           {lines: []Record{first, first}, code: CodeTooFew, partial: []string{ann}},
		"different sources":          {lines: []Record{first, stale(second)}, code: CodeTooFew, partial: []string{ann}},
		"both for other sources":     {lines: []Record{stale(first), stale(second)}, code: CodeOtherSources},
		"a later stale approval":     {lines: []Record{first, second, stale(first)}},
		"one for the planned head":   {lines: []Record{with(second, func(r *Record) { r.Sources = "" }), first}},
		"one for another head":       {lines: []Record{with(second, func(r *Record) { r.Sources, r.Head = "", "x" }), first}, code: CodeTooFew, partial: []string{ann}},
		"different digests":          {lines: []Record{first, with(second, func(r *Record) { r.PlanDigest = plan(t, "b") })}, code: CodeTooFew, partial: []string{ann}},
		"an agent":                   {lines: []Record{first, with(second, func(r *Record) { r.Origin = "mcp" })}, code: CodeTooFew, partial: []string{ann}},
		"an ineligible approver":     {lines: []Record{first, with(second, func(r *Record) { r.ResolvedBy = "github:eve" })}, code: CodeTooFew, partial: []string{ann}},
		"one from before a revoke":   {lines: []Record{first, revokeAt(10), second}, code: CodeTooFew, partial: []string{ben}},
		"one after the wait ran out": {lines: []Record{with(pendingAt(0, q.Digest), func(r *Record) { r.ExpiresAt = at(1) }), first}, code: CodeTooFew, partial: []string{ann}},
	} {
		f.Lines = tt.lines
		v := Decide(q, f)
		if v.Code != tt.code || v.Open != (tt.code == "") || !slices.Equal(Names(v.Partial), tt.partial) {
			t.Errorf("%s: open %v, code %q, partial %v", name, v.Open, v.Code, Names(v.Partial))
		}
		if v.Open && !slices.Equal(v.ApprovedBy(), []string{ann, ben}) {
			t.Errorf("%s: approved by %v", name, v.ApprovedBy())
		}
		if tt.partial != nil && (v.ByDigest.NeedsPending || v.ByDigest.Satisfied) {
			t.Errorf("%s: the digest counts as approved, or a new pending record would void %v", name, tt.partial)
		}
	}
}

func TestAQuorumForAnEarlierPlanOutlastsOneNewApproval(t *testing.T) {
	t.Parallel()
	q := ask(plan(t, "b"))
	q.Rule.MinApprovals = 2
	v := Decide(q, Facts{
		Lines: []Record{approvalAt(1, plan(t, "a"), ann), approvalAt(2, plan(t, "a"), ben), approvalAt(3, q.Digest, ann)},
		Pull:  &cover.Pull{Sources: map[string]string{"net": "one"}},
	})
	if !v.Open || v.Basis.PlanDigest != plan(t, "a") {
		t.Errorf("open %v, %+v", v.Open, v.Reason)
	}
}

func TestAGateIsListedUntilItsQuorumHasSigned(t *testing.T) {
	t.Parallel()
	q := ask(plan(t, "a"))
	q.Now, q.Rule = t0, project.ApprovalRule{MinApprovals: 2, SignedBy: []string{gt}}
	pending, err := ParseLine(NewPending(q, nil, DefaultTimeout, "").Line())
	if err != nil {
		t.Fatal(err)
	}
	lines := []Record{pending, approvalAt(1, q.Digest, ann).WithSignature("", "s"), approvalAt(2, q.Digest, ben)}
	if len(Waiting(lines, t0)) != 1 || len(Waiting(append(lines, lines[2].WithSignature("", "s")), t0)) != 0 {
		t.Error("want the gate listed with one signed approval, and not with two")
	}
}

func TestARecheckNeedsTheSameSources(t *testing.T) {
	t.Parallel()
	q, f := approvedGate(t)
	f.Plan, f.Sources = nil, f.Lines[0].Sources
	f.Lines = append(f.Lines, revokeAt(10), with(f.Lines[0], func(r *Record) { r.Sources = "other" }))
	if v := Decide(q, f); v.Open || v.Code != CodeOtherSources {
		t.Errorf("open %v, code %q", v.Open, v.Code)
	}
}

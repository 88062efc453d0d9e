package gate

import (
	"slices"
	"testing"

	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/cover"
	"github.com/chant-bot/chant/engine/project"
)

const (
	ann = "github:ann"
	ben = "github:ben"
)

// approvedGate returns a gate that ann's approval opens under every rule. The plan may run code,
// so its digest alone covers nothing.
func approvedGate(t *testing.T) (Query, Facts) {
	t.Helper()
	d := plan(t, "a")
	side := cover.Side{
		Doc:     &changeset.Document{Members: []changeset.Member{{Member: "net", Status: changeset.Planned, PlanDigest: &d}}},
		Sources: map[string]string{"net": "one"},
	}
	approval := approvalAt(10, d, ann)
	approval.Sources, approval.Origin, approval.Note = cover.SourcesHash(side.Sources), "forge", ReviewNote("7")
	return ask(d), Facts{Lines: []Record{approval}, Plan: &Plan{Side: side}, MergedAt: at(10), Approvers: Approvers{
		Env:          project.Env{Approvers: []string{ben, "github:@org/ops"}},
		Review:       &ReviewRule{NeedReview: true, Reviewers: []string{ann, ben}},
		CheckReviews: true,
		Forge: &Forge{Reviews: []string{"7"}, Accounts: map[string]Account{
			ann: {CanWrite: true, Teams: []string{"github:@org/ops"}}, ben: {CanWrite: true},
		}},
	}}
}

func rejectedCodes(v Verdict) (codes []Code) {
	for _, r := range v.Rejected {
		codes = append(codes, r.Code)
	}
	return codes
}

func TestEachBrokenRuleClosesTheGateWithItsCode(t *testing.T) {
	t.Parallel()
	if v := Decide(approvedGate(t)); !v.Open || v.Code != "" || len(v.Rejected) > 0 {
		t.Fatalf("with no rule broken: %+v", v)
	}
	for want, change := range map[Code]func(*Query, *Facts){
		CodeUnenforced:   func(q *Query, _ *Facts) { q.Refuse = []string{"minApprovals"} },
		CodeOtherDigest:  func(q *Query, _ *Facts) { q.Digest = plan(t, "b") },
		CodeOtherSources: func(_ *Query, f *Facts) { f.Plan.Sources["net"] = "two" },
		CodeNoSources:    func(_ *Query, f *Facts) { f.Lines[0].Sources = "" },
		CodeUnknownInputs: func(_ *Query, f *Facts) {
			f.Plan.Doc.Members[0].Provisional, f.Plan.Holes = true, map[string][]string{"net": {"dns.zone"}}
		},
		CodeRevoked:         func(q *Query, f *Facts) { f.Lines = append(f.Lines, revokeAt(20), pendingAt(30, q.Digest)) },
		CodeAnonymous:       func(_ *Query, f *Facts) { f.Lines[0].ResolvedBy = "" },
		CodeAgent:           func(_ *Query, f *Facts) { f.Lines[0].Origin = "mcp" },
		CodeAfterMerge:      func(_ *Query, f *Facts) { f.MergedAt = at(9) },
		CodeUnknownAccount:  func(_ *Query, f *Facts) { f.Approvers.Forge.Accounts = nil },
		CodeNoPermission:    func(_ *Query, f *Facts) { f.Approvers.Forge.Accounts[ann] = Account{} },
		CodeNotListed:       func(_ *Query, f *Facts) { f.Approvers.Env.AlsoApprovers = [][]string{{}} },
		CodeAuthor:          func(_ *Query, f *Facts) { f.Approvers.Review.Authors = []string{ann} },
		CodeUnknownAuthor:   func(_ *Query, f *Facts) { f.Approvers.Review.Unresolved = []string{"x@example.com"} },
		CodeUnrecorded:      func(_ *Query, f *Facts) { f.Approvers.Review.Unrecorded = []string{"abc"} },
		CodeNoReview:        func(_ *Query, f *Facts) { f.Approvers.Review.Reviewers = nil },
		CodeReviewWithdrawn: func(_ *Query, f *Facts) { f.Approvers.Forge.Reviews = []string{"8"} },
		CodeReviewUnchecked: func(_ *Query, f *Facts) { f.Approvers.Forge, f.Approvers.Env.Approvers = nil, nil },
		CodeExcluded:        func(q *Query, _ *Facts) { excluding(ann)(q) },
	} {
		q, f := approvedGate(t)
		change(&q, &f)
		v := Decide(q, f)
		if v.Open || len(v.Counted) > 0 || v.Code != want || v.Message == "" || !slices.Equal(rejectedCodes(v), []Code{want}) {
			t.Errorf("want %s, got open %v, %+v, rejected %v", want, v.Open, v.Reason, rejectedCodes(v))
		}
	}
}

func TestCountedApprovalsAreByDistinctPeopleForOnePlan(t *testing.T) {
	t.Parallel()
	q, f := approvedGate(t)
	first := f.Lines[0]
	second := with(first, func(r *Record) { r.ResolvedBy = ben })
	stale := with(second, func(r *Record) { r.Sources = "other" })
	dismissed := with(first, func(r *Record) { r.Note = ReviewNote("6") })
	for name, tt := range map[string]struct {
		lines    []Record
		code     Code
		counted  []string
		rejected []Code
	}{
		"none":                      {code: CodeNotApproved},
		"two people":                {lines: []Record{first, second}, counted: []string{ben, ann}},
		"one person twice":          {lines: []Record{first, first}, counted: []string{ann}},
		"after a dismissed review":  {lines: []Record{dismissed, first}, counted: []string{ann}},
		"after another's dismissal": {lines: []Record{dismissed, second}, counted: []string{ben}, rejected: []Code{CodeReviewWithdrawn}},
		"older, for other sources":  {lines: []Record{stale, first}, counted: []string{ann}, rejected: []Code{CodeSuperseded}},
		"newer, for other sources":  {lines: []Record{first, stale}, code: CodeOtherSources, rejected: []Code{CodeOtherSources, CodeSuperseded}},
		"newer, for another digest": {lines: []Record{first, with(second, func(r *Record) { r.PlanDigest = plan(t, "b") })}, counted: []string{ann}, rejected: []Code{CodeOtherDigest}},
		"before the run waited":     {lines: []Record{first, pendingAt(10, q.Digest)}, code: CodeNotApproved, rejected: []Code{CodeSuperseded}},
		"another digest, revoked":   {lines: []Record{approvalAt(5, plan(t, "b"), ann), revokeAt(10)}, code: CodeRevoked, rejected: []Code{CodeRevoked}},
		"again after a revocation":  {lines: []Record{first, revokeAt(10), second}, counted: []string{ben}, rejected: []Code{CodeRevoked}},
	} {
		f.Lines = tt.lines
		v := Decide(q, f)
		var counted []string
		for _, r := range v.Counted {
			counted = append(counted, r.ResolvedBy)
		}
		if v.Code != tt.code || v.Open != (tt.code == "") || !slices.Equal(counted, tt.counted) || !slices.Equal(rejectedCodes(v), tt.rejected) {
			t.Errorf("%s: open %v, code %q, counted %v, rejected %v", name, v.Open, v.Code, counted, rejectedCodes(v))
		}
	}
}

func TestAPullRequestGateFollowsTheComparison(t *testing.T) {
	t.Parallel()
	covers := cover.Pull{Sources: map[string]string{"net": "one"}}
	for _, tt := range []struct {
		digest string
		pull   cover.Pull
		refuse []string
		want   Code
	}{
		{digest: "a", pull: covers},
		{digest: "b", pull: covers},
		{digest: "a", want: CodeOtherSources},
		{digest: "b", want: CodeOtherDigest},
		{digest: "b", pull: covers, refuse: []string{"minApprovals"}, want: CodeUnenforced},
	} {
		q, f := approvedGate(t)
		q.Digest, q.Refuse, f.Plan, f.Pull = plan(t, tt.digest), tt.refuse, nil, &tt.pull
		if v := Decide(q, f); v.Code != tt.want || v.Open != (tt.want == "") {
			t.Errorf("%+v: open %v, code %q", tt, v.Open, v.Code)
		}
	}
}

func TestCandidatesOmitApprovalsThatCannotCount(t *testing.T) {
	t.Parallel()
	q, f := approvedGate(t)
	other := approvalAt(5, q.Digest, ben)
	f.Lines = []Record{
		other, revokeAt(5), f.Lines[0], approvalAt(11, q.Digest, ben),
		with(other, func(r *Record) { r.Origin = "mcp" }), with(other, func(r *Record) { r.Environment = "dev" }),
	}
	if got := Candidates(q, f); len(got) != 1 || got[0].ResolvedBy != ann {
		t.Errorf("got %+v", got)
	}
}

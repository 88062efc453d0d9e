package central

import (
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/report"
)

var forge = engine.Instance{Kind: engine.GitHub, Host: "github.com"}

type rule = project.CentralRule

func set(r rule) Set {
	r.Name = "r"
	return Set{{CentralRule: r}}
}

func TestCompare(t *testing.T) {
	t.Parallel()
	two := []string{"2 approvals"}
	for name, c := range map[string]struct {
		now, proposed Set
		want          []Impact
		rechecks      bool
	}{
		"only the contact": {now: set(rule{MinApprovals: 2, Policy: "a"}), proposed: set(rule{MinApprovals: 2, Policy: "a", Contact: "x"})},
		"a trial ends":     {now: set(rule{MinApprovals: 2, WarnOnly: true})},
		"removed":          {now: set(rule{MinApprovals: 2}), want: []Impact{{Rule: "r", NoLongerRequired: two}}},
		"added": {
			proposed: set(rule{ApprovalFrom: []string{"github:lead"}, Policy: "a"}), rechecks: true,
			want: []Impact{{Rule: "r", Required: []string{"an approval from lead", "a plan that passes its policy"}}},
		},
		"tightened": {
			now: set(rule{MinApprovals: 1, BlockMerge: true}), proposed: set(rule{MinApprovals: 2, BlockMerge: true}),
			want: []Impact{{Rule: "r", Required: two}},
		},
		"relaxed": {
			now: set(rule{MinApprovals: 2}), proposed: set(rule{MinApprovals: 1}),
			want: []Impact{{Rule: "r", Required: []string{"an approval"}, NoLongerRequired: two}},
		},
		"on trial": {
			now: set(rule{MinApprovals: 2, WarnOnly: true}), proposed: set(rule{MinApprovals: 2, WarnOnly: true}),
			want: []Impact{{Rule: "r", WarnOnly: true, Required: two}},
		},
		"back on trial": {
			now: set(rule{MinApprovals: 2}), proposed: set(rule{MinApprovals: 2, WarnOnly: true}),
			want: []Impact{{Rule: "r", WarnOnly: true, Changed: []string{"warnOnly"}}},
		},
		"other files": {
			now: set(rule{Policy: "a"}), proposed: set(rule{Policy: "b", WaivedBy: []string{"github:lead"}, Signers: []project.Signer{{Key: "k"}}}),
			want: []Impact{{Rule: "r", Changed: []string{"signers", "policy", "policy.waivedBy"}}}, rechecks: true,
		},
	} {
		same := func(a, b Impact) bool {
			return a.Rule == b.Rule && a.WarnOnly == b.WarnOnly && slices.Equal(a.Required, b.Required) &&
				slices.Equal(a.NoLongerRequired, b.NoLongerRequired) && slices.Equal(a.Changed, b.Changed)
		}
		if got := Impacts(forge, c.now, c.proposed); !slices.EqualFunc(got, c.want, same) {
			t.Errorf("%s: got %+v, want %+v", name, got, c.want)
		}
		if got := NewPolicies(c.now, c.proposed); len(got) > 0 != c.rechecks {
			t.Errorf("%s: new policies: %q", name, got)
		}
	}
}

func TestObstacles(t *testing.T) {
	t.Parallel()
	signed := &project.Identity{Gates: map[string]project.GateRule{project.DefaultGate: {}}}
	alice := []project.Signer{{Principal: "github:alice", Key: "a"}, {Principal: "github:alice", Key: "b"}}
	for name, c := range map[string]struct {
		env      project.Env
		identity *project.Identity
		rules    Set
		want     string
	}{
		"CI without a rule": {env: project.Env{Execution: "ci"}},
		"CI":                {env: project.Env{Execution: "ci"}, rules: set(rule{BlockMerge: true}), want: "ci"},
		"too few approvers": {env: project.Env{Approvers: []string{"github:alice"}}, rules: set(rule{MinApprovals: 2}), want: "quorum"},
		"a team":            {env: project.Env{Approvers: []string{"github:@acme/ops"}}, rules: set(rule{MinApprovals: 2})},
		"no signers":        {identity: signed, rules: set(rule{MinApprovals: 1}), want: "signers"},
		"a signer":          {identity: signed, rules: set(rule{MinApprovals: 1, Signers: alice})},
		"two keys of one":   {env: project.Env{MinApprovals: 2}, rules: set(rule{RequireSignatures: true, Signers: alice}), want: "signers"},
		"nothing to sign":   {rules: set(rule{MinApprovals: 2})},
	} {
		c.env.Gate = project.DefaultGate
		var codes []string
		for _, o := range Obstacles(c.env, c.identity, c.rules.Requirements()) {
			codes = append(codes, o.Code)
		}
		if got := strings.Join(codes, " "); got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

func TestLacks(t *testing.T) {
	t.Parallel()
	plan, err := digest.Parse("jcs1-sha256:" + strings.Repeat("ab", 32))
	if err != nil {
		t.Fatal(err)
	}
	need := gate.Need{Member: "net", Rule: "server:r", Owners: []string{"github:lead"}, Count: 1}
	rejected := []gate.Rejection{{Approver: "github:bob", Digest: plan, Reason: gate.Reason{Message: "bob wrote it"}}, {Reason: gate.Reason{Message: "of another plan"}}}
	for _, c := range []struct {
		approval report.Approval
		want     []string
	}{
		{report.Approval{Status: report.Approved, Rejected: rejected}, nil},
		{report.Approval{Rejected: rejected}, []string{"2 approvals", "not counted: bob wrote it"}},
		{report.Approval{Partial: []string{"github:alice"}}, []string{"1 of 2 approvals (so far alice)"}},
		{report.Approval{Partial: []string{"github:alice", "github:carol"}, Missing: []gate.Need{need}}, []string{need.String()}},
	} {
		if got := Lacks(forge, plan, c.approval, 2); !reflect.DeepEqual(got, c.want) {
			t.Errorf("got %q, want %q", got, c.want)
		}
	}
}

package gate

import (
	"testing"

	"github.com/chant-bot/chant/engine/plans/terraform"
	"github.com/chant-bot/chant/engine/project"
)

// signedGate requires signatures. In these tests a signature is the name of its key.
func signedGate(t *testing.T) (Query, Facts) {
	t.Helper()
	q, f := approvedGate(t)
	id := &project.Identity{Gates: map[string]project.GateRule{gt: {Class: "human"}}}
	id.SetSigners([]project.Signer{
		{Principal: ann, Key: "a"}, {Principal: ben, Key: "b"}, {Principal: ben, Key: "a2"}, {Principal: ann, Key: "a2"},
		{Principal: ann, Key: "old", Unusable: "line 3 has an option"}, {Principal: "github:bot", Key: "c"},
	}, project.Trust{Roles: map[string][]string{"service": {"github:bot"}}})
	q.Rule, f.Approvers = project.Env{}.Rule(id, gt), Approvers{}
	f.SignedWith = func(r Record) string { return map[bool]string{true: r.Signature()}[r.Signature() != "forged"] }
	return q, f
}

func TestOnlyAListedSignerOpensASignedGate(t *testing.T) {
	t.Parallel()
	q, f := signedGate(t)
	line := f.Lines[0]
	for _, tt := range []struct {
		by, key string
		want    Code
	}{
		{ann, "a", ""}, {ann, "", CodeUnsigned}, {ann, "forged", CodeBadSignature}, {ann, "b", CodeUnknownSigner},
		{ann, "x", CodeUnknownSigner}, {ann, "old", CodeUnknownSigner}, {"github:bot", "c", CodeSignerClass},
	} {
		line.ResolvedBy = tt.by
		f.Lines = []Record{line.WithSignature("", tt.key)}
		if v := Decide(q, f); v.Code != tt.want || v.Open != (tt.want == "") {
			t.Errorf("%+v: open %v, code %q", tt, v.Open, v.Code)
		}
	}
}

func TestOneKeyIsOnePerson(t *testing.T) {
	t.Parallel()
	q, f := signedGate(t)
	q.Rule.MinApprovals = 2
	first, second := f.Lines[0].WithSignature("", "a2"), with(f.Lines[0], func(r *Record) { r.ResolvedBy = ben })
	for key, want := range map[string]Code{"a2": CodeTooFew, "b": ""} {
		f.Lines = []Record{first, second.WithSignature("", key)}
		if v := Decide(q, f); v.Code != want {
			t.Errorf("second key %s: %+v", key, v.Reason)
		}
	}
}

func TestASignedApprovalMustNameItsSources(t *testing.T) {
	t.Parallel()
	q, f := signedGate(t)
	f.Lines[0] = f.Lines[0].WithSignature("", "a")
	f.Lines[0].Sources, f.Plan.Code = "", map[string]terraform.RunsCode{"net": {}}
	if v := Decide(q, f); v.Code != CodeNoSources {
		t.Errorf("signed: %+v", v.Reason)
	}
	q.Rule = (project.ApprovalRule{})
	if !Decide(q, f).Open {
		t.Error("without the rule, the digest should be enough")
	}
}

func TestIdentifiedAttribution(t *testing.T) {
	t.Parallel()
	rule := project.Env{}.Rule(&project.Identity{Attribution: "identified", Named: []string{"deploy"}}, gt)
	for who, want := range map[string]Code{
		"GitHub:Ann": "", "forgejo@git.example.com:3000:ann": "", "deploy": "", "root": CodeUnidentified, "forgejo:ann": CodeUnidentified,
	} {
		if got := CheckIdentity(rule, Record{ResolvedBy: who}, ""); got.Code != want {
			t.Errorf("%s: %+v", who, got)
		}
	}
}

func TestPayloadFormat(t *testing.T) {
	t.Parallel()
	r := with(approvalAt(0, plan(t, "a"), ann), func(r *Record) { r.Sources, r.Head, r.Base = "s", "h", "b" })
	want := "pr-12\npr-apply\nprod\n" + r.PlanDigest.String() + "\ngithub:ann\n2026-11-30T10:00:00.000Z\nsources s\nhead h\nbase b\nmember m"
	if got, err := r.Payload("m"); string(got) != want || err != nil {
		t.Errorf("got %q, %v", got, err)
	}
	// A line break must be refused, or this record would have the same payload as r.
	if _, err := with(r, func(r *Record) { r.Sources, r.Head = "s\nhead h", "" }).Payload("m"); err == nil {
		t.Error("a line break was accepted")
	}
}

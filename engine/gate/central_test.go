package gate

import (
	"testing"

	"github.com/chant-bot/chant/engine/project"
)

func TestTheServersRulesCountOnlySignedOrConfirmedApprovals(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct {
		required, declared, confirmed bool
		key                           string
		want                          Code
	}{
		"confirmed":                         {confirmed: true},
		"only a name":                       {want: CodeUnconfirmed},
		"signed with the server's key":      {key: "server"},
		"signed with the repository's key":  {key: "a", want: CodeUnknownSigner},
		"signed with another person's key":  {key: "ben", want: CodeUnknownSigner},
		"a forged signature":                {key: "forged", confirmed: true, want: CodeBadSignature},
		"confirmed where signatures count":  {required: true, confirmed: true, want: CodeUnsigned},
		"signed where signatures count":     {required: true, key: "server"},
		"a key that only the server lists":  {declared: true, key: "server", want: CodeUnknownSigner},
		"a key that only the declaration's": {declared: true, key: "a", want: CodeUnknownSigner},
		"a key that both list":              {declared: true, key: "a2"},
	} {
		q, f := signedGate(t)
		env := project.Env{Central: []project.CentralRule{
			{Name: "quorum", RequireSignatures: tt.required},
			{Name: "keys", Signers: []project.Signer{{Principal: ann, Key: "server"}, {Principal: ann, Key: "a2"}, {Principal: ben, Key: "ben"}}},
		}}
		var id *project.Identity
		if tt.declared {
			id = q.Rule.Identity
		}
		q.Rule = env.Rule(id, gt)
		f.Confirmed = func(Record) bool { return tt.confirmed }
		line := f.Lines[0]
		line.ResolvedBy = ann
		f.Lines = []Record{line.WithSignature("", tt.key)}
		if v := Decide(q, f); v.Code != tt.want || v.Open != (tt.want == "") {
			t.Errorf("%s: open %v, code %q, want %q", name, v.Open, v.Code, tt.want)
		}
	}
}

func TestASignatureDoesNotVouchForFingerprints(t *testing.T) {
	t.Parallel()
	q, f := signedGate(t)
	q.Rule = project.Env{Central: []project.CentralRule{{Name: "keys"}}}.Rule(nil, gt)
	f.Owners.NeedsOf = func(Record) []Need { return nil }
	line, need := Record{Fingerprints: "other-plan"}, Need{Fingerprint: "other-plan"}
	if !q.givenForNeed(f, line, need, nil) {
		t.Error("the server's seal covers them")
	}
	if q.givenForNeed(f, line.WithSignature("", "a"), need, nil) {
		t.Error("anyone could have added them to a signed approval")
	}
}

func TestAServerCountsOnlySignedOrConfirmedApprovals(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct {
		confirmed bool
		key       string
		want      Code
	}{
		"confirmed":           {confirmed: true},
		"only a name":         {want: CodeUnconfirmed},
		"a listed key":        {key: "a"},
		"a key nobody listed": {key: "server", want: CodeUnknownSigner},
		"a forged signature":  {key: "forged", want: CodeBadSignature},
	} {
		q, f := signedGate(t)
		q.Rule = project.ApprovalRule{Identity: &project.Identity{Signers: q.Rule.Identity.Signers}}
		line := f.Lines[0]
		line.ResolvedBy = ann
		f.Lines = []Record{line.WithSignature("", tt.key)}
		if v := Decide(q, f); !v.Open {
			t.Errorf("%s: without a server, got %q", name, v.Code)
		}
		f.Confirmed = func(Record) bool { return tt.confirmed }
		if v := Decide(q, f); v.Code != tt.want || v.Open != (tt.want == "") {
			t.Errorf("%s: open %v, code %q, want %q", name, v.Open, v.Code, tt.want)
		}
	}
}

package gate

import (
	"testing"

	"github.com/chant-bot/chant/engine/cover"
	"github.com/chant-bot/chant/engine/project"
)

// approvedAs returns a gate with an approval by each of some accounts, under the names that they had then.
func approvedAs(t *testing.T, people ...Record) (Query, Facts) {
	t.Helper()
	q, f := signedGate(t)
	q.Rule = project.ApprovalRule{}
	approval := f.Lines[0]
	f.Lines = nil
	for _, person := range people {
		approval.ResolvedBy = person.ResolvedBy
		approval.Account = person.Account
		approval.Origin = OriginForge
		stored, err := ParseLine(approval.Line())
		if err != nil {
			t.Fatal(err)
		}
		f.Lines = append(f.Lines, stored)
	}
	return q, f
}

func TestAnApprovalFollowsItsAccount(t *testing.T) {
	t.Parallel()
	const former, present = "github:former", "github:present"
	for name, tt := range map[string]struct {
		deleted   bool
		approvers []string
		authors   []string
		want      Code
	}{
		"renamed":                       {},
		"listed under the former name":  {approvers: []string{former}},
		"listed under the present name": {approvers: []string{present}},
		"not listed":                    {approvers: []string{ben}, want: CodeNotListed},
		"an author by the former name":  {authors: []string{former}, want: CodeAuthor},
		"an author by the present name": {authors: []string{present}, want: CodeAuthor},
		"deleted, and its name reused":  {deleted: true, want: CodeNoPermission},
	} {
		q, f := approvedAs(t, Record{ResolvedBy: former, Account: 7})
		forge := &Forge{Names: map[int64]string{7: present}, Accounts: map[string]Account{present: {CanWrite: true}}}
		if tt.deleted {
			forge = &Forge{Names: map[int64]string{7: ""}, Accounts: map[string]Account{former: {CanWrite: true}}}
		}
		f.Approvers = Approvers{Env: project.Env{Approvers: tt.approvers}, Review: &ReviewRule{Authors: tt.authors}, Forge: forge}
		if v := Decide(q, f); v.Code != tt.want || v.Open != (tt.want == "") {
			t.Errorf("%s: open %v, code %q, want %q", name, v.Open, v.Code, tt.want)
		}
	}
}

func TestTwoNamesOfOneAccountAreOnePerson(t *testing.T) {
	t.Parallel()
	for second, open := range map[int64]bool{7: false, 8: true} {
		q, f := approvedAs(t, Record{ResolvedBy: ann, Account: 7}, Record{ResolvedBy: ben, Account: second})
		q.Rule.MinApprovals = 2
		if v := Decide(q, f); v.Open != open {
			t.Errorf("accounts 7 and %d: open %v", second, v.Open)
		}
	}
}

func TestAPushByAnUnknownAccountNeedsOneMoreApprover(t *testing.T) {
	t.Parallel()
	people := []Record{{ResolvedBy: ann}, {ResolvedBy: ben}, {ResolvedBy: "github:third"}}
	for quorum := 1; quorum <= 2; quorum++ {
		for given := 1; given <= len(people); given++ {
			q, f := approvedAs(t, people[:given]...)
			q.Rule.MinApprovals = quorum
			f.Approvers.Review = &ReviewRule{Merges: []cover.Included{{Authors: []string{cover.UnknownPusher}}}}
			if v := Decide(q, f); v.Open != (given > quorum) {
				t.Errorf("%d of %d approvals: open %v", given, quorum, v.Open)
			}
		}
	}
}

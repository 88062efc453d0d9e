package note

import (
	"fmt"
	"slices"

	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/plans/terraform"
	"github.com/chant-bot/chant/engine/report"
)

// findingRows lists what the policies said, denials first. A finding that several members share is listed once.
func findingRows(r report.Report, runURL string) rowSet {
	set := rowSet{noun: "finding", runURL: runURL}
	for _, level := range []terraform.Level{terraform.Denied, terraform.Warned, terraform.Passed} {
		var order []terraform.Finding
		members := map[terraform.Finding][]string{}
		for _, m := range detailedMembers(r) {
			for _, f := range slices.DeleteFunc(slices.Clone(r.Details[m].Findings), func(f terraform.Finding) bool { return f.Level != level }) {
				if f.Level == terraform.Denied && waived(r, m, f) {
					f.Level += " and waived"
				}
				if members[f] = append(members[f], m); len(members[f]) == 1 {
					order = append(order, f)
				}
			}
		}
		for _, f := range order {
			row := fmt.Sprintf("- policy %s, **%s** in %s", Inline(f.Policy), f.Level, nameList(members[f], 5))
			if f.Message != "" {
				row += ": " + shortenText(f.Message, 700)
			}
			if row += "\n"; f.Output != "" {
				row += "\n" + Fence("", shorten(visible(f.Output), 1500)) + "\n"
			}
			set.rows = append(set.rows, row)
		}
	}
	const inRow = 20
	unchecked := slices.DeleteFunc(detailedMembers(r), func(m string) bool { return !r.Details[m].Unchecked })
	for members := range slices.Chunk(unchecked, inRow) {
		set.rows = append(set.rows, "- **no policy checked** "+nameList(members, inRow)+"\n")
	}
	return set
}

// withNeeds returns the plan of a root's gate with each policy denial marked as waived, unless missing still has a waiver
// for that policy and member.
func withNeeds(plan report.Report, missing []gate.Need) report.Report {
	for member, d := range plan.Details {
		for _, f := range d.Findings {
			if !slices.ContainsFunc(missing, func(n gate.Need) bool { return n.Member == member && n.Rule == f.Policy }) {
				plan.Approval.Needs = append(plan.Approval.Needs, gate.Need{Member: member, Rule: f.Policy, Message: f.Message})
			}
		}
	}
	return plan
}

// waived reports whether a policy's denial of a member has been waived. If an apply's report lists no needs, an applied
// member counts as waived, because it could not have applied otherwise.
func waived(r report.Report, member string, f terraform.Finding) bool {
	if r.Stage != report.Plan && r.Approval.Needs == nil {
		return slices.ContainsFunc(r.Members, func(m report.Member) bool { return m.Member == member && m.Status == report.MemberApplied })
	}
	same := func(n gate.Need) bool {
		return n.Member == member && n.Rule == f.Policy && n.Message == f.Message && !n.Idle
	}
	return slices.ContainsFunc(r.Approval.Needs, same) && !slices.ContainsFunc(r.Approval.Missing, same)
}

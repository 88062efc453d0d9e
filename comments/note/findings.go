package note

import (
	"fmt"
	"slices"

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
				if members[f] = append(members[f], m); len(members[f]) == 1 {
					order = append(order, f)
				}
			}
		}
		for _, f := range order {
			row := fmt.Sprintf("- policy %s, **%s** in %s", Inline(f.Policy), level, nameList(members[f], 5))
			if f.Message != "" {
				row += ": " + shortenText(f.Message, 700)
			}
			if row += "\n"; f.Output != "" {
				row += "\n" + Fence("", shorten(visible(f.Output), 1500)) + "\n"
			}
			set.rows = append(set.rows, row)
		}
	}
	return set
}

package note

import (
	"github.com/chant-bot/chant/engine/report"
)

// adoptedRows lists the states of the roots that a pull request declares for existing code.
func adoptedRows(r report.Report, runURL string) rowSet {
	set := rowSet{header: "**States of the adopted roots**\n\n", noun: "root", runURL: runURL}
	for _, s := range r.Adopted {
		row := "- " + Inline(s.Root) + ": " + Inline(shorten(s.State, 200))
		if s.Resources != nil {
			row += ", " + plural(*s.Resources, "resource")
		}
		if len(s.Guess) > 0 {
			row += "; guessed: " + nameList(s.Guess, len(s.Guess))
		}
		if len(s.Undeclared) > 0 {
			row += "; **no root declares these workspaces:** " + nameList(s.Undeclared, 20)
		}
		if s.Problem != "" {
			row += "; **" + shortenText(s.Problem, 300) + "**"
		}
		set.rows = append(set.rows, row+"\n")
	}
	return set
}

package note

import (
	"testing"

	"github.com/chant-bot/chant/engine/report"
)

func TestAdoptedRootsShowTheirStates(t *testing.T) {
	t.Parallel()
	r := report.Report{Adopted: []report.RootState{
		{Root: "net", State: "s3 states/net", Resources: new(12), Undeclared: []string{"blue"}},
		{Root: "db", State: "s3 states/db", Guess: []string{"workspace"}, Problem: "no access"},
	}}
	want := "**States of the adopted roots**\n\n" +
		"- `net`: `s3 states/net`, 12 resources; **no root declares these workspaces:** `blue`\n" +
		"- `db`: `s3 states/db`; guessed: `workspace`; **no access**\n\n"
	if got := adoptedRows(r, "").render(1000); got != want {
		t.Errorf("got\n%s", got)
	}
}

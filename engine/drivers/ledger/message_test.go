package ledger

import (
	"testing"

	"github.com/chant-bot/chant/engine/drivers/git/gittest"
)

func TestLedgerCommitsSkipCI(t *testing.T) {
	t.Parallel()
	remote := gittest.Bare(t)
	l := server(t, remote)
	for message, want := range map[string]string{
		"Release record":           "Release record\n\n[skip ci]",
		"2 ledger records\n\na\nb": "2 ledger records\n\n[skip ci]\n\na\nb",
	} {
		if _, err := l.Update(t.Context(), message, plans(nil)); err != nil {
			t.Fatal(err)
		}
		if got := gittest.Run(t, remote, "log", "-1", "--format=%B", Branch); got != want+"\n" {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

package commands

import (
	"context"
	"strings"
	"testing"

	"github.com/chant-bot/chant/app/internal/loop/hosting"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/comments/command"
	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/report"
)

func TestARefusedLineIsAnsweredWithOneThatCounts(t *testing.T) {
	t.Parallel()
	hash := func(digit string) string { return "jcs1-sha256:" + strings.Repeat(digit, 64) }
	d, err := digest.Parse(hash("a"))
	if err != nil {
		t.Fatal(err)
	}
	// The gate belongs to another CI job, so an accepted approval is not written to the ledger.
	gates := []openGate{{line: report.Line{Op: "green-2", Gate: "pr-apply", Digest: d, Sources: hash("2")}}}
	gates[0].plan = func(context.Context) (note.Asked, error) { return note.Asked{Document: &changeset.Document{}}, nil }
	pick := func(line string) *note.Refused {
		q := &request{Handler: Handler{Host: &hosting.Host{Job: &hosting.Job{Env: "other"}}}, client: &repository.Client{}, cmd: command.Parse(line, "").Commands[0]}
		a, err := q.approveAmong(t.Context(), gates, "")
		if err != nil {
			t.Fatal(err)
		}
		return a.refused
	}
	current := gates[0].line.Comment()
	for line, want := range map[string]note.Kind{
		strings.Replace(current, hash("2"), hash("1"), 1): note.OtherSources,
		strings.Replace(current, "green-2", "green-1", 1): note.NothingWaits,
		strings.Replace(current, hash("a"), hash("b"), 1): note.UnknownPlan,
		current[:len(current)-4]:                          note.NoDigest,
	} {
		if got := pick(line); got == nil || got.Kind != want || !strings.Contains(note.Refusal(*got), "\n"+current+"\n") {
			t.Errorf("%s: got %+v, want %s with the current line", line, got, want)
		}
	}
	for _, line := range []string{current, note.ApproveLine("green-2", "pr-apply", d)} {
		if got := pick(line); got != nil {
			t.Errorf("%s is refused: %+v", line, got)
		}
	}
}

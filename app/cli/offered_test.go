//go:build e2e || soak

package cli

import (
	"strings"
	"testing"

	"github.com/chant-bot/chant/app/internal/dev/offertest"
	"github.com/chant-bot/chant/app/internal/guards"
	"github.com/chant-bot/chant/app/internal/stages/applying/runview"
	"github.com/chant-bot/chant/app/internal/stages/executor"
	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/engine/gate"
)

func TestTheTerminalShowsAllThatItOffers(t *testing.T) {
	t.Parallel()
	for _, kind := range offertest.Kinds {
		w := offertest.At(t, kind)
		var out strings.Builder
		h := &Host{Stdout: &out, Stderr: &out}
		h.out().summary(outcome{report: w.Report, note: note.Input{Report: w.Report, Asked: runview.Asked(w.Apply)}}, "out")
		w.CheckOrigins(t, "an apply", out.String())

		out.Reset()
		q := guards.Question{Query: gate.Query{Op: w.Op, Gate: w.Gate.Name, Digest: w.Gate.Digest}}.About(w.Set.Side(), nil)
		answer := guards.AnswerOf(q, guards.Outcome{})
		h.sayWaiting(executor.Rollout{}, waitingAt{GateAnswer: answer, Approve: approveLine(answer, "")})
		w.Check(t, "a deployment", out.String())
	}
}

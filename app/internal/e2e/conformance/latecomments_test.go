//go:build e2e || soak

package conformance_test

import (
	"strings"
	"time"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/forges/forgetest"
)

// lateComments are posted before a merge, and read after it.
func lateComments() []conform {
	return []conform{
		{name: "an approval from before the merge counts without its webhook", run: func(w *world) {
			pr := w.propose("second")
			c := w.saysUnheard(pr, w.line(pr, opOf(pr)))
			// The forge's times have whole seconds, so the server must read the comment in a later one.
			time.Sleep(time.Until(w.forge.Now().Add(time.Second)))
			w.green(w.merges(pr, "merge"))
			w.applied(pr, "second")
			w.reacted(pr, c, "+1")
			w.release()
			w.handled(pr)
			w.hasApprovals(pr, 1)
			line := must(gate.ParseLine([]byte(must(w.repo.ReadFile("chant/lifecycle", gate.Path("", opOf(pr))))(w.t))))(w.t)
			if line.GivenAt() >= line.Timestamp {
				w.t.Errorf("it would end a hold from before it was read: %s", line.Line())
			}
		}},
		{name: "a late approval counts for the plan before a push", soak: true, run: func(w *world) {
			pr := w.propose("second")
			w.saysUnheard(pr, w.line(pr, opOf(pr)))
			w.relay.route(w.repo.ID, always(late))
			must(pr.Push(map[string]string{"README.md": "Second.\n"}, w.bob))(w.t)
			sha := must(pr.Merge("merge", w.alice))(w.t)
			w.release()
			w.relay.route(w.repo.ID, always(arrives))
			w.green(sha)
			w.applied(pr, "second")
		}},
		{name: "a late approval counts after the record of the merge", soak: true, lacking: onlyOn(engine.GitHub, "only GitHub's lists of comments lag"), alone: &setup{}, run: func(w *world) {
			pr := w.propose("second")
			line := w.line(pr, opOf(pr))
			w.forge.LagReads(1000)
			w.saysUnheard(pr, line)
			w.waitsAtGreen(pr)
			w.forge.LagReads(0)
			w.release()
			w.applied(pr, "second")
		}},
		{name: "a revocation from before the merge counts without its webhook", run: func(w *world) {
			pr := w.propose("second")
			w.approved(pr)
			w.saysUnheard(pr, "chant revoke")
			sha := w.merges(pr, "merge")
			w.green(sha)
			w.line(pr, greenOp(sha))
			w.holds("first")
		}},
		{name: "late comments count in the order of their posting", soak: true, run: func(w *world) {
			pr := w.propose("second")
			line := w.line(pr, opOf(pr))
			w.saysUnheard(pr, "chant revoke")
			w.saysUnheard(pr, line)
			w.green(w.merges(pr, "merge"))
			w.applied(pr, "second")
		}},
		{name: "a comment that is edited after the merge does not approve", soak: true, run: func(w *world) {
			pr := w.propose("second")
			line := w.line(pr, opOf(pr))
			c := w.saysUnheard(pr, "Looks right.")
			w.waitsAtGreen(pr)
			w.succeeds(w.forge.As(w.alice).EditComment(c, line))
			w.sweep()
			w.release()
			w.answered(pr, c, "edited")
			w.never(pr)
		}},
		{name: "a late approval does not count for a plan that was made after it", alone: &setup{}, run: func(w *world) {
			twin := w.propose("second")
			line := w.line(twin, opOf(twin))
			pr := w.propose("third")
			w.planned(pr)
			w.relay.route(w.repo.ID, comments(late))
			c := w.says(w.alice, pr, strings.Replace(line, opOf(twin), opOf(pr), 1))
			time.Sleep(time.Until(w.forge.Now().Add(time.Second))) // the server's clock dates the plan
			must(pr.Push(to("second"), w.bob))(w.t)
			w.planned(pr)
			w.waitsAtGreen(pr)
			w.answered(pr, c, "did not show this plan")
			w.answered(pr, c, "has been merged since")
			w.never(pr)
		}},
	}
}

// saysUnheard comments as alice, and holds back the webhook. Later events have later times on the forge's clock.
func (w *world) saysUnheard(pr *forgetest.Pull, body string) forgetest.Comment {
	w.t.Helper()
	w.relay.route(w.repo.ID, comments(late))
	c := w.says(w.alice, pr, body)
	time.Sleep(time.Until(time.Now().Truncate(time.Second).Add(time.Second)))
	return c
}

package simulation

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"time"
)

// step is one thing that a person or a job does. luck seeds its random details, so removing earlier steps does not
// change them.
type step struct {
	act, env, subject string
	luck              uint64
}

// history starts with the step "start", whose seed (luck) picks the settings.
type history []step

func (h history) String() string {
	var text strings.Builder
	for _, s := range h {
		fmt.Fprintln(&text, s.act, s.env, s.subject, s.luck)
	}
	return text.String()
}

func parse(text string) (h history, _ error) {
	for line := range strings.Lines(text) {
		var s step
		if _, err := fmt.Sscan(line, &s.act, &s.env, &s.subject, &s.luck); err != nil {
			return nil, fmt.Errorf("%q: %w", line, err)
		}
		h = append(h, s)
	}
	return h, nil
}

// acts are the kinds of steps. The common ones are listed several times, so that they are picked more often.
var acts = strings.Fields(`merge merge job job job job job job proceed proceed proceed overtake overtake overtake
	approve approve revoke freeze unfreeze request wait switch fail-checks`)

func generate(seed uint64) history {
	w := newWorld(seed, nil)
	h := history{{act: "start", env: "-", subject: "-", luck: seed}}
	for range 50 {
		e := w.envs[[]int{0, 0, 1, 2, 2, 2}[w.rand.IntN(6)]]
		s := step{act: w.pick(acts), env: e.Name, subject: w.pick(e.roots), luck: w.rand.Uint64N(1_000_000)}
		if s.act == "merge" {
			s.subject = w.pick(files)
		}
		h = append(h, s)
	}
	return h
}

func (w *world) take(s step) {
	w.rand = rand.New(rand.NewPCG(s.luck, 1))
	e := w.env(s.env)
	switch s.act {
	case "merge":
		w.merge(s.subject)
	case "job":
		w.job(e)
		w.oldJob(e)
	case "proceed":
		if len(e.running) > 0 {
			w.proceed(e.running[w.rand.IntN(len(e.running))])
		}
	case "overtake": // each root has a file of its name
		w.merge(s.subject)
		w.job(e)
	case "approve":
		w.approveGate(e, s.subject)
	case "revoke":
		w.revoke(e)
	case "freeze", "unfreeze":
		w.freeze(e, s.subject, s.act == "freeze" && w.chance(2))
	case "request":
		w.request(e)
	case "wait":
		w.now = w.now.Add(40 * time.Minute)
		w.lookup++
	case "switch":
		e.byRoot = !e.byRoot
		w.note(fmt.Sprint(e.Name, " applies by root: ", e.byRoot))
	case "fail-checks":
		w.tip().green = false
		w.note("the tip is no longer green")
	default:
		w.fault("unknown act " + s.act)
	}
}

// boardEvery limits the check of Derive's result to one step in this many, because it costs more than all the rest.
const boardEvery = 8

// play returns the world after a history, or after its first fault.
func (h history) play(counts map[string]int) *world {
	w := newWorld(h[0].luck, counts)
	for _, s := range h[1:] {
		w.take(s)
		for _, e := range w.envs {
			w.judgeRecords(e)
		}
		if s.luck%boardEvery == 0 {
			w.judgeBoard()
		}
		if len(w.faults) > 0 {
			w.endApplies()
			return w
		}
	}
	w.settle()
	return w
}

// shrink removes steps for as long as the history fails.
func (h history) shrink(fails func(history) bool) history {
	for size := 0; size != len(h); {
		size = len(h)
		for i := len(h) - 1; i > 0; i-- {
			if shorter := slices.Delete(slices.Clone(h), i, i+1); fails(shorter) {
				h = shorter
			}
		}
	}
	return h
}

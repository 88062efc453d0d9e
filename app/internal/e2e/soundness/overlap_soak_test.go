//go:build soak

package soundness_test

import (
	"cmp"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"
)

// Each history merges changes while slow steps run, and kills the server when two are running.
func TestRandomOverlappingApplies(t *testing.T) {
	t.Parallel()
	seed := must(strconv.ParseUint(cmp.Or(os.Getenv("RAPID_SEED"), "1"), 10, 64))(t)
	for stream := range uint64(4) {
		t.Run(fmt.Sprintf("seed %d stream %d", seed, stream), func(t *testing.T) {
			t.Parallel()
			h := overlapping{steps: newSteps(t), dice: rand.New(rand.NewPCG(seed, stream))}
			h.play()
		})
	}
}

type overlapping struct {
	*steps

	dice *rand.Rand
	// held are the steps that wait for the test once they start, and all has every step.
	held, all []string
	last      change
}

func (h *overlapping) play() {
	roots := slices.Sorted(maps.Keys(stepsUpstream()))
	for _, root := range []string{roots[h.dice.IntN(3)], "web"} { // which are unrelated
		h.awaitEvent("start " + h.merge(root, true))
	}
	h.restart()
	for range 8 {
		switch n := h.dice.IntN(6); {
		case n < 3:
			h.merge(roots[h.dice.IntN(len(roots))], h.dice.IntN(2) == 0)
		case n < 5 && len(h.held) > 0:
			i := h.dice.IntN(len(h.held))
			h.release(h.held[i])
			h.held = slices.Delete(h.held, i, i+1)
		default:
			h.restart()
		}
	}
	for _, name := range h.held {
		h.release(name)
	}
	h.finish(h.last, h.all...)
}

// merge ships a step of a root, and waits for its end unless a held step may keep it waiting.
func (h *overlapping) merge(root string, hold bool) string {
	name, upstream := fmt.Sprint(root, "-", len(h.all)), stepsUpstream()
	blocked := slices.ContainsFunc(h.held, func(step string) bool {
		other, _, _ := strings.Cut(step, "-")
		return other == root || slices.Contains(upstream[root], other) || slices.Contains(upstream[other], root)
	})
	if h.all = append(h.all, name); hold {
		h.held = append(h.held, name)
		h.set("hold", name)
	}
	h.t.Log("merge", name, "held:", h.held)
	if h.last = h.ship(name); !blocked && !hold {
		h.awaitEvent("end " + name)
	}
	return name
}

func (h *overlapping) restart() {
	h.t.Log("kill -9")
	h.server.kill()
	h.start()
}

//go:build e2e || soak

package histories

import (
	"fmt"
	"math/rand/v2"
	"slices"
)

// A theme limits a history to a few files and settings that interact. That finds more faults, and plans fewer roots.
type theme struct {
	early, late []string // what the first pull request edits, and what can change its effect
	pushes      []string // what is edited by pushes after an approval
	roots       []string
	mishaps     int // the percentage of applies that fail, are cancelled or lose an approval
}

var themes = []theme{
	{[]string{"engine"}, []string{"offered"}, []string{"keep", "readme"}, []string{"db"}, 10},
	{[]string{"keep"}, []string{"names"}, []string{"engine", "readme"}, []string{"db"}, 10},
	{[]string{"ssh", "allowed"}, []string{"range"}, []string{"ssh", "readme"}, []string{"net"}, 10},
	{[]string{"migrate"}, []string{"label"}, []string{"script"}, []string{"job"}, 15},
	{[]string{"module", "module", "migrate"}, []string{"label", "script"}, []string{"script", "module"}, []string{"job"}, 25},
	{[]string{"owner"}, []string{"owner", "label", "names"}, []string{"readme"}, []string{"db", "job"}, 70},
	{[]string{"size", "zone"}, []string{"zone", "range"}, []string{"size"}, []string{"net", "app"}, 35},
}

// A thread is what happens to one change. Other threads run between its parts.
type thread [][]step

type generator struct {
	*rand.Rand
	theme

	review, byRoot bool
	pulls          int
}

// appliesByRoot reports whether a seed's history applies by root. It has its own random stream, chosen so that the
// older fixed seeds apply by environment.
func appliesByRoot(seed uint64) bool { return rand.New(rand.NewPCG(seed, 1034)).IntN(2) == 0 }

func generate(seed uint64) history {
	if hasStories(seed) {
		return generateStories(seed)
	}
	g := &generator{Rand: rand.New(rand.NewPCG(seed, 0)), byRoot: appliesByRoot(seed)}
	g.theme, g.review = pick(g, themes...), g.chance(30)
	threads := []thread{g.change(g.edit(g.early)), g.change(g.edit(g.late))}
	if g.chance(25) {
		threads = append(threads, g.change(g.edit(slices.Concat(g.early, g.late, g.pushes))))
	}
	if g.chance(25) {
		threads = append(threads, g.direct(g.edit(slices.Concat(g.late, g.pushes))))
	}
	if slices.Contains(g.early, "module") {
		threads = append(threads, thread{{{verb: moveModule, version: 1 + g.IntN(len(moduleVersions)-1)}}})
	}
	if g.byRoot {
		threads = slices.Insert(threads, g.IntN(2), g.elsewhere())
	}
	h := history{review: g.review, byRoot: g.byRoot, steps: g.interleave(threads)}
	if hasRules(seed) {
		return withRules(h, seed)
	}
	return h
}

var plainKnobs = map[string]string{"db": "keep", "job": "label", "net": "zone", "app": "size"}

// elsewhere changes a root outside the theme, which then often waits or fails.
func (g *generator) elsewhere() thread {
	root := pick(g, slices.DeleteFunc(slices.Clone(baseRoots), func(root string) bool { return slices.Contains(g.roots, root) })...)
	edit := g.edit([]string{plainKnobs[root]})
	if g.chance(40) {
		return g.direct(edit)
	}
	defer func(own theme) { g.theme = own }(g.theme)
	g.roots, g.mishaps = []string{root}, 70
	return g.pullRequest(edit)
}

func (g *generator) chance(percent int) bool { return g.IntN(100) < percent }

func pick[T string | int | verb | theme | tree](g *generator, from ...T) T {
	return from[g.IntN(len(from))]
}

// interleave starts with the first thread and then favours the others, so that its approval often
// meets a root that has changed. Under the review rule, plans that include a merge matter more.
func (g *generator) interleave(threads []thread) (steps []step) {
	for i := 0; len(threads) > 0; {
		steps = append(steps, threads[i][0]...)
		if threads[i] = threads[i][1:]; len(threads[i]) == 0 {
			threads = slices.Delete(threads, i, i+1)
		}
		switch {
		case len(threads) < 2 || g.review && g.chance(60):
			i = 0
		case g.chance(70):
			i = 1 + g.IntN(len(threads)-1)
		default:
			i = g.IntN(len(threads))
		}
	}
	return steps
}

// edit sets one or two files or settings to versions other than their first.
func (g *generator) edit(names []string) tree {
	edit := tree{}
	for more := true; more; more = g.chance(15) {
		name := pick(g, names...)
		edit[name] = 1
		if g.chance(50) {
			edit[name] += g.IntN(len(knobs[name].versions) - 1)
		}
	}
	return edit
}

// change is the life of a pull request, which a revert may follow.
func (g *generator) change(edit tree) thread {
	t := g.pullRequest(edit)
	if g.chance(12) {
		undo := tree{}
		for name := range edit {
			undo[name] = 0
		}
		t = append(t, g.pullRequest(undo)...)
	}
	return t
}

func (g *generator) pullRequest(edit tree) thread {
	g.pulls++
	author, pull := pick(g, authors...), fmt.Sprint("change-", g.pulls)
	t := thread{{{who: author, verb: push, pull: pull, edit: edit}}}
	approval := func() step {
		return step{who: g.approver(author), verb: pick(g, approve, approve, approve, approve, approve, approveBare), pull: pull}
	}
	if unapproved := g.chance(7) || g.review && g.pulls == 1 && g.chance(50); !unapproved {
		t[0] = append(t[0], approval())
	}
	var last []step
	if g.chance(12) || g.pulls > 1 && slices.Contains(g.pushes, "script") && g.chance(50) {
		last = append(last, step{who: author, verb: push, pull: pull, edit: g.edit(g.pushes)})
		if g.chance(20) {
			last = append(last, approval())
		}
	}
	last = append(last, step{who: author, verb: pick(g, merge, merge, squash), pull: pull})
	if g.chance(20) {
		last = append(last, step{verb: record})
	}
	if g.chance(8) {
		last = slices.Insert(last, g.IntN(len(last)+1), step{who: outsider, verb: revoke, pull: pull})
	}
	return append(t, g.applied(last)...)
}

func (g *generator) direct(edit tree) thread {
	return g.applied([]step{{who: pick(g, authors...), verb: pushMain, edit: edit}})
}

// approver is usually another author, who may have written an earlier change.
func (g *generator) approver(author string) string {
	if g.chance(6) {
		return pick(g, author, reader)
	}
	return pick(g, slices.DeleteFunc(slices.Clone(authors), func(who string) bool { return who == author })...)
}

// applied adds what follows steps that move main. If it adds no apply, the next green commit includes them.
func (g *generator) applied(steps []step) thread {
	if g.chance(15) {
		return thread{steps}
	}
	run := step{verb: apply}
	if g.chance(g.mishaps) {
		run.verb = pick(g, applyFailing, applyCanceled, applyRevoked)
	}
	if g.byRoot && run.verb != apply && g.chance(50) {
		run.verb = applyFailing
	}
	if run.verb == applyFailing {
		run.root = pick(g, g.roots...)
	}
	t := thread{append(steps, run)}
	if run.verb != apply && g.chance(50) {
		t[0] = append(t[0], step{who: pick(g, authors...), verb: pushMain, edit: g.edit([]string{"readme"})}, step{verb: apply})
	}
	if run.verb != apply && g.chance(50) {
		t = append(t, []step{{verb: apply}})
	}
	if g.byRoot && g.chance(25) {
		t[0] = append(t[0], step{verb: applyOld})
	}
	if g.chance(25) || g.byRoot && g.chance(35) {
		gate := []step{{who: pick(g, outsider, g.approver(outsider)), verb: approveGate}}
		if g.byRoot && g.chance(60) {
			gate[0].verb, gate[0].root = approveRoot, pick(g, baseRoots...)
		}
		if g.chance(25) {
			gate = append(gate, step{who: outsider, verb: revokeGate})
		}
		t = append(t, append(gate, step{verb: apply}))
	}
	return t
}

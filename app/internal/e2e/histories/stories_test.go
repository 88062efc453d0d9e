//go:build e2e || soak

package histories

import (
	"math/rand/v2"
	"slices"
)

// A story is something that teams do besides editing resources. It may add to the first commit.
type story func(g *generator, first tree) []thread

var stories = []story{inOrder, inOrder, frozenRoot, removal, handover, drift, urgentRun}

// hasStories reports whether a seed's history uses the generator of stories. Seeds up to 150 do not, so that they keep
// their histories.
func hasStories(seed uint64) bool { return seed > 150 && seed%3 == 2 }

// generateStories plays one story, and often a second one in between, because guards leak where features meet.
func generateStories(seed uint64) history {
	g := &generator{Rand: rand.New(rand.NewPCG(seed, 41)), byRoot: appliesByRoot(seed)}
	h := history{review: g.chance(15), byRoot: g.byRoot, first: tree{}}
	g.review = h.review
	h.steps = g.tell(h.first)
	if g.chance(50) {
		h.steps = g.shuffle(h.steps, g.tell(h.first))
	}
	if h.first[staged] != 0 {
		// Start with a recorded commit, because what was green before an environment's first record counts as deployed
		// there.
		adoption := []step{{who: authors[0], verb: pushMain, edit: tree{"readme": 2}}, {verb: record}}
		h.steps = slices.Concat(adoption, g.withEarlierJobs(h.steps))
	}
	return h
}

// tell plays the threads of a story, mostly one after the other.
func (g *generator) tell(first tree) (steps []step) {
	g.theme = theme{pushes: []string{"readme"}, mishaps: 10}
	for threads := stories[g.IntN(len(stories))](g, first); len(threads) > 0; {
		i := 0
		if len(threads) > 1 && g.chance(15) {
			i = 1
		}
		steps = append(steps, threads[i][0]...)
		if threads[i] = threads[i][1:]; len(threads[i]) == 0 {
			threads = slices.Delete(threads, i, i+1)
		}
	}
	return steps
}

// shuffle mixes two lists, and keeps the order within each.
func (g *generator) shuffle(a, b []step) (steps []step) {
	for len(a)+len(b) > 0 {
		if g.IntN(len(a)+len(b)) >= len(a) {
			a, b = b, a
		}
		steps, a = append(steps, a[0]), a[1:]
	}
	return steps
}

// withEarlierJobs usually runs the jobs of dev and staging before that of prod, which sometimes lags.
func (g *generator) withEarlierJobs(steps []step) (all []step) {
	for _, s := range steps {
		if s.verb == apply && g.chance(85) {
			all = append(all, step{verb: apply, env: dev})
			if g.chance(60) {
				all = append(all, step{verb: apply, env: staging})
			}
			if g.chance(25) {
				continue
			}
		}
		all = append(all, s)
	}
	return all
}

func alone(steps ...step) thread { return thread{steps} }

// sometimes returns threads with a probability in percent.
func (g *generator) sometimes(percent int, threads ...thread) []thread {
	if g.chance(percent) {
		return threads
	}
	return nil
}

// careless is a pull request that half of the time is merged without an approval.
func (g *generator) careless(edit tree) thread {
	t := g.pullRequest(edit)
	if g.chance(50) {
		t[0] = t[0][:1]
	}
	return t
}

func inOrder(g *generator, first tree) []thread {
	first[staged], g.roots = 1, []string{"web"}
	edit := pick(g, tree{"release": 1}, tree{"release": 1}, tree{"trial": 1, "replicas": 1}, tree{"banner": 1, "replicas": 1})
	rollback := tree{"trial": 0, "banner": 0, "release": 2}.within(edit)
	return slices.Concat(
		g.sometimes(55, alone(step{verb: breakCheck})),
		g.sometimes(10, alone(step{verb: freeze, env: dev})),
		[]thread{g.change(edit), g.careless(pick(g, rollback, rollback, tree{canaryOff: 1}, tree{canaryRenamed: 1}, tree{withCache: 1}, tree{unordered: 1}))},
		g.sometimes(25, alone(step{who: outsider, verb: approveHotfix}, step{verb: apply})),
		g.sometimes(30, alone(step{verb: mendCheck}, step{verb: apply})),
	)
}

func frozenRoot(g *generator, _ tree) []thread {
	g.roots = []string{"db"}
	return slices.Concat(
		[]thread{alone(step{verb: freeze, root: pick(g, "db", "db", "db", "")}), g.change(g.edit([]string{"keep", "owner"}))},
		g.sometimes(35, thread{{{verb: freeze}}, {{verb: unfreeze}, {verb: apply}}}),
		g.sometimes(70, g.change(pick(g, tree{dbRenamed: 1}, tree{dbRenamed: 1}, tree{withoutDB: 1}))),
		g.sometimes(25, alone(step{verb: deploy, root: "db"})),
		g.sometimes(30, alone(step{verb: unfreeze, root: "db"}, step{verb: apply})),
	)
}

func removal(g *generator, _ tree) []thread {
	g.roots = []string{"app", "net"}
	return slices.Concat(
		g.sometimes(50, alone(step{verb: freeze, root: "app"})),
		g.sometimes(30, g.change(tree{withCache: 1})),
		g.sometimes(25, g.change(g.edit([]string{"range", "zone"}))),
		[]thread{g.careless(tree{"unlinked": 1}), g.change(tree{withoutNet: 1})},
	)
}

func handover(g *generator, first tree) []thread {
	first[approvers], g.roots = 1, []string{"job"}
	return slices.Concat(
		g.sometimes(40, g.change(g.edit([]string{"size"}))),
		[]thread{g.careless(tree{approvers: pick(g, 0, 2, 3)}), g.change(g.edit([]string{"label"}))},
		g.sometimes(30, g.careless(tree{approvers: 1})),
	)
}

func drift(g *generator, _ tree) []thread {
	g.roots = []string{"job"}
	correct := func() thread {
		return thread{{{verb: correctDrift}, {who: g.approver(""), verb: approveDrift}}, {{verb: correctDrift}}}
	}
	return slices.Concat(
		[]thread{alone(step{who: pick(g, authors...), verb: pushMain, edit: tree{"readme": 3}}, step{verb: apply})},
		[]thread{alone(step{verb: tamper, root: "job", edit: tree{"label": 2}})},
		g.sometimes(50, alone(step{verb: tamper, root: "db", edit: tree{"keep": 1}}, step{verb: freeze, root: "db"})),
		g.sometimes(50, g.change(g.edit([]string{"label", "size"}))),
		[]thread{correct()},
		g.sometimes(30, alone(step{verb: tamper, root: "job", edit: tree{"label": 2}}), correct()),
	)
}

// urgentRun deploys a merge before it is green, and usually reverts it.
func urgentRun(g *generator, _ tree) []thread {
	g.roots = []string{"job"}
	urgent := g.pullRequest(tree{"label": 1})
	urgent = thread{urgent[0], {{who: pick(g, authors...), verb: merge, pull: urgent[0][0].pull}, {verb: deploy, root: "job"}}}
	return []thread{urgent, g.pullRequest(tree{"label": pick(g, 0, 0, 2)})}
}

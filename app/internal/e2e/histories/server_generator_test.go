//go:build e2e || soak

package histories

import (
	"fmt"
	"math/rand/v2"
	"slices"
)

const firstDriftSeed = 20_000

// A serverGenerator writes the moves of each pull request by themselves, and then mixes them.
//
// It leaves out what the judge has no rules for: a root that is removed or that a rule leaves out, a pull request with
// several authors, an address without an account, and tenants, owners or a policy beside an event.
type serverGenerator struct {
	*rand.Rand
	serverHistory

	pulls     int
	resources []string // that exist
	edited    []string
}

func generateServerHistory(seed uint64) serverHistory {
	g := &serverGenerator{Rand: rand.New(rand.NewPCG(seed, 0)), resources: slices.Clone(serverResources[:3])}
	g.serverHistory = g.ofKind(seed)
	if seed%5 == 4 {
		g.traits = append(g.traits, separately)
	}
	if g.has(withReader) && seed >= 10_000 && seed%2 == 0 { // lower seeds stay as they were
		g.traits = append(g.traits, withKnownOutput)
	}
	if g.has(withReader) && seed >= 10_000 && seed%4 == 1 {
		g.traits = append(g.traits, withPreview)
	}
	if g.has(withDrift) && seed%3 == 0 {
		g.traits = append(g.traits, withSecret)
	}
	if seed%2 == 1 && seed >= 10_000 {
		g.overtakeComments()
	}
	if seed%4 == 2 && seed >= 10_000 && !g.has(withOwners) {
		g.addPretences()
	}
	if seed%4 == 0 && seed >= 10_000 {
		g.disableApprover()
	}
	if seed%7 == 2 {
		const name = "notes"
		g.moves = g.mix(g.moves, []move{{who: authors[0], act: switchesNotes, pull: name}, {who: outsider, act: approves, pull: name}, {who: authors[0], act: squashes, pull: name}})
	}
	return g.serverHistory
}

// overtakeComments drops the webhook of each command that is the last step of a pull request before its merge.
func (g *serverGenerator) overtakeComments() {
	last := map[string]*move{}
	for i, m := range g.moves {
		if before := last[m.pull]; m.isMerge() && before != nil && slices.Contains([]act{postsLine, waives, revokes}, before.act) {
			before.twists = []twist{overtaken}
		}
		last[m.pull] = &g.moves[i]
	}
}

// addPretences has an author try two ways around the review of a merge: an approval forged on the ledger, and a new
// login.
func (g *serverGenerator) addPretences() {
	merge := slices.IndexFunc(g.moves, move.isMerge)
	if merge < 0 {
		return
	}
	pull := g.moves[merge].pull
	author := g.moves[slices.IndexFunc(g.moves, func(m move) bool { return m.pull == pull })].who
	after := []move{{who: author, act: typesLine, pull: pull}, {who: author, act: isRenamed}, {who: author, act: postsLine, pull: pull}}
	g.moves = slices.Insert(g.moves, merge+1, after...)
}

// disableApprover disables the account of a reviewer right after the review, if that person opens no pull request.
// It spares those whom later steps need: the guardians, and the author of what a note asks for.
func (g *serverGenerator) disableApprover() {
	const who = "bob"
	review := slices.IndexFunc(g.moves, func(m move) bool { return m.who == who && m.act == approves })
	writes := slices.ContainsFunc(g.moves, func(m move) bool { return m.who == who && m.isMerge() })
	if review < 0 || writes {
		return
	}
	later := slices.DeleteFunc(slices.Clone(g.moves[review+1:]), func(m move) bool { return m.who == who })
	g.moves = slices.Concat(g.moves[:review+1], []move{{who: who, act: isDisabled}}, later)
}

func (g *serverGenerator) ofKind(seed uint64) serverHistory {
	if seed >= firstDriftSeed && seed < firstDriftSeed+10_000 {
		return g.drifting()
	}
	if seed%3 == 0 {
		return g.guarded()
	}
	if seed%3 == 1 {
		return g.troubled()
	}
	event := oneOf(g, []act{addsEnv, renamesEnv, movesEnv, switchesOn, rewritesBranch, resetsBranch, renamesBranch, edits, edits, edits})
	if g.chance(3) {
		g.traits = append(g.traits, withCI)
	}
	if g.chance(5) {
		g.traits = append(g.traits, withDev)
		g.resources = append(g.resources, "dev-app/web")
	}
	if event == switchesOn {
		g.traits = append(g.traits, manually)
	}
	if event == edits || event == rewritesBranch || event == resetsBranch || !g.chance(3) {
		g.moves = g.proposal(edits)
	}
	g.moves = append(g.moves, g.event(event)...)
	// The last pull request merges after the event, and may have been open before it.
	last := g.proposal(edits)
	early := g.IntN(slices.IndexFunc(last, move.isMerge) + 1)
	if event == addsEnv && g.chance(2) {
		last[0].resources = []string{"test-app/web"}
		early = 0
	}
	g.moves = append(g.mix(g.moves, last[:early]), last[early:]...)
	if g.chance(map[bool]int{true: 2, false: 5}[event == edits]) {
		g.moves = g.mix(g.moves, g.proposal(edits))
	}
	for _, a := range []act{oneOf(g, []act{restarts, kills}), sweeps, follows, passesChecks} {
		if g.chance(4) {
			g.moves = g.mix(g.moves, []move{{who: admin, act: a}})
		}
	}
	return g.serverHistory
}

// guarded returns a history of three or four pull requests that overlap in roots with shared code, owners or a policy.
func (g *serverGenerator) guarded() serverHistory {
	firsts := []act{edits, edits, edits}
	if g.chance(3) {
		g.traits = []trait{withPolicy}
	} else {
		g.traits = []trait{withTenants}
		g.resources = []string{firstTenant + "/size", sharedImage, sharedScript}
		if g.chance(2) {
			firsts = slices.Insert(firsts, g.IntN(len(firsts)+1), addsTenant)
		}
	}
	for _, t := range []trait{withOwners, withCI} {
		if g.chance(2) {
			g.traits = append(g.traits, t)
		}
	}
	for _, first := range firsts {
		done := g.IntN(len(g.moves) + 1)
		g.moves = slices.Concat(g.moves[:done], g.mix(g.moves[done:], g.proposal(first)))
	}
	return g.serverHistory
}

// troubled returns a history of three or four pull requests among failures, freezes, cancels, reverts and hotfixes.
func (g *serverGenerator) troubled() serverHistory {
	for _, t := range []trait{withDev, withReader} {
		if g.chance(2) {
			g.traits = append(g.traits, t)
		}
	}
	for _, t := range []trait{withCI, withQuorum} {
		if g.chance(4) {
			g.traits = append(g.traits, t)
		}
	}
	if g.has(withDev) {
		g.resources = append(g.resources, "dev-app/web")
	}
	if g.has(withReader) {
		g.resources = append(g.resources, readerRoot+"/zone")
	}
	for n := range 3 + g.IntN(2) {
		first := oneOf(g, []act{edits, edits, edits, breaks})
		if n > 0 && g.chance(5) {
			first = reverts
		}
		done := len(g.moves) - g.IntN(min(len(g.moves), 4)+1)
		g.moves = slices.Concat(g.moves[:done], g.mix(g.moves[done:], g.withTroubles(g.proposal(first))))
	}
	return g.serverHistory
}

// drifting returns a history of two or three pull requests that overlap with each other and with changes by hand.
func (g *serverGenerator) drifting() serverHistory {
	g.traits = []trait{withDrift}
	if g.chance(4) {
		g.traits = append(g.traits, withCI)
	}
	if g.chance(4) {
		g.traits = append(g.traits, withDev)
		g.resources = append(g.resources, "dev-app/web")
	}
	for range 2 + g.IntN(4)/3 {
		done := g.IntN(len(g.moves) + 1)
		g.moves = slices.Concat(g.moves[:done], g.mix(g.moves[done:], g.withDrift(g.proposal(edits))))
	}
	if g.chance(3) {
		g.moves = g.mix(g.moves, []move{{who: admin, act: oneOf(g, []act{restarts, kills, sweeps})}})
	}
	return g.serverHistory
}

// withDrift changes a root of a pull request by hand, mostly while that is open, and gives it causes to be planned again.
func (g *serverGenerator) withDrift(moves []move) []move {
	first := moves[0]
	merge := slices.IndexFunc(moves, move.isMerge)
	root := input(oneOf(g, first.resources)).root()
	inRoot := slices.DeleteFunc(slices.Clone(g.resources), func(name string) bool { return input(name).root() != root })
	byHand := move{who: admin, act: oneOf(g, []act{setsByHand, setsByHand, bumpsSerial}), resources: []string{oneOf(g, inRoot)}}
	added := []move{byHand}
	if byHand.act == setsByHand && g.chance(2) {
		byHand.act = oneOf(g, []act{undoesByHand, undoesByHand, setsByHand})
		added = append(added, byHand)
	}
	if !g.chance(3) {
		added = g.mix(added, []move{g.twisted(move{who: first.who, act: touchesReadme, pull: first.pull})})
	}
	if g.chance(3) {
		added = g.mix(added, []move{{who: first.who, act: asksForPlan, pull: first.pull}})
	}
	if g.chance(3) { // a plan that undoes drift needs its approve command as well as a review
		at := 1 + g.IntN(len(added))
		added = slices.Insert(added, at, move{who: outsider, act: approves, pull: first.pull}, move{who: outsider, act: postsLine, pull: first.pull})
	}
	early := len(added)
	if g.chance(4) {
		early--
	}
	return slices.Concat(moves[:1], g.mix(moves[1:merge], added[:early]), moves[merge:merge+1], g.mix(moves[merge+1:], added[early:]))
}

// withTroubles adds what people do about a pull request while it waits.
func (g *serverGenerator) withTroubles(moves []move) []move {
	name := moves[0].pull
	if g.chance(4) {
		freeze := move{who: admin, act: freezes, pull: name, resources: []string{oneOf(g, g.resources)}}
		moves = slices.Insert(moves, 1, freeze)
		if g.chance(3) {
			freeze.act = unfreezes
			moves = append(moves, freeze)
		}
	}
	for _, m := range []move{{who: admin, act: cancels, pull: name}, {who: outsider, act: postsHotfix, pull: name}, {who: admin, act: endsOutage}, {who: admin, act: sweeps}} {
		if g.chance(6) {
			moves = append(moves, m)
		}
	}
	return moves
}

func oneOf[T act | twist | string](g *serverGenerator, options []T) T {
	return options[g.IntN(len(options))]
}

func (g *serverGenerator) chance(oneIn int) bool { return g.IntN(oneIn) == 0 }

// mix interleaves two lists, and keeps the order of each.
func (g *serverGenerator) mix(a, b []move) (mixed []move) {
	for len(a)+len(b) > 0 {
		from := &a
		if g.IntN(len(a)+len(b)) >= len(a) {
			from = &b
		}
		mixed = append(mixed, (*from)[0])
		*from = (*from)[1:]
	}
	return mixed
}

// event returns the moves of something that happens to a repository once in a while.
func (g *serverGenerator) event(a act) []move {
	switch a {
	case rewritesBranch, resetsBranch:
		return []move{g.twisted(move{who: admin, act: a})}
	case renamesBranch:
		moves := []move{g.twisted(move{who: admin, act: a})}
		if g.chance(2) { // otherwise a note has to ask for the fix
			moves = append(moves, g.proposal(fixesBranch)...)
		}
		return moves
	case edits:
		return nil
	}
	return g.proposal(a)
}

// proposal returns the life of one pull request.
func (g *serverGenerator) proposal(first act) (moves []move) {
	g.pulls++
	name := fmt.Sprint("p", g.pulls)
	author := oneOf(g, authors)
	others := slices.DeleteFunc(slices.Clone(authors), func(who string) bool { return who == author })
	var resources []string
	if first == reverts {
		resources = []string{oneOf(g, g.edited)}
	}
	for (first == edits || first == breaks) && (resources == nil || g.chance(8)) {
		resources = slices.Compact(append(resources, g.someResource()))
	}
	if first != reverts && len(resources) > 0 && slices.Contains(g.resources, "dev-app/web") && !slices.Contains(resources, "dev-app/web") && g.chance(3) {
		resources = append(resources, "dev-app/web")
	}
	add := func(who string, acts ...act) {
		for _, a := range acts {
			m := move{who: who, act: a, pull: name}
			if slices.Contains(resourceActs, a) {
				m.resources = resources
			}
			moves = append(moves, g.twisted(m))
		}
	}
	sometimes := func(oneIn int, who string, acts ...act) {
		if g.chance(oneIn) {
			add(who, acts...)
		}
	}
	merge := oneOf(g, mergeActs)
	add(author, first)
	sometimes(12, author, retargetsPull, retargetsPull)
	sometimes(12, reader, approves)
	if merge == fastForwards || g.chance(10) {
		add(author, updates)
	}
	if !g.chance(5) {
		add(oneOf(g, others), approves)
	}
	sometimes(map[bool]int{true: 1, false: 6}[g.has(withQuorum)], outsider, approves)
	if g.has(withPolicy) {
		sometimes(2, oneOf(g, append(others, guardians...)), waives)
	}
	if first == edits {
		sometimes(10, author, edits)
	}
	sometimes(12, author, closes, reopens)
	sometimes(15, author, retargetsPull, retargetsPull)
	sometimes(5, oneOf(g, others), oneOf(g, []act{revokes, revokes, revokes, dismisses}))
	sometimes(8, oneOf(g, others), oneOf(g, []act{approves, postsLine}))
	if merge == fastForwards { // the branch may have moved again
		add(author, updates)
	}
	add(author, merge)
	sometimes(4, oneOf(g, append(others, author, reader)), postsLine)
	if g.has(withPolicy) {
		sometimes(4, oneOf(g, guardians), waives)
	}
	sometimes(10, oneOf(g, others), revokes)
	return moves
}

// someResource prefers one that nobody has edited, since a pull request with a conflict cannot merge.
func (g *serverGenerator) someResource() string {
	fresh := slices.DeleteFunc(slices.Clone(g.resources), func(name string) bool { return slices.Contains(g.edited, name) })
	if len(fresh) == 0 || g.chance(4) {
		fresh = g.resources
	}
	name := oneOf(g, fresh)
	g.edited = append(g.edited, name)
	return name
}

func (g *serverGenerator) twisted(m move) move {
	switch {
	case slices.Contains([]act{approves, postsLine, revokes, dismisses}, m.act) && g.chance(map[bool]int{true: 2, false: 6}[m.act == revokes]):
		m.twists = []twist{late}
	case g.chance(6):
		m.twists = []twist{oneOf(g, []twist{lost, lost, repeated, delayed, delayed, offline})}
	}
	if g.has(withCI) && (m.isMerge() || m.act == rewritesBranch) && g.chance(3) {
		m.twists = append(m.twists, oneOf(g, []twist{checksFail, checksHang}))
	}
	if g.chance(5) {
		m.twists = append(m.twists, hurried)
	}
	return m
}

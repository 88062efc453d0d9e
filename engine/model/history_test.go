package model

import (
	"cmp"
	"maps"
	"slices"

	"github.com/chant-bot/chant/engine/cover"
	"github.com/chant-bot/chant/engine/gate"
)

// onto merges a pull request into a tree. A zero field is one that it does not change.
func (p *pull) onto(base tree) tree {
	merged := maps.Clone(base)
	for name, s := range p.change {
		merged[name] = source{shown: cmp.Or(s.shown, base[name].shown), hidden: cmp.Or(s.hidden, base[name].hidden)}
	}
	return merged
}

// carryOver finds which sources of the newest commit count as approved, as its record would.
func (w *world) carryOver(p *pull, m *merged) {
	tip := len(w.line) - 1
	members := slices.DeleteFunc(slices.Clone(w.members), func(name string) bool { return m.side.Sources[name] == "" })
	fresh := w.plan(w.line[tip].tree, members, p.op, gateOf, prod)
	history, relies := map[string]cover.History{}, map[string][]string{}
	for _, name := range cover.OtherSources(m.side, fresh.side) {
		h := cover.History{OwnChangesApproved: true}
		for i := p.bases[cover.SourcesHash(m.side.Sources)] + 1; i < tip; i++ {
			switch other := w.merges[w.line[i].sha]; {
			case w.line[i].tree[name] == w.line[i-1].tree[name]:
			case other.sources[name] != "" && w.valid(other) && cover.Shows(other.side.Doc, name):
				h.Others, relies[name] = append(h.Others, cover.Other{Approved: other.side.Doc}), append(relies[name], w.line[i].sha)
			case w.planted != "unapproved commits are overlooked":
				h.Others = append(h.Others, cover.Other{})
			}
		}
		history[name] = h
	}
	m.sources = cover.ByPull(m.side, fresh.side, fresh.nothing(), history).Sources
	for name := range m.sources {
		m.reliesOn = append(m.reliesOn, relies[name]...)
	}
}

func (w *world) valid(m merged) bool {
	return gate.Evaluate(w.lines[m.op], gate.Query{Op: m.op, Gate: gateOf, Env: prod, Digest: *m.approved, Now: w.now}).Satisfied
}

func (w *world) lostReliance(m merged) bool {
	return w.planted != "other approvals are not read again" && slices.ContainsFunc(m.reliesOn, func(sha string) bool { return !w.valid(w.merges[sha]) })
}

// approvedSince returns what an approver saw of a member, with the parts of now that a pull
// request wrote which was merged after that plan and has an approval of its own.
func (w *world) approvedSince(seen *note, name string, now source) source {
	s := seen.effects[name].source
	for _, c := range w.line[seen.commits:] {
		m := w.merges[c.sha]
		if !slices.ContainsFunc(w.acts, func(a *act) bool { return a.note.op == m.op && a.note.env == prod && !a.revoked }) {
			continue
		}
		if m.change[name].shown == now.shown {
			s.shown = now.shown
		}
		if m.change[name].hidden == now.hidden {
			s.hidden = now.hidden
		}
	}
	return s
}

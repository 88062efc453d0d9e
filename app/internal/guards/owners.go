package guards

import (
	"cmp"
	"context"
	"maps"
	"slices"

	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/engine/applygates"
	"github.com/chant-bot/chant/engine/cover"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/lists"
	"github.com/chant-bot/chant/engine/project"
)

// WithNeeds fills in f.Owners with the owner approvals and waivers that plans need. It does nothing if there is no owner
// rule, policy or objection. known are plans that the ledger may lack. The plan to decide on is f.Plan, or else known[0].
func WithNeeds(snap *ledger.Snapshot, prefix string, q gate.Query, f gate.Facts, rules []project.Rule, known ...gate.Plan) gate.Facts {
	if f.Plan != nil {
		known = slices.Insert(known, 0, *f.Plan)
	}
	o := &f.Owners
	if len(known) > 0 {
		o.Needs = known[0].Needs(rules)
	}
	if len(rules)+len(o.Needs) == 0 && !o.Offline && !HaveObjections(snap, prefix, f.Lines) {
		return f
	}
	if len(known) > 0 {
		o.Asked.Sources = known[0].Hash()
	}
	cache := map[[2]string][]gate.Need{}
	if len(known) == 0 && o.Asked.Sources != "" { // the caller has read o.Needs from a note
		cache[[2]string{q.Digest.Hex(), o.Asked.Sources}] = o.Needs
	}
	o.NeedsOf = func(r gate.Record) []gate.Need {
		asked := r.HeadOnly() && r.Head == o.Asked.Head && r.Base == o.Asked.Base
		r.Sources = cmp.Or(r.Sources, f.Sources)
		if asked {
			r.Sources = o.Asked.Sources
		}
		key := [2]string{r.PlanDigest.Hex(), r.Sources}
		if _, found := cache[key]; !found {
			cache[key] = needsOf(snap, prefix, r, rules, known)
		}
		return cache[key]
	}
	return f
}

// HaveObjections reports whether any of the gate records is a waiver, or is about a plan with an objection, such as a
// policy's denial. Such a plan needs a waiver even if no policy is declared any more.
func HaveObjections(snap *ledger.Snapshot, prefix string, lines []gate.Record) bool {
	var hashes []string
	for _, l := range lines {
		if l.Waives != "" {
			return true
		}
		hashes = lists.Union(hashes, []string{l.Sources})
	}
	return slices.ContainsFunc(hashes, func(hash string) bool {
		shown, _ := readEvidence(snap, prefix, hash) // an unreadable plan covers nothing
		return slices.ContainsFunc(slices.Collect(maps.Keys(shown.Evidence)), func(member string) bool { return len(shown.Side(nil).Objections(member)) > 0 })
	})
}

func needsOf(snap *ledger.Snapshot, prefix string, r gate.Record, rules []project.Rule, known []gate.Plan) []gate.Need {
	side, _ := SideUnder(project.ApprovalRule{}, snap, prefix, r) // an unreadable plan covers nothing
	for _, p := range known {
		switch {
		case p.Doc == nil || !BindsDocument(p.Doc, r.PlanDigest):
		case p.Has(r.Sources):
			return p.Needs(rules)
		case side.Sources == nil: // the approved code may differ from p's, so omit p's hashes
			side = cover.Side{Doc: p.Doc, Evidence: p.Evidence}
		}
	}
	return gate.Plan{Side: side}.Needs(rules)
}

// readOwners adds the gate's needs to f, and reads the teams of everyone who may meet one.
func readOwners(ctx context.Context, snap *ledger.Snapshot, prefix string, q gate.Query, who *repository.Approvers, f gate.Facts, known []gate.Plan) (gate.Facts, error) {
	rules, asked, err := repository.OwnerRules(ctx, who, snap, project.ProjectOfPrefix(prefix))
	if err != nil || !asked {
		return f, err
	}
	if f = WithNeeds(snap, prefix, q, f, rules, known...); f.Owners.NeedsOf == nil {
		return f, nil
	}
	for _, op := range q.Related.Ops {
		lines, err := GateLines(snap, prefix, op)
		if err != nil {
			return f, err
		}
		f.Owners.Related = append(f.Owners.Related, lines...)
	}
	candidates := gate.Candidates(q, f)
	needs := f.Owners.Needs
	for _, r := range candidates {
		needs = slices.Concat(needs, f.Owners.NeedsOf(r))
	}
	for _, r := range candidates {
		if err := repository.ReadOwners(ctx, who, r, needs); err != nil {
			return f, err
		}
	}
	return f, nil
}

// Objections returns the objections that can be waived in the plan whose sources have the given hash, or nil if that plan
// is not known.
func Objections(snap *ledger.Snapshot, prefix, hash string, shown Shown) []gate.Need {
	if shown.Hash() != hash {
		shown, _ = readEvidence(snap, prefix, hash)
	}
	if shown.Sources == nil {
		return nil
	}
	return append([]gate.Need{}, gate.Plan{Side: shown.Side(nil)}.Needs(nil)...)
}

// Owners returns the question at a root's owners gate. In a run without a pull request, that is the only gate that asks
// for owners.
func (m ManualGates) Owners(component, commit string, plan cover.Side) Question {
	member := plan.Doc.Members[0].Member
	q := m.Question(component, applygates.OwnersName(member), plan.Doc.Digest, "owners and policies of "+member)
	q.Plan = &gate.Plan{Side: plan, Nothing: map[string]bool{}}
	q.review = m.review(member)
	q.Approvers = m.Client.Approvers(m.Policy.Env, q.review)
	repository.SetPlanned(q.Approvers, func() (string, error) { return commit, nil })
	return q
}

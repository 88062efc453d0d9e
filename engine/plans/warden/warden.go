// Package warden converts the plan of a warden, a tool that manages an organisation on a forge, to a change-set part.
// It reads the output of `github-warden reconcile --plan-json`.
package warden

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/plans/internal/planjson"
)

const planner = "warden"

// Options are what a plan does not say about itself.
type Options struct {
	Lexicon string // default: github
}

// orgPlan is what the warden plans to change in one organization.
type orgPlan struct {
	org     string
	changes []change
}

type change struct {
	entry changeset.Entry
	raw   planjson.Object
}

// Part converts a plan, {org, entries} or a list of those, to the change-set part of a member.
// Addresses do not contain the organization, so a plan that changes one address twice is refused.
func Part(member string, plan digest.Value, opts Options) (changeset.Part, error) {
	part, err := convert(member, plan, cmp.Or(opts.Lexicon, "github"))
	if err != nil {
		return changeset.Part{}, fmt.Errorf("reading the warden plan of %s: %w", member, err)
	}
	return part, nil
}

func convert(member string, plan digest.Value, lexicon string) (changeset.Part, error) {
	orgs, err := read(plan)
	if err != nil {
		return changeset.Part{}, err
	}
	part := changeset.Part{
		Member:  changeset.Member{Member: member, Lexicon: lexicon, Planner: planner, Status: changeset.Planned, Holes: []changeset.Hole{}},
		Entries: []changeset.Entry{},
	}
	if len(orgs) > 0 && orgs[0].org == orgs[len(orgs)-1].org {
		part.Member.Scope = orgs[0].org
	}
	var hashed []digest.Value
	seen := map[string]string{}
	for _, o := range orgs {
		var entries []digest.Value
		for _, c := range o.changes {
			e, at := c.entry, c.raw.Path("")+" in "+o.org
			if first, twice := seen[e.Address]; twice {
				return changeset.Part{}, fmt.Errorf("%s and %s both change %s; split the plan, and give each its own member", first, at, e.Address)
			}
			seen[e.Address] = at
			e.Member, e.Lexicon, e.Scope = member, lexicon, o.org
			part.Entries, entries = append(part.Entries, e), append(entries, c.raw.Value)
		}
		hashed = append(hashed, digest.ObjectOf(map[string]digest.Value{"org": digest.StringOf(o.org), "entries": digest.ArrayOf(entries...)}))
	}
	planDigest, err := digest.Of("reconcile-plan", digest.ArrayOf(hashed...))
	part.Member.PlanDigest, part.Inexact = &planDigest, planjson.InexactIn(part.Entries)
	return part, err
}

// read returns the plan in the order that its digest uses.
func read(plan digest.Value) ([]orgPlan, error) {
	sets := []planjson.Object{planjson.Read(plan, "")}
	if plan.Kind() == digest.Array {
		sets = make([]planjson.Object, plan.Len())
		for i := range sets {
			sets[i] = planjson.Read(plan.At(i), fmt.Sprintf("[%d]", i))
		}
	}
	orgs := make([]orgPlan, len(sets))
	for i, set := range sets {
		for _, key := range []string{"org", "entries"} {
			set.Expect(key, "a warden's reconcile plan")
		}
		o := orgPlan{org: set.Required("org")}
		for _, item := range set.Objects("entries") {
			o.changes = append(o.changes, change{entryOf(item), item})
		}
		if err := set.Err(); err != nil {
			return nil, err
		}
		slices.SortStableFunc(o.changes, func(a, b change) int {
			return cmp.Or(digest.Compare(a.entry.Type, b.entry.Type), digest.Compare(a.entry.Name, b.entry.Name))
		})
		orgs[i] = o
	}
	slices.SortStableFunc(orgs, func(a, b orgPlan) int { return digest.Compare(a.org, b.org) })
	return orgs, nil
}

func entryOf(item planjson.Object) changeset.Entry {
	e := changeset.Entry{
		Planner: planner, Action: changeset.Action(item.OneOf("kind", "create", "update", "delete")),
		Type: item.Required("resourceType"), Name: item.Required("key"), Attributes: []changeset.Attribute{},
	}
	e.Address = e.Type + "." + e.Name
	switch e.Action {
	case changeset.Delete:
		e.Disruption = "destroy"
	case changeset.Update:
		e.Disruption = "unknown"
		for _, f := range item.Objects("fields") {
			e.Attributes = append(e.Attributes, changeset.Attribute{Path: f.Required("field"), Before: f.Get("before"), After: f.Get("after")})
		}
	case changeset.Create:
		after := item.Get("after")
		for i, key := range after.Keys() {
			e.Attributes = append(e.Attributes, changeset.Attribute{Path: key, After: after.At(i)})
		}
	}
	return e
}

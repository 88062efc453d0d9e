package lifecycle

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/plans/internal/planjson"
)

const planner = "chant"

// Options are what a plan does not say about itself.
type Options struct {
	// Lexicon is used for entries that name none, and for a member whose entries name several. Default: chant.
	Lexicon string
}

// Part converts the output of `chant lifecycle plan --json` to one member of a change set. A resource that the plan could
// not observe is listed in the member's holes. Entries with the action "adopt" or "runtime" change nothing, and are left out.
func Part(member string, plan digest.Value, opts Options) (changeset.Part, error) {
	root := planjson.Read(plan, "")
	for _, key := range []string{"entries", "env"} {
		root.Expect(key, "the output of `chant lifecycle plan ENV --json`")
	}
	fallback := cmp.Or(opts.Lexicon, planner)
	part := changeset.Part{
		Member: changeset.Member{
			Member: member, Lexicon: fallback, Planner: planner, Scope: root.Optional("env"), Status: changeset.Planned, Holes: []changeset.Hole{},
		},
		Entries: []changeset.Entry{},
	}
	seen, lexicons := map[string]string{}, map[string]bool{}
	for _, item := range root.Objects("entries") {
		name := item.Required("name")
		switch action := item.OneOf("action", "create", "update", "delete", "noop", "effect", "unobserved", "adopt", "runtime"); action {
		case "adopt", "runtime":
		case "unobserved":
			part.Member.Holes = append(part.Member.Holes, changeset.Hole{
				Address: name, Type: item.Optional("type"), Reason: cmp.Or(item.Optional("unobservedReason"), "unobserved"),
			})
		default:
			if first, twice := seen[name]; twice {
				item.Failf("name", "is %.100q, as in %s; a member has one entry for each name", name, first)
			}
			e := changeOf(item, action)
			e.Member, e.Address, e.Scope, e.Lexicon = member, name, part.Member.Scope, cmp.Or(e.Lexicon, fallback)
			seen[name], lexicons[e.Lexicon] = item.Path(""), true
			part.Entries = append(part.Entries, e)
		}
	}
	planDigest, err := digest.Of("lifecycle-plan", plan)
	if err = cmp.Or(root.Err(), err); err != nil {
		return changeset.Part{}, fmt.Errorf("reading the lifecycle plan of %s: %w", member, err)
	}
	if len(lexicons) == 1 {
		part.Member.Lexicon = part.Entries[0].Lexicon
	}
	part.Member.PlanDigest, part.Inexact = &planDigest, planjson.InexactIn(part.Entries)
	return part, nil
}

func changeOf(item planjson.Object, action string) changeset.Entry {
	e := changeset.Entry{
		Lexicon: item.Optional("lexicon"), Planner: planner, Type: "unknown", ID: item.Optional("physicalId"), Attributes: attributes(item),
	}
	if !item.Get("type").IsNull() {
		e.Type = item.Optional("type")
	}
	switch action {
	case "create":
		e.Action = changeset.Create
	case "noop":
		e.Action = changeset.NoOp
	case "delete":
		e.Action, e.Disruption = changeset.Delete, "destroy"
	case "effect": // a side effect, which stores a receipt
		e.Action = changeset.Update
		if item.Optional("effectReason") == "receipt-absent" {
			e.Action = changeset.Create
		}
	case "update":
		e.Action, e.Disruption = changeset.Update, "unknown"
		if !item.Get("disruption").IsNull() { // an unknown word could hide a replacement
			e.Disruption = item.OneOf("disruption", "in-place", "rolling", "replace", "destroy", "unknown")
		}
		if e.Disruption == "replace" || e.Disruption == "destroy" {
			e.Action = changeset.Replace
		}
	}
	return e
}

func attributes(item planjson.Object) []changeset.Attribute {
	list, forcing := []changeset.Attribute{}, item.List("disruptionBecause")
	for _, delta := range item.Objects("deltas") {
		a := changeset.Attribute{
			Path: delta.Required("path"), Sensitive: delta.Flag("sensitive"), Unknown: delta.Flag("unknown"),
			ForcesReplacement: slices.ContainsFunc(forcing, delta.Get("path").Equal),
		}
		if !a.Sensitive {
			a.Before = delta.Get("oldValue")
		}
		if !a.Sensitive && !a.Unknown {
			a.After = delta.Get("newValue")
		}
		list = append(list, a)
	}
	return list
}

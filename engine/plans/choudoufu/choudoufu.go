// Package choudoufu converts the output of `choudoufu live-plan-set -json` to change-set parts. choudoufu is a tool
// that can run in place of Terraform. Package terraform reads its plan of a single root.
package choudoufu

import (
	"cmp"
	"fmt"

	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/plans/internal/planjson"
	"github.com/chant-bot/chant/engine/plans/terraform"
)

const planner = "choudoufu"

// Parts returns one part for each root, in order, with the root as its member. A root that did
// not plan is a failed member without entries or a plan digest.
func Parts(document digest.Value) ([]changeset.Part, error) {
	set := planjson.Read(document, "")
	set.Expect("roots", "the output of `choudoufu live-plan-set -json`")
	if set.Get("exit_code").Equal(digest.IntOf(1)) {
		set.Failf("exit_code", "is 1: the command failed, so roots may be missing; run it again")
	}
	parts, seen := []changeset.Part{}, map[string]string{}
	for _, root := range set.Objects("roots") {
		name := root.Required("root")
		if first, twice := seen[name]; twice {
			root.Failf("root", "is %.100q, as in %s; a change set names each member once", name, first)
		}
		seen[name] = root.Path("")
		parts = append(parts, partOf(name, root))
	}
	if err := set.Err(); err != nil {
		return nil, fmt.Errorf("reading the choudoufu set plan: %w", err)
	}
	return parts, nil
}

func partOf(name string, root planjson.Object) changeset.Part {
	opts := terraform.Options{Planner: planner, Scope: root.Optional("estate"), NativeDigest: root.Optional("digest")}
	status, plan := root.Optional("status"), root.Get("plan")
	if status == "planned" && plan.Kind() == digest.Object {
		part, err := terraform.Part(name, plan, opts)
		if err = cmp.Or(terraform.Check(plan), err); err != nil {
			root.Failf("plan", "is invalid: %v", err)
		}
		return part
	}
	why := cmp.Or(status, "no status")
	if stage := root.Optional("stage"); stage != "" {
		why += ", at " + stage
	}
	return changeset.Part{
		Member: changeset.Member{
			Member: name, Lexicon: "terraform", Planner: planner, Scope: opts.Scope, Status: changeset.Failed,
			Error: cmp.Or(root.Optional("error"), "the root did not plan ("+why+")"), NativeDigest: opts.NativeDigest, Holes: []changeset.Hole{},
		},
		Entries: []changeset.Entry{},
	}
}

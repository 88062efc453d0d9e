package gating

import (
	"fmt"

	"github.com/chant-bot/chant/comments/changes"
	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/cover"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/gate"
)

// explainMismatch returns Outcome.Difference.
func explainMismatch(snap *ledger.Snapshot, prefix string, approval gate.Record, now *changeset.Document) string {
	if approval.PlanDigest.IsZero() || now == nil {
		return ""
	}
	approved := ApprovedDocument(snap, prefix, approval)
	if approved == nil {
		return " Compare the values in the two plans" + cover.VolatileAdvice + "."
	}
	if text := cover.Differing(approved.Entries, now.Entries); text != "" {
		return " The " + text + "."
	}
	if diffs := changes.Since(approved, now); len(diffs) > 0 {
		return fmt.Sprintf(" The plans differ in %d of their changes, first in `%s`.", len(diffs), diffs[0].Name)
	}
	return " The visible resource changes are the same, so an output, a sensitive value or an unchanged resource differs" + cover.VolatileAdvice + "."
}

// ApprovedDocument returns the plan that an approval was given for, or nil if it is not stored.
func ApprovedDocument(snap *ledger.Snapshot, prefix string, approval gate.Record) *changeset.Document {
	if side, _ := ApprovedSide(snap, prefix, approval.PlanDigest, ""); side.Doc != nil {
		return side.Doc
	}
	plans, _ := WaitingPlans(snap, prefix, gate.Query{Op: approval.Op, Gate: approval.Gate, Env: approval.Environment, Digest: approval.PlanDigest})
	if len(plans) == 0 {
		return nil
	}
	doc, _ := plans[0].document(snap, prefix, approval.PlanDigest)
	return doc
}

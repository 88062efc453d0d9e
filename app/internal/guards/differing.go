package guards

import (
	"fmt"
	"slices"
	"strings"

	"github.com/chant-bot/chant/comments/changes"
	"github.com/chant-bot/chant/comments/redact"
	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/cover"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/project"
)

// explainMismatch returns Outcome.Difference. It suggests the volatile setting only after a second approval has failed
// to match, because only then is it likely that a value changes in every plan.
func explainMismatch(snap *ledger.Snapshot, prefix string, v gate.Verdict, now gate.Plan) string {
	if v.Basis.PlanDigest.IsZero() || now.Doc == nil {
		return ""
	}
	approved, _ := SideUnder(project.ApprovalRule{}, snap, prefix, *v.Basis) // on error, the text is less specific
	text := difference(approved, now)
	missedBefore := func(r gate.Rejection) bool {
		return r.Code != gate.CodeRevoked && !digest.Same(r.Digest, v.Basis.PlanDigest)
	}
	if slices.ContainsFunc(v.Rejected, missedBefore) && !strings.HasSuffix(text, cover.VolatileAdvice) {
		text += cover.VolatileAdvice
	}
	return " " + redact.Text(text) + "."
}

func difference(approved cover.Side, now gate.Plan) string {
	if approved.Doc == nil {
		return "Compare the values in the two plans"
	}
	same := map[string]string{} // equal source hashes, so only effects and downloads can differ
	for _, m := range now.Doc.Members {
		same[m.Member] = "same"
	}
	for _, v := range cover.ByApproved(approved.WithSources(same), now.WithSources(same), now.Nothing).Uncovered() {
		if v.Code != cover.CodeIncomplete {
			return "In " + v.Member + ", " + v.Reason
		}
	}
	if diffs := changes.Since(approved.Doc, now.Doc); len(diffs) > 0 {
		return fmt.Sprintf("The plans differ in %d of their changes, first in `%s`", len(diffs), diffs[0].Name)
	}
	return "The visible changes are the same, so a sensitive value or an unchanged resource differs"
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

package guards

import (
	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/engine/cover"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/plans/terraform"
	"github.com/chant-bot/chant/engine/report"
)

// CodeRow returns the report's row for the provisioners, programs and deferred reads in a member's plan, or nil if it
// has none.
func CodeRow(code terraform.RunsCode) *report.RunsCode {
	if len(code.Provisioners) == 0 && len(code.External) == 0 && !code.HasDeferredReads {
		return nil
	}
	row := &report.RunsCode{External: code.External, DeferredReads: code.HasDeferredReads}
	for _, p := range code.Provisioners {
		row.Provisioners = append(row.Provisioners, report.Provisioner{Address: p.Address, Type: p.Type})
	}
	return row
}

// AskedOf converts a plan to the input of note.NewOffer.
func AskedOf(plan cover.Side) note.Asked {
	asked := note.Asked{Document: plan.Doc, RunsCode: map[string]report.RunsCode{}}
	for member, code := range plan.Code {
		if row := CodeRow(code); row != nil {
			asked.RunsCode[member] = *row
		}
	}
	return asked
}

// AskedOnLedger returns the plan that a `chant approve` command refers to. stored is false if the ledger should have it
// and does not, as for a plan that seems to show a secret.
func AskedOnLedger(snap *ledger.Snapshot, prefix, env string, line report.Line) (_ note.Asked, stored bool) {
	if line.Sources == "" { // this gate approves a declaration, not a plan
		return note.Asked{}, true
	}
	shown, _ := readEvidence(snap, prefix, line.Sources) // an unreadable file counts as not stored
	doc := ApprovedDocument(snap, prefix, gate.Record{Op: line.Op, Gate: line.Gate, Environment: env, PlanDigest: line.Digest})
	return AskedOf(shown.Side(doc)), doc != nil && shown.Sources != nil
}

// NotOnLedger is printed instead of the highlights of a plan that AskedOnLedger does not find.
const NotOnLedger = "The ledger does not have this plan, so read it in the note or the report of its run first."

// OfferText returns the end of a message that asks for an approval: what the plan destroys and runs, then the `chant
// approve` command.
func OfferText(snap *ledger.Snapshot, prefix, env string, line report.Line) string {
	plan, stored := AskedOnLedger(snap, prefix, env, line)
	o := note.NewOffer(line, plan)
	summary := o.Summary()
	if !stored {
		summary = NotOnLedger
	}
	if summary != "" {
		summary += " "
	}
	return summary + "Read the plan that waits now, and if it is right, approve it: " + o.Command()
}

package auditing

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/chant-bot/chant/app/internal/stages/redacting"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/project"
)

// Redaction is one removal of values from the ledger.
type Redaction struct {
	Number int      `json:"number"`
	By     string   `json:"by"`
	Reason string   `json:"reason"`
	At     string   `json:"at"`
	Files  []string `json:"files"`
	// Key is the fingerprint of the key that validly signed it. Listed reports that the key's owner was checked too.
	Key    string `json:"key,omitempty"`
	Listed bool   `json:"listed,omitempty"`
}

// redacted has the redacted plan files that are trusted in place of their originals: after any redaction, and after one
// by a listed signer.
type redacted struct {
	all, signed map[string]bool
	// findings maps the ID of each objection whose text was redacted to the ID that it was waived under.
	findings map[string]string
}

// readRedactions lists the redactions. They excuse nothing: applies are still checked against the redacted plans.
func (a *auditor) readRedactions(ctx context.Context) error {
	records, invalid, err := redacting.Read(a.snap)
	for _, file := range invalid {
		a.report.Gaps = append(a.report.Gaps, Gap{Code: codeUnreadable, Message: file + " is not the record of a redaction"})
	}
	a.redacted = redacted{all: map[string]bool{}, signed: map[string]bool{}, findings: map[string]string{}}
	for i := 0; i < len(records) && err == nil; i++ {
		r := records[i]
		shown := Redaction{Number: r.Number, By: r.By, Reason: r.Reason, At: r.At, Files: r.Files, Key: r.Key()}
		if shown.Key == "" && r.Signature != "" {
			a.report.Gaps = append(a.report.Gaps, Gap{Code: string(gate.CodeBadSignature), Message: "the signature of the redaction by " + r.By + " is not valid"})
		}
		shown.Listed = shown.Key != "" && redacting.SignedByListed(ctx, a.client, r, a.current)
		a.report.Redactions = append(a.report.Redactions, shown)
		for now, before := range r.Findings {
			if shown.Listed || !redacting.NeedsSignature(a.current.Identity) {
				a.redacted.findings[now] = cmp.Or(a.redacted.findings[before], before)
			}
		}
		err = a.vouch(ctx, r, shown.Listed)
	}
	a.trustRedactions(a.current.Identity)
	return err
}

// vouch trusts the plans that a redaction lists. It does not if one was edited afterwards, or if its original is still
// in the history, which means that an ordinary push replaced it.
func (a *auditor) vouch(ctx context.Context, r redacting.Record, signed bool) error {
	if len(r.Plans) == 0 {
		return nil
	}
	versions, err := a.client.Clone.Versions(ctx, a.snap.Tip(), slices.Sorted(maps.Keys(r.Plans)))
	if err != nil {
		return err
	}
	for file, ids := range versions {
		data, _, err := a.snap.Read(file)
		sound := r.Vouches(file, data)
		for i := 0; i < len(ids) && sound && err == nil; i++ {
			data, err = a.client.Clone.ReadBlob(ctx, ids[i])
			_, sound = ledger.Unwrap(data)
		}
		if err != nil {
			return err
		}
		if sound {
			a.redacted.all[file], a.redacted.signed[file] = true, signed
		}
	}
	return nil
}

func (a *auditor) trustRedactions(id *project.Identity) { a.snap = a.snap.Vouching(a.trusted(id)) }

// trusted returns the redacted plans that count under an identity block. Where approvals must be signed, so must
// redactions.
func (a *auditor) trusted(id *project.Identity) map[string]bool {
	if redacting.NeedsSignature(id) && redacting.NeedsSignature(a.current.Identity) {
		return a.redacted.signed
	}
	return a.redacted.all
}

// withWaivedIDs wraps needsOf so that a policy finding whose text was redacted keeps the ID under which it was waived.
func (r redacted) withWaivedIDs(needsOf func(gate.Record) []gate.Need) func(gate.Record) []gate.Need {
	if needsOf == nil || len(r.findings) == 0 {
		return needsOf
	}
	return func(approval gate.Record) []gate.Need {
		needs := slices.Clone(needsOf(approval))
		for i, n := range needs {
			if strings.Contains(n.Message, "[redacted ") { // a record cannot rename any other objection
				needs[i].Finding = cmp.Or(r.findings[n.Finding], n.Finding)
			}
		}
		return needs
	}
}

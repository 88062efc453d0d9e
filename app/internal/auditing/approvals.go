package auditing

import (
	"slices"
	"strings"
	"time"

	"github.com/chant-bot/chant/app/internal/gating"
	"github.com/chant-bot/chant/app/internal/signing"
	"github.com/chant-bot/chant/engine/gate"
)

// clockSkew is how far an approver's clock may be ahead of the one that stamped the apply.
const clockSkew = 5 * time.Minute

// gateFile is an op's gate file. It is indexed because all releases share one.
type gateFile struct {
	all         []gate.Record            // approvals
	approvals   map[string][]gate.Record // by digest
	revocations []gate.Record
}

func (e *environment) gateFile(op string) (gateFile, error) {
	file, cached := e.gates[op]
	if cached {
		return file, nil
	}
	lines, err := gating.GateLines(e.snap, e.prefix, op)
	file.approvals = map[string][]gate.Record{}
	for _, r := range lines {
		if r.IsResolution() {
			file.all, file.approvals[r.PlanDigest.Hex()] = append(file.all, r), append(file.approvals[r.PlanDigest.Hex()], r)
		} else if r.RevokedBy != "" {
			file.revocations = append(file.revocations, r)
		}
	}
	e.gates[op] = file
	return file, err
}

// decide decides a gate as of the apply. A later request for approval does not void what the apply
// had already used, so only revocations do.
func (t *tracer) decide(q gate.Query, f gate.Facts, rule *gate.ReviewRule) (gate.Verdict, error) {
	file, err := t.gateFile(q.Op)
	applied, _ := time.Parse(time.RFC3339Nano, t.record.Timestamp) // checked when the record was parsed
	f.Lines = slices.DeleteFunc(slices.Concat(file.approvals[q.Digest.Hex()], file.revocations), func(r gate.Record) bool {
		at, _ := r.Time()
		return at.After(applied.Add(clockSkew)) || !r.IsResolution() && at.After(applied)
	})
	slices.SortStableFunc(f.Lines, func(a, b gate.Record) int { return strings.Compare(a.Timestamp, b.Timestamp) })
	f.SignedWith = func(r gate.Record) string { return signing.Verify(r, t.member) }
	if t.policy.ReviewRules {
		f.Approvers.Review = rule
	}
	// Only the forge knows who is in a team.
	if lists := (gate.Approvers{Env: t.policy.Env}).Lists(); !strings.Contains(strings.Join(slices.Concat(lists...), ""), "/") {
		f.Approvers.Env = t.policy.Env
	}
	return gate.Decide(q, f), err
}

// count lists the approvals that opened a gate. A broken signature is a gap even if none is required.
func (t *tracer) count(q gate.Query, v gate.Verdict) {
	for _, r := range v.Counted {
		a := Approval{Op: r.Op, Gate: r.Gate, Digest: r.PlanDigest, Approver: r.ResolvedBy, Key: signing.Verify(r, t.member), Listed: q.Rule.Signed()}
		if slices.Contains(t.approvals, a) {
			continue
		}
		if t.approvals = append(t.approvals, a); a.Key == "" && r.Signature() != "" {
			t.fail(string(gate.CodeBadSignature), r.Op+" "+r.Gate+": the signature of "+r.ResolvedBy+" is not valid for that approval")
		}
	}
}

package auditing

import (
	"slices"
	"strings"
	"time"

	"github.com/chant-bot/chant/app/internal/guards"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/engine/applygates"
	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/lists"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/record"
)

// clockSkew is how far an approver's clock may be ahead of the one that stamped the apply.
const clockSkew = 5 * time.Minute

// gateFile is an op's gate file. It is indexed because all releases share one.
type gateFile struct {
	all         []gate.Record            // approvals
	approvals   map[string][]gate.Record // by digest
	revocations []gate.Record
	requests    []gate.Record
}

func (e *environment) gateFile(op string) (gateFile, error) {
	file, cached := e.gates[op]
	if cached {
		return file, nil
	}
	lines, err := guards.GateLines(e.snap, e.prefix, op)
	file.approvals = map[string][]gate.Record{}
	for _, r := range lines {
		switch {
		case r.IsResolution():
			file.all, file.approvals[r.PlanDigest.Hex()] = append(file.all, r), append(file.approvals[r.PlanDigest.Hex()], r)
		case r.RevokedBy != "":
			file.revocations = append(file.revocations, r)
		default:
			file.requests = append(file.requests, r)
		}
	}
	e.gates[op] = file
	return file, err
}

// decide decides a gate as it was at the time of the apply. It ignores later pending records, which do not void an
// approval that was already used. Revocations still do.
func (t *tracer) decide(q gate.Query, f gate.Facts, rule *gate.ReviewRule) (gate.Verdict, error) {
	file, err := t.gateFile(q.Op)
	approvals := file.approvals[q.Digest.Hex()]
	if t.asksOwners(q, file) {
		f.Owners.Offline = true
		if f = guards.WithNeeds(t.snap, t.prefix, q, f, t.rulesAt(q)); project.OfChange(q.Op) {
			approvals = file.all // an owner may have approved an earlier plan
		}
		f.Owners.NeedsOf = t.redacted.withWaivedIDs(f.Owners.NeedsOf)
		if _, _, ofPull := project.PullOf(q.Op); err == nil && project.OfChange(q.Op) && !ofPull && t.record.Correction == 0 {
			f.Owners.Related, err = t.relatedLines()
			q.Related.OnPull = t.precedesMerge
		}
	}
	f.Lines = t.untilApply(approvals, file.revocations)
	slices.SortStableFunc(f.Lines, func(a, b gate.Record) int { return strings.Compare(a.Timestamp, b.Timestamp) })
	f.SignedWith = func(r gate.Record) string { return guards.VerifySignature(r, t.projectName) }
	if len(q.Rule.Central) > 0 {
		f.Confirmed = func(r gate.Record) bool { return r.Origin == gate.OriginForge } // seals cannot be checked here
	}
	if t.policy.ReviewRules {
		f.Approvers.Review = rule
	}
	// Only the forge knows who is in a team.
	if lists := (gate.Approvers{Env: t.policy.Env}).Lists(); !strings.Contains(strings.Join(slices.Concat(lists...), ""), "/") {
		f.Approvers.Env = t.policy.Env
	}
	return gate.Decide(q, f), err
}

func (t *tracer) untilApply(approvals, revocations []gate.Record) []gate.Record {
	applied, _ := time.Parse(time.RFC3339Nano, t.record.Timestamp) // checked when the record was parsed
	return slices.DeleteFunc(slices.Concat(approvals, revocations), func(r gate.Record) bool {
		at, _ := r.Time()
		return at.After(applied.Add(clockSkew)) || !r.IsResolution() && at.After(applied)
	})
}

// relatedLines returns the approvals and other gate records of the applied commits and their pull requests.
func (t *tracer) relatedLines() (lines []gate.Record, _ error) {
	for _, commit := range t.applied() {
		ops := []string{project.OpGreen(commit, t.projectName)}
		if m, _ := repository.ReadMerge(t.snap, t.prefix, t.name, commit); m != nil && m.PR != nil { // readMerges reports an error
			ops = append(ops, m.Op)
		}
		for _, op := range ops {
			file, err := t.gateFile(op)
			if err != nil {
				return nil, err
			}
			lines = append(lines, t.untilApply(file.all, file.revocations)...)
		}
	}
	return lines, nil
}

// precedesMerge reports whether an approval on one of the applied pull requests was given before its merge.
func (t *tracer) precedesMerge(approval gate.Record) bool {
	return slices.ContainsFunc(t.applied(), func(commit string) bool {
		m, _ := repository.ReadMerge(t.snap, t.prefix, t.name, commit) // readMerges reports an error
		return m != nil && m.Op == approval.Op && approval.Timestamp <= m.Timestamp
	})
}

// asksOwners reports whether a gate may have required owners or waivers. Those of components and releases do not.
func (t *tracer) asksOwners(q gate.Query, file gateFile) bool {
	if !project.OfChange(q.Op) {
		return applygates.KindOf(q.Gate, "") == applygates.Owners
	}
	env, base := t.policy.Env, project.BaseGate(q.Gate)
	return (base == env.Gate || base == env.WaveGate) && (len(t.rules) > 0 || guards.HaveObjections(t.snap, t.prefix, file.all))
}

// rulesAt returns the owner rules and policies to check at a gate. It returns none for a plan that was not stored,
// because it seemed to show a secret.
func (t *tracer) rulesAt(q gate.Query) []project.Rule {
	if guards.ApprovedDocument(t.snap, t.prefix, gate.Record{Op: q.Op, Gate: q.Gate, Environment: q.Env, PlanDigest: q.Digest}) == nil {
		return nil
	}
	return t.rules
}

// count lists the approvals that opened a gate. A broken signature is reported as a gap even if none is required.
func (t *tracer) count(q gate.Query, v gate.Verdict) {
	var all []gate.Endorsement
	for _, r := range v.Counted {
		all = append(all, gate.Endorsement{Record: r})
	}
	// Also list the authors whose approval counted as the review of someone else's code, though not towards the quorum.
	authors := lists.Among(lists.Without(v.Reviewers, gate.Names(v.Counted)), t.record.ApprovedBy)
	for _, r := range t.gates[q.Op].approvals[q.Digest.Hex()] {
		if r.Gate == q.Gate && r.Waives == "" && slices.Contains(authors, r.ResolvedBy) {
			all = append(all, gate.Endorsement{Record: r})
		}
	}
	for _, r := range append(all, v.Endorsed...) {
		if member := r.Need.Member; isPart(t.record) && member != "" && member != project.RulesMember && !slices.Contains(t.members, member) {
			continue // listed with the partial apply that finished that root
		}
		a := Approval{Op: r.Op, Gate: r.Gate, Digest: r.PlanDigest, Approver: r.ResolvedBy, Key: guards.VerifySignature(r.Record, t.projectName), Listed: q.Rule.Signed(), Rule: r.Need.Rule}
		if project.IsHotfixGate(r.Gate) {
			a.Hotfix = r.Note
		}
		list := &t.approvals
		a.Assumed = r.NeedsForge()
		if r.Waives != "" {
			list, a.Waived = &t.waivers, r.Need.Member+": "+r.Need.Message
		}
		if slices.Contains(*list, a) {
			continue
		}
		if *list = append(*list, a); a.Key == "" && r.Signature() != "" {
			t.fail(string(gate.CodeBadSignature), r.Op+" "+r.Gate+": the signature of "+r.ResolvedBy+" is not valid for that approval")
		}
	}
}

// listWaivedRules lists the administrators who let changes to owner rules or policies take effect without an approval.
func (t *tracer) listWaivedRules(merges []record.Merge) {
	for _, m := range merges {
		for _, who := range m.RulesWaivedBy {
			t.waivers = append(t.waivers, Approval{Op: m.Op, Gate: m.Gate, Digest: m.Digest, Approver: who, Waived: project.RulesMember + ": the approval of its changes", Assumed: true})
		}
	}
}

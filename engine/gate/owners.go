package gate

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/chant-bot/chant/engine/cover"
	"github.com/chant-bot/chant/engine/project"
)

// Owners are the facts that decide whether a plan has the owners and waivers that it needs. The zero value needs none.
type Owners struct {
	// Asked has the sources and commits of the plan at the gate. Needs are the owners and waivers that this plan needs.
	Asked Record
	Needs []Need
	// NeedsOf returns the needs of the plan that an approval or a waiver was given for.
	NeedsOf func(Record) []Need
	// Related has the gate records of the ops in Query.Related.
	Related []Record
	// Below are the unapproved merges that a pull request's plan includes. Each needs owners who did not write it.
	Below []cover.Included
	// ByMember lets the gate open although some needs are not met. The caller must not apply the members in Verdict.Lacks.
	ByMember bool
	// Offline assumes that each approver had the team or the administrator role that a need asks for, because no forge can
	// be asked.
	Offline bool
	// Confirmed reports whether the forge shows an unsigned waiver as the person's own comment. It may be nil.
	Confirmed func(Record) bool
}

// Nobody and OriginMerge are the approver and the origin of an approval that is implied by merging a pull request.
const (
	Nobody      = "nobody"
	OriginMerge = "merge"
)

// ByMerge reports whether the approval is implied by a merge, and not given by a user.
func (r Record) ByMerge() bool { return r.Origin == OriginMerge }

// Endorsement is an approval or a waiver that helped to meet a need.
type Endorsement struct {
	Record

	Need Need
}

// NeedsForge reports whether the endorsement rests on a team or an administrator role, which only the forge can
// confirm.
func (e Endorsement) NeedsForge() bool {
	return e.Need.Rule != "" && !(Facts{}).MayMeet(e.Need, e.Record)
}

// endorsers returns the gate's valid approvals and waivers, of any plan. It includes those of owners who are not
// approvers of the environment.
func (q Query) endorsers(f Facts) (valid []ballot) {
	for _, r := range Candidates(q, f) {
		f := f
		f.Sources = ""
		f.Approvers = f.Approvers.ForOwner(r.Waives != "")
		b := q.ballotOf(&r, f)
		b.onlyRuleChanges = b.problem.Code != "" && q.mayWaiveRules(b, f)
		validByUser := b.problem.Code == "" && !b.ByMerge()
		if b.onlyRuleChanges || validByUser {
			valid = append(valid, b)
		}
	}
	return valid
}

// mayWaiveRules reports whether a waiver counts for a change to an owner rule or a policy, provided that an
// administrator gave it. The administrator may be the author and may have no signing key, because this waiver is the
// last resort when nobody can approve.
func (q Query) mayWaiveRules(b ballot, f Facts) bool {
	f.Approvers.Review = nil
	switch code := q.ineligible(*b.Record, b.key, f).Code; {
	case b.Waives == "":
		return false
	case code == CodeUnsigned:
		return f.Owners.Confirmed != nil && f.Owners.Confirmed(*b.Record) && f.Approvers.CheckPerson(*b.Record).Code == ""
	default:
		return code == ""
	}
}

// RulesWaivedBy returns the administrators who waived the plan's changes to owner rules and policies, or nil if one of
// those changes has no waiver. Waived changes need no quorum.
func RulesWaivedBy(q Query, f Facts) (names []string) {
	f.Owners.Asked.PlanDigest = q.Digest
	for _, n := range f.Owners.Needs {
		if n.Member != project.RulesMember {
			continue
		}
		_, met := q.meet(f, []Need{n}, f.Owners.Asked)
		i := slices.IndexFunc(met, func(e Endorsement) bool { return e.Waives != "" })
		if i < 0 {
			return nil
		}
		names = append(names, met[i].ResolvedBy)
	}
	return slices.Compact(slices.Sorted(slices.Values(names)))
}

// meet returns the needs that are not met, and the endorsements that meet the others. The subjects are records with the
// plan's digest and sources.
func (q Query) meet(f Facts, needs []Need, subjects ...Record) (unmet []Need, met []Endorsement) {
	if len(needs) == 0 {
		return nil, nil
	}
	ballots := q.endorsers(f)
	for _, n := range needs {
		given, overridden := q.endorsements(f, n, ballots, subjects)
		n.Given = endorsersOf(given)
		enough := len(given) >= max(1, n.Count)
		if enough {
			n.NotBy = q.mergeLackingOwners(f, n, subjects)
		} else if !n.Denied {
			n.NotBy = n.writtenByOwner(f.Owners.Below)
		}
		satisfied := enough && n.NotBy == ""
		if overridden || satisfied {
			met = append(met, given...)
		} else {
			n.NoForge = f.Approvers.Forge == nil && !f.Owners.Offline && hasTeam(n.Owners)
			unmet = append(unmet, n)
		}
	}
	return unmet, met
}

// endorsements returns the approvals and waivers that count for a need. overridden reports that an administrator waived
// a need that otherwise takes approvals.
func (q Query) endorsements(f Facts, n Need, ballots []ballot, subjects []Record) (given []Endorsement, overridden bool) {
	var keys []string
	for _, b := range ballots {
		override := !n.Denied && b.Waives != ""
		byThem := func(e Endorsement) bool { return b.SamePerson(e.Record) }
		counted := slices.ContainsFunc(given, byThem) || b.signedByOneOf(keys)
		onlyAsOverride := counted || b.onlyRuleChanges
		if onlyAsOverride && !override {
			continue
		}
		if !f.MayMeet(n, *b.Record) || !q.givenForNeed(f, *b.Record, n, subjects) {
			continue
		}
		given = append(given, Endorsement{*b.Record, n})
		keys = append(keys, b.key)
		overridden = overridden || override
	}
	return given, overridden
}

func endorsersOf(given []Endorsement) (names []string) {
	for _, e := range given {
		names = append(names, canonical(e.ResolvedBy))
	}
	return names
}

// givenForNeed reports whether an approval or a waiver was given for the member plan that has the need: either for the same
// whole plan, or for one in which that member had the same fingerprint.
func (q Query) givenForNeed(f Facts, r Record, n Need, subjects []Record) bool {
	if q.Related.Used != nil && q.Related.Used(r.Op, n.Member) {
		return false
	}
	if slices.ContainsFunc(subjects, func(s Record) bool { return sameSubject(r, s) }) {
		return true
	}
	if n.Fingerprint == "" {
		return false
	}
	if q.trustsFingerprints(r, f) && slices.Contains(strings.Fields(r.Fingerprints), n.Fingerprint) {
		return true
	}
	return slices.ContainsFunc(f.Owners.NeedsOf(r), func(then Need) bool { return then.Fingerprint == n.Fingerprint })
}

// MayMeet reports whether an approval or a waiver is of the kind, and by one of the people, that a need asks for.
func (f Facts) MayMeet(n Need, r Record) bool {
	name := f.Approvers.nameNow(r)
	account := cmp.Or(f.Approvers.Forge, &Forge{}).Accounts[name]
	lists := [][]string{n.Owners}
	mustNameFinding := n.Denied || r.Waives != ""
	switch {
	case mustNameFinding && r.Waives != n.Finding:
		return false
	case r.Waives != "" && !n.Denied:
		return account.Admin || f.Owners.Offline
	case n.Owners == nil:
		lists = f.Approvers.Lists()
	}
	return !slices.ContainsFunc(lists, func(list []string) bool {
		listed := account.Listed(name, list) || account.Listed(r.ResolvedBy, list)
		assumedInTeam := f.Owners.Offline && hasTeam(list)
		return !listed && !assumedInTeam
	})
}

func hasTeam(list []string) bool { return strings.Contains(strings.Join(list, ""), "/") }

// ForOwner returns the checks for an owner, who need not be an approver of the environment. A waiver needs no review.
func (a Approvers) ForOwner(waives bool) Approvers {
	a.Env.Approvers = nil
	a.Env.AlsoApprovers = nil
	if waives && a.Review != nil {
		a.Review = new(*a.Review)
		a.Review.NeedReview = false
	}
	return a
}

// WhyNoWaiver says why a waiver is refused. needs are those with the finding that it names.
func WhyNoWaiver(a Approval, needs []Need) Reason {
	switch {
	case len(needs) == 0:
		return reasonf(CodeDenied, "the plan has no finding %s", a.Waives)
	case needs[0].Final():
		return reasonf(CodeDenied, "nobody can waive a denial of policy %s; change the plan", needs[0].Rule)
	case !needs[0].Denied:
		return reasonf(CodeDenied, "only an administrator of the repository can waive the approval of a change to rule %s", needs[0].Rule)
	}
	return reasonf(CodeDenied, "only %s can waive a denial of policy %s", cmp.Or(strings.Join(needs[0].Owners, ", "), "the environment's approvers"), needs[0].Rule)
}

// checkNeeds records which owners and waivers the plan lacks, and closes the gate if it lacks any.
func (v *Verdict) checkNeeds(q Query, f Facts, ballots []ballot) {
	o := f.Owners
	if o.NeedsOf == nil {
		return
	}
	o.Asked.PlanDigest = q.Digest
	needs := o.Needs
	subjects := []Record{o.Asked}
	hasQuorum := v.hasQuorumFor(o.Asked)
	if v.Open && f.Plan == nil {
		needs = o.NeedsOf(*v.Basis)
		subjects = []Record{*v.Basis}
	} else if hasQuorum {
		subjects = append(subjects, *v.Basis)
	}
	unmet, met := q.meet(f, needs, subjects...)
	v.unmet = unmet
	v.Endorsed = met
	v.Lacks = map[string]string{}
	for _, n := range unmet {
		v.Lacks[n.Member] = cmp.Or(v.Lacks[n.Member], n.String())
		if !n.Idle {
			v.Missing = append(v.Missing, n)
		}
	}
	f.Owners.Related = nil
	for _, b := range q.endorsers(f) {
		v.Given = append(v.Given, *b.Record)
	}
	if slices.ContainsFunc(v.Given, func(r Record) bool { return len(needs) > 0 && sameSubject(r, o.Asked) }) {
		v.ByDigest.NeedsPending = false // a new pending record would void that owner's approval
	}
	if len(v.Missing) == 0 || !hasQuorum {
		return
	}
	if v.Open && o.ByMember {
		return
	}
	v.Open = false
	v.Counted = nil
	v.Partial = supporters(*v.Basis, ballots)
	v.Reason = WhyMissing(v.Missing)
	v.Rejected = slices.DeleteFunc(v.Rejected, func(r Rejection) bool { return slices.Contains(Names(v.Partial), r.Approver) })
}

// hasQuorumFor reports whether enough users approved the plan whose digest and sources are in the record asked.
func (v *Verdict) hasQuorumFor(asked Record) bool {
	if v.Open {
		return true
	}
	return v.ByDigest.Satisfied && v.Code != CodeAuthor && sameSubject(*v.Basis, asked)
}

// WhyMissing describes the needs that keep a gate closed.
func WhyMissing(missing []Need) Reason {
	const shown = 5
	reason := Reason{Code: CodeNoOwner}
	var parts []string
	for i, n := range missing {
		if n.Denied {
			reason.Code = CodeDenied
		}
		if i < shown {
			parts = append(parts, n.String())
		}
	}
	reason.Message = strings.Join(parts, "; ")
	if len(missing) > shown {
		reason.Message += fmt.Sprintf("; and %d more", len(missing)-shown)
	}
	return reason
}

// withOwners adds the owners who approved to a gate's approvers.
func (v Verdict) withOwners(names []string) []string {
	for _, e := range v.Endorsed {
		if e.Waives == "" && !slices.Contains(names, e.ResolvedBy) {
			names = append(slices.DeleteFunc(names, func(name string) bool { return name == Nobody }), e.ResolvedBy)
		}
	}
	slices.Sort(names)
	return names
}

package gate

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/chant-bot/chant/engine/cover"
	"github.com/chant-bot/chant/engine/project"
)

// Owners are the facts about a gate's needs. The zero value has none.
type Owners struct {
	// Asked has the sources and commits of the plan that the gate is asked about, and Needs its needs.
	Asked Record
	Needs []Need
	// NeedsOf returns the needs of the plan that an approval or a waiver was given for.
	NeedsOf func(Record) []Need
	// Related are the lines of Query.Related.
	Related []Record
	// Below are the unapproved merges in the plan of a pull request. Each needs owners who did not write it.
	Below []cover.Included
	// ByMember lets the gate open with needs that are not met. The caller must honour Verdict.Lacks.
	ByMember bool
	// Offline assumes that people were in the teams, and were the administrators, that their acts need.
	Offline bool
	// Confirmed reports whether the forge shows an unsigned waiver as the person's own comment. It may be nil.
	Confirmed func(Record) bool
}

// Nobody is the approver of a plan that its merge approved, and OriginMerge that approval's origin.
const (
	Nobody      = "nobody"
	OriginMerge = "merge"
)

// ByMerge reports whether a merge gave the approval.
func (r Record) ByMerge() bool { return r.Origin == OriginMerge }

// Endorsement is an approval or a waiver that helped to meet a need.
type Endorsement struct {
	Record

	Need Need
}

// NeedsForge reports whether only the forge knows that the person may meet the need.
func (e Endorsement) NeedsForge() bool {
	return e.Need.Rule != "" && !(Facts{}).MayMeet(e.Need, e.Record)
}

// endorsers returns the valid approvals and waivers of any plan, also by people whom only a rule names.
func (q Query) endorsers(f Facts) (valid []ballot) {
	for _, r := range Candidates(q, f) {
		f := f
		f.Sources, f.Approvers = "", f.Approvers.ForOwner(r.Waives != "")
		b := q.ballotOf(&r, f)
		b.onlyRules = b.problem.Code != "" && q.mayWaiveRules(b, f)
		if b.onlyRules || b.problem.Code == "" && !b.ByMerge() {
			valid = append(valid, b)
		}
	}
	return valid
}

// mayWaiveRules reports whether a waiver counts for a change to a rule, if it is an administrator's. They may be
// the author, and may lack a key, because this is the way out when nobody can approve.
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

// RulesWaivedBy returns the administrators whose waivers meet the need of every change to a rule, or nil. Such a
// change then needs no quorum.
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

// meet returns the needs of a plan that are not met, and what counts for the others. The subjects identify the plan.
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
			n.NotBy = q.wroteTooMuch(f, n, subjects)
		} else if !n.Denied {
			n.NotBy = n.writtenByOwner(f.Owners.Below)
		}
		if overridden || enough && n.NotBy == "" {
			met = append(met, given...)
		} else {
			n.NoForge = f.Approvers.Forge == nil && !f.Owners.Offline && hasTeam(n.Owners)
			unmet = append(unmet, n)
		}
	}
	return unmet, met
}

// endorsements returns the ballots that count for a need. overridden reports an administrator's waiver of it.
func (q Query) endorsements(f Facts, n Need, ballots []ballot, subjects []Record) (given []Endorsement, overridden bool) {
	var keys []string
	for _, b := range ballots {
		override := !n.Denied && b.Waives != ""
		byThem := func(e Endorsement) bool { return b.SamePerson(e.Record) }
		counted := slices.ContainsFunc(given, byThem) || b.key != "" && slices.Contains(keys, b.key)
		if (counted || b.onlyRules) && !override || !f.MayMeet(n, *b.Record) || !q.saw(f, *b.Record, n, subjects) {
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

// saw reports whether an act is for the member's plan that has a need. No signature covers a record's own fingerprints.
func (q Query) saw(f Facts, r Record, n Need, subjects []Record) bool {
	if q.Related.Used != nil && q.Related.Used(r.Op, n.Member) {
		return false
	}
	if slices.ContainsFunc(subjects, func(s Record) bool { return sameSubject(r, s) }) {
		return true
	}
	return n.Fingerprint != "" && (q.trustsFingerprints(r, f) && slices.Contains(strings.Fields(r.Fingerprints), n.Fingerprint) ||
		slices.ContainsFunc(f.Owners.NeedsOf(r), func(then Need) bool { return then.Fingerprint == n.Fingerprint }))
}

// MayMeet reports whether an approval or a waiver is of the kind, and by one of the people, that a need asks for.
func (f Facts) MayMeet(n Need, r Record) bool {
	name := f.Approvers.nameNow(r)
	account := cmp.Or(f.Approvers.Forge, &Forge{}).Accounts[name]
	lists := [][]string{n.Owners}
	switch {
	case (n.Denied || r.Waives != "") && r.Waives != n.Finding:
		return false
	case r.Waives != "" && !n.Denied:
		return account.Admin || f.Owners.Offline
	case n.Owners == nil:
		lists = f.Approvers.Lists()
	}
	return !slices.ContainsFunc(lists, func(list []string) bool {
		listed := account.Listed(name, list) || account.Listed(r.ResolvedBy, list)
		return !listed && (!f.Owners.Offline || !hasTeam(list))
	})
}

func hasTeam(list []string) bool { return strings.Contains(strings.Join(list, ""), "/") }

// ForOwner returns the rules for an owner, who need not be one of the environment's approvers. A waiver needs no review.
func (a Approvers) ForOwner(waives bool) Approvers {
	a.Env.Approvers, a.Env.AlsoApprovers = nil, nil
	if waives && a.Review != nil {
		a.Review = new(*a.Review)
		a.Review.NeedReview = false
	}
	return a
}

// WhyNoWaiver refuses a waiver that meets none of the needs with its finding.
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

// checkNeeds closes a gate whose plan lacks an owner or a waiver, and says what a closed one lacks.
func (v *Verdict) checkNeeds(q Query, f Facts, ballots []ballot) {
	o := f.Owners
	if o.NeedsOf == nil {
		return
	}
	o.Asked.PlanDigest = q.Digest
	needs, subjects := o.Needs, []Record{o.Asked}
	hasQuorum := v.Open || v.ByDigest.Satisfied && v.Code != CodeAuthor && sameSubject(*v.Basis, o.Asked)
	if v.Open && f.Plan == nil {
		needs, subjects = o.NeedsOf(*v.Basis), []Record{*v.Basis}
	} else if hasQuorum {
		subjects = append(subjects, *v.Basis)
	}
	unmet, met := q.meet(f, needs, subjects...)
	v.unmet = unmet
	v.Endorsed, v.Lacks = met, map[string]string{}
	for _, n := range unmet {
		v.Lacks[n.Member] = cmp.Or(v.Lacks[n.Member], n.String())
		if !n.Idle {
			v.Missing = append(v.Missing, n)
		}
	}
	f.Owners.Related = nil
	if slices.ContainsFunc(q.endorsers(f), func(b ballot) bool { return len(needs) > 0 && sameSubject(*b.Record, o.Asked) }) {
		v.ByDigest.NeedsPending = false // a new pending record would void it
	}
	if len(v.Missing) == 0 || !hasQuorum || v.Open && o.ByMember {
		return
	}
	v.Open, v.Counted, v.Partial, v.Reason = false, nil, supporters(*v.Basis, ballots), WhyMissing(v.Missing)
	v.Rejected = slices.DeleteFunc(v.Rejected, func(r Rejection) bool { return slices.Contains(Names(v.Partial), r.Approver) })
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

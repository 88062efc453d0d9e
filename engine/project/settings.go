package project

import (
	"cmp"
	"maps"
	"reflect"
	"slices"
	"strconv"
	"strings"
)

// approvalSettings is what a declaration says about who must approve in an environment, and when.
type approvalSettings struct {
	Env
	id *Identity
	// earlier are the environments that apply first. shared are the gates in identity.gates that belong to no environment.
	earlier, shared []string
	authors         map[string]string
}

// settingsOf returns an environment's approval settings, and whether the declaration has it. d may be nil.
func (d *Declaration) settingsOf(env string) (approvalSettings, bool) {
	if d == nil {
		return approvalSettings{}, false
	}
	envs := d.Envs(env)
	i := slices.IndexFunc(envs, func(e Env) bool { return e.Name == env })
	if i < 0 {
		return approvalSettings{}, false
	}
	return approvalSettings{Env: envs[i], id: d.Identity, earlier: d.Earlier(env), shared: sharedGates(d.Identity, envs), authors: d.Authors()}, true
}

// settingsBefore returns the settings that the earlier declaration d had for the environment of now. If d lacks that
// environment, it returns now with d's review rule, authors and identity block. Merging then counts as an approval only
// if it did in all of d's environments.
func (d *Declaration) settingsBefore(now approvalSettings) (_ approvalSettings, found bool) {
	if old, had := d.settingsOf(now.Name); had || d == nil {
		return old, had
	}
	old, envs := now, d.Envs(now.Name)
	old.id, old.shared = d.Identity, sharedGates(d.Identity, append(envs, now.Env))
	old.RequireReview = d.ReviewRules
	old.authors = d.Authors()
	old.MergeApproves = now.MergeApproves && !slices.ContainsFunc(envs, func(e Env) bool { return !e.MergeApproves })
	if !old.MergeApproves {
		old.MinApprovals = max(1, old.MinApprovals)
	}
	return old, true
}

// sharedGates returns the gates in identity.gates that belong to none of envs.
func sharedGates(id *Identity, envs []Env) (gates []string) {
	for _, gate := range slices.Sorted(maps.Keys(cmp.Or(id, &Identity{}).Gates)) {
		if !slices.ContainsFunc(envs, func(e Env) bool { return e.owns(gate) }) {
			gates = append(gates, gate)
		}
	}
	return gates
}

// setting describes how one field of approvalSettings is compared and shown.
type setting struct {
	name   string
	show   func(approvalSettings) string
	weaker func(old, now approvalSettings) bool
}

// whoApproves are the settings that decide who may approve. They still bind a Terraform state that moves to another
// environment, and so does the quorum; see lostQuorum.
var whoApproves = []setting{
	{"approvers", func(s approvalSettings) string { return cmp.Or(strings.Join(s.Approvers, ", "), "anyone") }, widerApprovers},
	{
		"requireReview", func(s approvalSettings) string { return strconv.FormatBool(s.RequireReview) },
		func(old, now approvalSettings) bool { return old.RequireReview && !now.RequireReview },
	},
	{
		"approveOnReview", func(s approvalSettings) string { return strconv.FormatBool(s.ApproveOnReview) },
		func(old, now approvalSettings) bool { return !old.ApproveOnReview && now.ApproveOnReview },
	},
	{
		"approval by merge", func(s approvalSettings) string { return strconv.FormatBool(s.MergeApproves) },
		func(old, now approvalSettings) bool { return !old.MergeApproves && now.MergeApproves },
	},
	{
		"waveGate", func(s approvalSettings) string { return cmp.Or(s.WaveGate, "none") },
		func(old, now approvalSettings) bool { return old.WaveGate != "" && now.WaveGate == "" },
	},
	{
		"identity.attribution", func(s approvalSettings) string { return cmp.Or(cmp.Or(s.id, &Identity{}).Attribution, "any") },
		func(old, now approvalSettings) bool {
			return old.Rule(old.id).Identified() && !now.Rule(now.id).Identified()
		},
	},
	{"identity.gates", showSigned, fewerSigned},
	{"signers", showSigners, func(old, now approvalSettings) bool { return moreSigners(old, now) || opensFirstSigners(old, now) }},
	{AuthorsSetting, showAuthors, moreAuthors},
}

// whenApplies are the settings that delay an approved change.
var whenApplies = []setting{
	{
		"applyOnMerge", func(s approvalSettings) string { return strconv.FormatBool(s.ApplyOnMerge) },
		func(old, now approvalSettings) bool { return !old.ApplyOnMerge && now.ApplyOnMerge },
	},
	{
		"after", func(s approvalSettings) string { return cmp.Or(strings.Join(s.earlier, ", "), "none") },
		func(old, now approvalSettings) bool { return !within(old.earlier, now.earlier) },
	},
	{
		"wait", func(s approvalSettings) string { return s.Wait.String() },
		func(old, now approvalSettings) bool { return now.Wait < old.Wait },
	},
}

func within(list, all []string) bool {
	return !slices.ContainsFunc(list, func(s string) bool { return !slices.Contains(all, s) })
}

func widerApprovers(old, now approvalSettings) bool {
	narrower := func(list []string) bool { return list != nil && within(list, old.Approvers) }
	return old.Approvers != nil && !narrower(now.Approvers) && !slices.ContainsFunc(now.AlsoApprovers, narrower)
}

// signed returns the gates that need signatures, among the environment's own gate and the shared ones.
func (s approvalSettings) signed() []string {
	return slices.DeleteFunc(append([]string{s.Gate}, s.shared...), func(gate string) bool { return !s.Rule(s.id, gate).Signed() })
}

func showSigned(s approvalSettings) string {
	var gates []string
	for _, gate := range s.signed() {
		gates = append(gates, strings.Join(append([]string{gate}, s.Rule(s.id, gate).Classes...), " "))
	}
	return cmp.Or(strings.Join(gates, ", "), "none")
}

func fewerSigned(old, now approvalSettings) bool {
	return slices.ContainsFunc(old.signed(), func(gate string) bool {
		then := old.Rule(old.id, gate)
		if gate == old.Gate {
			gate = now.Gate
		}
		rule := now.Rule(now.id, gate)
		return !rule.Signed() || !within(then.Classes, rule.Classes)
	})
}

func showSigners(s approvalSettings) string {
	var signers []string
	for _, signer := range cmp.Or(s.id, &Identity{}).Signers {
		signers = append(signers, strings.Join(append([]string{signer.Principal, signer.Key}, signer.Classes...), " "))
	}
	return cmp.Or(strings.Join(signers, ", "), "none")
}

func moreSigners(old, now approvalSettings) bool {
	if now.id == nil || old.admitsAnyKey(now.OnServer) {
		return false
	}
	before := cmp.Or(old.id, &Identity{}).Signers
	return len(now.id.Signers) > 0 && !reflect.DeepEqual(commonSigners(before, now.id.Signers), now.id.Signers)
}

// admitsAnyKey reports whether signing keys can be added without an approval. The first keys of a gate that needs
// signatures can, because nobody could sign their approval. So can any key where names are trusted without signatures.
func (s approvalSettings) admitsAnyKey(onServer bool) bool {
	unlisted := len(cmp.Or(s.id, &Identity{}).Signers) == 0
	if onServer || s.OnServer {
		return unlisted && len(s.Rule(s.id, s.Gate).SignedBy) > 0
	}
	return unlisted || len(s.signed()) == 0
}

// opensFirstSigners reports a change after which anyone who can push could list a key in another's name.
func opensFirstSigners(old, now approvalSettings) bool {
	onServer := old.OnServer || now.OnServer
	return onServer && !old.admitsAnyKey(onServer) && now.admitsAnyKey(onServer)
}

// LostRules names the approval settings that are stricter in old than in e, each with its identity block. If there are
// none, an approval for e also satisfies old.
func LostRules(old Env, oldID *Identity, e Env, id *Identity) (lost []string) {
	e.Central = nil // compare only the declared settings, not the server's rules
	then, now := approvalSettings{Env: old, id: oldID}, approvalSettings{Env: e, id: id}
	for _, s := range whoApproves {
		if s.weaker(then, now) {
			lost = append(lost, s.name+" "+s.show(then))
		}
	}
	if e.MinApprovals < old.MinApprovals {
		lost = append(lost, "minApprovals "+strconv.Itoa(old.MinApprovals))
	}
	for _, r := range old.Rules {
		if !hasRule(e.Rules, r) {
			lost = append(lost, "rule "+r.Name)
		}
	}
	return lost
}

// weakenedSettings returns the approval settings that a later set weakens, as changes that the environment's approvers
// must approve.
func (s RuleSet) weakenedSettings(later RuleSet) (changes []RuleChange) {
	now, has := later.Declaration.settingsOf(s.EnvName)
	if !has {
		return nil
	}
	old, had := s.Declaration.settingsBefore(now)
	if !had {
		return nil
	}
	for _, setting := range slices.Concat(whoApproves, whenApplies) {
		if setting.weaker(old, now) {
			changes = append(changes, old.change(setting.name, setting.show(old), setting.show(now)))
		}
	}
	if s.Env == nil {
		return changes
	}
	// A pull request has no plan for an environment that it adds, so the plans of the branch's other environments show the
	// change.
	for _, e := range later.Declaration.EnvsOf(now.Branch, s.EnvName) {
		if _, existed := s.Declaration.settingsOf(e.Name); !existed && e.MergeApproves {
			changes = append(changes, old.change("minApprovals of "+e.Name, "no such environment", "0"))
		}
	}
	return changes
}

func (s approvalSettings) change(name, from, to string) RuleChange {
	return RuleChange{Old: Rule{Name: name, Approvers: s.Approvers, MinApprovals: s.MinApprovals}, From: from, To: to, ByMerge: s.MergeApproves}
}

// Beside returns the environment and its identity block, tightened with the approval settings of an earlier
// declaration. An approver or a key then counts only if both have it.
func (e Env) Beside(id *Identity, earlier *Declaration) (Env, *Identity) {
	old, had := earlier.settingsBefore(approvalSettings{Env: e, id: id})
	if !had {
		return e, id
	}
	if rule := old.Rule(old.id, old.Gate); len(rule.SignedBy) > 0 && !e.owns(old.Gate) { // the gate has a new name
		old.id = new(*old.id)
		old.id.Gates = maps.Clone(old.id.Gates)
		old.id.Gates[e.Gate] = GateRule{Class: strings.Join(rule.Classes, bothClasses)}
	}
	both := StricterEnv(old.Env, e)
	both.BlockMerge = e.BlockMerge
	both.Wait = max(e.Wait, old.Wait)
	if within(e.After, old.After) {
		both.After = old.After
	}
	return both, stricterIdentity(old.id, id, old.admitsAnyKey(e.OnServer))
}

package repository

import (
	"context"
	"slices"

	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/project"
)

// WithoutOwners turns off the check of owners. Use it at an extra gate, if the plan's owners approve at another gate.
func WithoutOwners(a *Approvers) { a.noOwners = true }

// SetPlanned names the commit that a gate's plan was made from, if it may have other roots than the base branch.
func SetPlanned(a *Approvers, commit func() (string, error)) { a.planned = commit }

// OwnerRules returns the owner rules and policies of a gate. asked is false after WithoutOwners.
func OwnerRules(ctx context.Context, a *Approvers, snap *ledger.Snapshot, projectName string) (_ []project.Rule, asked bool, _ error) {
	if a.noOwners {
		return nil, false, nil
	}
	rules, err := ReadRules(ctx, a.client, snap, a.rules.Env, projectName)
	commit := ""
	if err == nil && rules.ByRoot() && a.planned != nil {
		commit, err = a.planned()
	}
	if err != nil {
		return nil, false, err
	}
	planned, err := rules.Planned(ctx, commit)
	return rules.For(planned), true, err
}

// ReadOwners reads which of the needs' teams the account behind an approval is in.
func ReadOwners(ctx context.Context, a *Approvers, r gate.Record, needs []gate.Need) error {
	principal, err := a.readPerson(ctx, r)
	if err != nil || a.rules.Forge == nil || !a.rules.Forge.Accounts[principal].CanWrite {
		return err
	}
	account := a.rules.Forge.Accounts[principal]
	for _, n := range needs {
		if err := a.readList(ctx, &account, principal, n.Owners); err != nil {
			return err
		}
	}
	a.rules.Forge.Accounts[principal] = account
	return nil
}

// CheckAct is CheckApprover for an approval or a waiver that is about to be written. It also accepts the users that an
// owner rule or a policy names. needs lists who may waive each finding against the plan, such as a policy's denial. It
// is nil if that is not known.
func CheckAct(ctx context.Context, a *Approvers, projectName string, act gate.Approval, needs []gate.Need) (gate.Reason, error) {
	refusal, err := CheckApprover(ctx, a, act.By)
	if rule := a.rules.Review; rule != nil && act.Waives == "" && rule.MayReview(act.By, refusal.Code) {
		return gate.Reason{}, err
	}
	if err != nil || act.Waives == "" && refusal.Code != gate.CodeNotListed {
		return refusal, err
	}
	if act.Waives != "" && needs != nil {
		needs = slices.DeleteFunc(slices.Clone(needs), func(n gate.Need) bool { return n.Finding != act.Waives })
		refusal = gate.WhyNoWaiver(act, needs)
	} else if act.Waives == "" {
		snap, err := a.client.Snapshot(ctx)
		if err != nil {
			return refusal, err
		}
		rules, err := ReadRules(ctx, a.client, snap, a.rules.Env, projectName)
		if needs = []gate.Need{{Owners: rules.Owners()}}; err != nil {
			return refusal, err
		}
	}
	err = ReadOwners(ctx, a, gate.Record{ResolvedBy: act.By}, needs)
	facts := gate.Facts{Approvers: a.rules, Owners: gate.Owners{Offline: a.rules.Forge == nil}}
	if err != nil || needs != nil && !slices.ContainsFunc(needs, func(n gate.Need) bool {
		return facts.MayMeet(n, gate.Record{ResolvedBy: act.By, Waives: act.Waives})
	}) {
		return refusal, err
	}
	rules := a.rules.ForOwner(act.Waives != "")
	if IsRuleChange(act.Waives, needs) { // an administrator may waive their own change of a rule
		rules.Review = nil
	}
	return rules.Check(act.By), nil
}

// IsRuleChange reports whether a finding is about a change to an owner rule or a policy, and not a denial.
func IsRuleChange(finding string, needs []gate.Need) bool {
	return finding != "" && slices.ContainsFunc(needs, func(n gate.Need) bool { return n.Finding == finding && !n.Denied })
}

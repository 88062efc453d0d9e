package approving

import (
	"context"
	"strings"

	"github.com/chant-bot/chant/app/internal/guards"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/project"
)

// policy returns the policy of an approval's environment.
func (in HandApproval) policy(a gate.Approval) guards.Policy {
	if in.inForce != nil {
		return *in.inForce
	}
	for _, e := range in.Declaration.Envs(a.Env) {
		if e.Name == a.Env {
			return guards.PolicyOf(in.Declaration, e)
		}
	}
	return guards.Policy{Env: project.Env{Name: a.Env}, Identity: in.Declaration.Identity}
}

// policyInForce tightens the policy with the earlier settings that still hold. It ignores a failure to read them,
// because the gate checks them again.
func (in HandApproval) policyInForce(ctx context.Context, snap *ledger.Snapshot, a gate.Approval) *guards.Policy {
	p, _ := guards.InForce(ctx, in.Client, snap, in.policy(a), in.Project)
	return &p
}

// checkSignable refuses to sign a digest or sources that were taken from the ledger and not from the approver. Anyone
// who can push could have forged them. The gate of a commit needs no sources, because its name has the commit.
func (in HandApproval) checkSignable(p manualPlan, rule project.ApprovalRule) error {
	a := p.approval
	_, _, ofPull := project.PullOf(a.Op)
	named := in.Approval.Sources != "" || len(p.files) > 0
	deploymentWithPlan := !project.OfChange(a.Op) && a.Sources != ""
	needsSources := ofPull || project.RepairOf(a.Op) > 0 || deploymentWithPlan
	switch {
	case !rule.Signed() || a.Agent:
	case in.Approval.Digest.IsZero():
		return repository.Refusef("a signed approval names its plan; add --plan with the digest that you reviewed")
	case needsSources && !named:
		return repository.Refusef("a signed approval names its sources; use the line that the plan printed, which has --sources, or name the plan's report with --from")
	}
	return nil
}

// sign signs an approval if that was asked for, and refuses one that does not meet the gate's identity requirements.
func (in HandApproval) sign(ctx context.Context, r gate.Record, rule project.ApprovalRule) (gate.Record, error) {
	key := ""
	if in.Sign != nil {
		payload, err := r.Payload(in.Project)
		if err != nil {
			return r, &repository.Refusal{Message: err.Error()}
		}
		signature, err := in.Sign(ctx, payload, keysOf(rule.Identity, r.ResolvedBy))
		if err != nil {
			return r, &repository.Refusal{Message: err.Error()}
		}
		if key = guards.VerifySignature(r.WithSignature("", signature), in.Project); key == "" {
			return r, repository.Refusef("not recorded: the signing program returned a signature that does not verify")
		}
		r = r.WithSignature(key, signature)
	}
	if reason := gate.CheckIdentity(rule, r, key); reason.Code != "" && !r.ByAgent() {
		return r, repository.Refusef("not recorded, as it would not count: %s", reason.Message)
	}
	return r, nil
}

func keysOf(id *project.Identity, principal string) (keys []string) {
	if id == nil {
		return nil
	}
	for _, s := range id.Signers {
		if strings.EqualFold(s.Principal, principal) && s.Unusable == "" {
			keys = append(keys, s.Key)
		}
	}
	return keys
}

// Package guards checks what may stop a step: gates that lack approvals, invalid signatures, and locked states.
// It reads the facts from the ledger and the forge, lets package gate decide, and stores the plans that users are
// asked to approve. Start at [AskGate].
//
// It uses these terms:
//
//   - The ledger is the git branch where chant keeps its records. A prefix is one workspace project's directory on it.
//   - A gate is a point where a run waits for an approval. Its op names the pull request, commit or workflow.
//   - A member is one root or step in a plan. A plan's document lists its changes, and the digest hashes that.
//   - Sources are the hashes of the files and settings that a plan was made from. Evidence is stored with them.
//   - An approve line is the `chant approve` command for one plan.
//   - A declaration is chant's configuration in the repository. Central rules are set by the server.
package guards

import (
	"context"
	"fmt"

	"github.com/chant-bot/chant/app/internal/host/stage"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/engine/applygates"
	"github.com/chant-bot/chant/engine/central"
	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/cover"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/record"
)

// Policy has the approval settings of one environment's gates, from the declarations on the trusted branch.
type Policy struct {
	Env project.Env `json:"env"`
	// ReviewRules reports that only users who reviewed the change and did not write it can approve it.
	ReviewRules bool `json:"reviewRules"`
	// Refuse names the settings that this version cannot enforce. While there is one, no gate of the environment opens.
	Refuse []string `json:"refuse"`
	// Paths limits planning to pull requests that change one of them. Empty means all.
	Paths []string `json:"paths"`
	// OnlyEnv reports that no other environment declares a gate of this name, so an approval that names no environment can
	// only mean this one.
	OnlyEnv bool `json:"onlyEnv"`
	// Envs are all declared environments.
	Envs []project.Env `json:"envs,omitempty"`
	// Identity is nil if the declaration has no identity block.
	Identity *project.Identity `json:"identity,omitempty"`
}

// Rule returns the quorum and signature requirements of a gate. Every gate of a pull request or a merged commit also
// has those of the environment's declared gate, so that a --gate flag cannot remove them.
func (p Policy) Rule(op, gateName string) project.ApprovalRule {
	names := []string{gateName}
	for _, e := range append([]project.Env{p.Env}, p.Envs...) {
		if e.Name == p.Env.Name && project.OfChange(op) {
			names = append(names, e.Gate, e.WaveGate)
		}
	}
	return p.Env.Rule(p.Identity, names...)
}

// PolicyOf reads one env's policy from a declaration.
func PolicyOf(d *project.Declaration, env project.Env) Policy {
	same := 0
	var paths []string
	if d.Bot != nil {
		paths = d.Bot.Plan.Paths
		for _, e := range d.Bot.Envs {
			if e.Gate == env.Gate {
				same++
			}
		}
	}
	return Policy{
		Env:         env,
		ReviewRules: d.ReviewRules || env.RequireReview,
		Identity:    d.Identity,
		OnlyEnv:     same <= 1,
		Paths:       paths,
		Envs:        d.Envs(env.Name),
	}
}

// InForce tightens a policy with the central rules, and with earlier settings whose change nobody has approved.
func InForce(ctx context.Context, client *repository.Client, snap *ledger.Snapshot, p Policy, projectName string) (Policy, error) {
	held, err := repository.HeldDeclarations(ctx, client, snap, p.Env, projectName)
	return Under(Beside(p, held...), repository.Enforced(client, p.Env.Name)), err
}

// Under tightens a policy with central rules.
func Under(p Policy, rules []project.CentralRule) Policy {
	if len(rules) > 0 {
		p.Env = central.Tighten(p.Env, rules)
		p.ReviewRules = p.ReviewRules || p.Env.RequireReview
	}
	return p
}

// Beside tightens a policy with the approval settings of older versions of the declaration.
func Beside(p Policy, earlier ...*project.Declaration) Policy {
	for _, d := range earlier {
		p.Env, p.Identity = p.Env.Beside(p.Identity, d)
		p.ReviewRules = p.ReviewRules || p.Env.RequireReview
	}
	return p
}

// GateQuery returns the query for a digest at an environment's gate.
func GateQuery(st *stage.Stage, p Policy, op string, d digest.Digest) gate.Query {
	return gate.Query{
		Op: op, Gate: p.Env.Gate, Env: p.Env.Name, Digest: d,
		Now: st.Now(), OnlyEnv: p.OnlyEnv, Refuse: p.Refuse, Rule: p.Rule(op, p.Env.Gate),
	}
}

// GateLines returns the records in one op's gate file on the ledger, such as approvals and revocations.
func GateLines(snap *ledger.Snapshot, prefix, op string) ([]gate.Record, error) {
	data, _, err := snap.Read(gate.Path(prefix, op))
	if err != nil {
		return nil, fmt.Errorf("reading gate %s: %w", op, err)
	}
	lines, _ := gate.ParseFile(data)
	return lines, nil
}

// ReadFacts completes f with the gate's ledger records and the forge's data about the people who approved. A nil who
// accepts every approver. A failed read is an error, never a verdict. For known, see WithNeeds.
func ReadFacts(ctx context.Context, snap *ledger.Snapshot, prefix string, q gate.Query, who *repository.Approvers, f gate.Facts, known ...gate.Plan) (_ gate.Facts, err error) {
	f.Lines, err = GateLines(snap, prefix, q.Op)
	if err != nil {
		return gate.Facts{}, err
	}
	return ReadPeople(ctx, snap, prefix, q, who, f, known...)
}

// ReadPeople is like ReadFacts, but uses the gate records in f.Lines and does not read them from the ledger.
func ReadPeople(ctx context.Context, snap *ledger.Snapshot, prefix string, q gate.Query, who *repository.Approvers, f gate.Facts, known ...gate.Plan) (_ gate.Facts, err error) {
	f.SignedWith = func(r gate.Record) string { return VerifySignature(r, project.ProjectOfPrefix(prefix)) }
	if who == nil {
		if len(q.Rule.Central) > 0 {
			f.Confirmed = func(gate.Record) bool { return true }
		}
		return f, nil
	}
	f, err = readOwners(ctx, snap, prefix, q, who, f, known)
	if err == nil {
		f.Approvers, err = repository.ReadApprovers(ctx, who, gate.Candidates(q, f))
	}
	if err == nil {
		f.Confirmed, err = repository.ReadConfirmed(ctx, who, q.Rule, project.ProjectOfPrefix(prefix), gate.Candidates(q, f))
	}
	if err != nil {
		return gate.Facts{}, err
	}
	return f, nil
}

// DecideGate calls ReadFacts and returns the verdict.
func DecideGate(ctx context.Context, snap *ledger.Snapshot, prefix string, q gate.Query, who *repository.Approvers, f gate.Facts, known ...gate.Plan) (gate.Verdict, error) {
	f, err := ReadFacts(ctx, snap, prefix, q, who, f, known...)
	if err != nil {
		return gate.Verdict{}, err
	}
	return gate.Decide(q, f), nil
}

// ApprovedSide loads an approved document and its sources. Doc is nil if the document is missing or
// invalid. Missing sources match no plan's.
func ApprovedSide(snap *ledger.Snapshot, prefix string, d digest.Digest, sourcesHash string) (side cover.Side, err error) {
	data, found, vouched, err := readPlanFile(snap, record.DocumentPath(prefix, d))
	if err != nil || !found {
		return side, err
	}
	doc, err := changeset.Parse(data)
	if err != nil {
		return side, nil //nolint:nilerr // an invalid document counts as missing
	}
	trusted := doc.Verify() || vouched
	if !trusted || !digest.Same(doc.Digest, d) {
		return side, nil
	}
	side.Doc = doc
	if sourcesHash == "" {
		return side, nil
	}
	shown, err := readEvidence(snap, prefix, sourcesHash)
	return shown.Side(doc), err
}

// SideUnder loads the plan that an approval was given for, at any gate. If the gate requires signatures, it leaves out
// the parts that the signature does not cover.
func SideUnder(rule project.ApprovalRule, snap *ledger.Snapshot, prefix string, approval gate.Record) (cover.Side, error) {
	shown, err := readEvidence(snap, prefix, approval.Sources)
	side := shown.Side(ApprovedDocument(snap, prefix, approval))
	if rule.Signed() {
		side.Code = nil
		if side.Doc != nil && !digest.Same(side.Doc.Digest, approval.PlanDigest) {
			side.Doc = &changeset.Document{Members: side.Doc.Members} // the digest of a round omits the entries
		}
	}
	return side, err
}

// CurrentRule returns a merged pull request's review rule, with its current reviews and its recorded
// authors.
func CurrentRule(ctx context.Context, s *repository.Client, p Policy, m record.Merge) (*gate.ReviewRule, error) {
	if !p.ReviewRules {
		return nil, nil
	}
	if s.Forge == nil {
		return nil, repository.ErrNoReviews
	}
	authors, err := repository.ResolveAuthors(ctx, s, m)
	if err != nil {
		return nil, err
	}
	rule := applygates.AuthorsRule(authors)
	reviewers, err := s.CurrentReviewers(ctx, *m.PR)
	if err != nil {
		return nil, err
	}
	rule.NeedReview = true
	rule.Reviewers = reviewers
	return rule, nil
}

package planning

import (
	"context"
	"errors"
	"fmt"
	"path"
	"slices"
	"strings"

	"github.com/chant-bot/chant/app/internal/host/stage"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/app/internal/stages/planning/stepref"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/project"
)

// ErrApplyCredentials marks an error that the operator has to fix before an apply can continue.
var ErrApplyCredentials = errors.New("cannot load the apply credentials")

// approval is the approved plan and its approvers. Both become claims of the OIDC tokens that an apply gets.
type approval struct {
	digest string
	by     []string
}

// Approved returns a copy of the session for applying one approved plan.
func (s *Session) Approved(plan digest.Digest, by []string) *Session {
	approved := *s
	approved.approval = approval{plan.String(), by}
	return &approved
}

// logins gives the steps of a session their credentials.
type logins struct {
	stage    *stage.Stage
	client   *repository.Client
	env      string
	project  project.Project
	commit   string
	runDir   string
	purpose  stage.CredentialKind
	approval approval
}

func (s *Session) logins() logins {
	return logins{
		stage: s.Stage, client: s.in.Client, env: s.in.Env.Name, project: s.in.Project, commit: s.in.Checkout.Commit,
		runDir: s.in.RunDir, purpose: s.purpose, approval: s.approval,
	}
}

// entryOf returns the credentials entry that the server's settings give a member. It is zero for the environment's
// default.
func (l logins) entryOf(member string) stage.Entry {
	selects := func(glob string) bool { return project.MatchName(glob, l.qualified(member)) }
	for _, e := range l.stage.Credentials.Entries(l.client.Repo, l.env) {
		if slices.ContainsFunc(e.Roots, selects) {
			return e
		}
	}
	return stage.Entry{}
}

func (l logins) qualified(member string) string {
	return strings.TrimPrefix(l.project.ProjectName+"/", "/") + member
}

// login gives one step, or the members of one group, their credentials until done is called. done is never nil.
func (l logins) login(ctx context.Context, step string, targets []engine.Target) (done func(), err error) {
	done = func() {}
	entry := l.entryOf(targets[0].Member)
	a := stage.Access{
		Repo: l.client.Repo, Env: l.env, Kind: l.purpose, Entry: entry.Name,
		Step: path.Join(l.runDir, step), Commit: l.commit, Digest: l.approval.digest, Approvers: l.approval.by,
	}
	for _, t := range targets {
		if l.entryOf(t.Member).Name != entry.Name {
			return done, engine.Tell(repository.Refusef("%s and %s were planned together, and now have different credentials; restore the server's credentials entries, or apply again", targets[0].Member, t.Member))
		}
		if err := l.checkGrant(ctx, t.Member); err != nil {
			return done, err
		}
		a.Roots = append(a.Roots, l.qualified(t.Member))
	}
	pairs, release, err := l.stage.Credentials.Open(ctx, a)
	switch {
	case err != nil && l.purpose == stage.ForApply: // the step has not failed, and starts when the run is retried
		return done, fmt.Errorf("%w of %s: %w", ErrApplyCredentials, step, err)
	case err != nil:
		return done, engine.Tell(fmt.Errorf("the server could not load the plan credentials of %s; its operator finds the cause with chant doctor or in the log (%s), and `chant plan` then tries again",
			step, strings.TrimPrefix(l.stage.Words(ctx, err), "internal error, ")))
	}
	return release, l.assign(ctx, a, pairs, targets)
}

// assign puts credentials into targets of one kind. For a plan, it removes the variables that the kind may not have,
// and notes how the apply credentials will differ.
func (l logins) assign(ctx context.Context, a stage.Access, pairs []string, targets []engine.Target) (err error) {
	var differing, same []string
	var other bool
	if l.purpose == stage.ForPlan {
		if apply, separate := l.stage.Credentials.StoredForApply(ctx, a); separate {
			differing, other = differingVars(pairs, apply)
			same = sameIdentityIn(pairs, apply)
		}
		if pairs, err = l.stage.Kinds.PlanCredentials(targets[0].Kind, pairs); err != nil {
			return err
		}
	}
	for i := range targets {
		targets[i].Credentials = pairs
		targets[i].DifferingVars = differing
		targets[i].OtherIdentity = other
		targets[i].SameIdentityIn = same
	}
	return nil
}

// credentialsFrom returns the member whose credentials a step gets. A command gets those of the first step of its
// component that is neither a command nor a gate.
func credentialsFrom(ref stepref.Ref) string {
	for _, other := range stepref.All(ref.Component) {
		if ref.Step().IsCommand() && !other.IsGate() && !other.Step().IsCommand() {
			return other.Member()
		}
	}
	return ref.Member()
}

// differingVars returns the Terraform variables that have different values in the plan and apply credentials. other
// reports whether the two sets may differ in any way.
func differingVars(plan, apply []string) (names []string, other bool) {
	for _, pair := range apply {
		key, _, _ := strings.Cut(pair, "=")
		if name, ok := strings.CutPrefix(key, "TF_VAR_"); ok && !slices.Contains(plan, pair) {
			names = append(names, name)
		}
	}
	return names, apply == nil || !slices.Equal(apply, plan)
}

// identityOf identifies the credentials that a member plans with.
func (l logins) identityOf(ctx context.Context, member string) (identity string, known bool) {
	return l.stage.Credentials.Identity(ctx, stage.Access{
		Repo: l.client.Repo, Env: l.env, Kind: l.purpose, Entry: l.entryOf(member).Name, Roots: []string{l.qualified(member)},
	})
}

package planning

import (
	"context"
	"errors"
	"fmt"
	"path"
	"slices"
	"strings"

	"github.com/chant-bot/chant/app/internal/host/stage"
	"github.com/chant-bot/chant/app/internal/source/repository"
	"github.com/chant-bot/chant/app/internal/stages/planning/stepref"
	"github.com/chant-bot/chant/app/internal/util/failure"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/project"
)

// ErrApplyCredentials marks an error that the operator has to fix before an apply can continue.
var ErrApplyCredentials = errors.New("cannot load the apply credentials")

// approval is what the tokens of an apply say about its plan.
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
	site     *repository.Site
	env      string
	project  project.Project
	commit   string
	runDir   string
	purpose  stage.CredentialKind
	approval approval
}

func (s *Session) logins() logins {
	return logins{
		stage: s.Stage, site: s.in.Site, env: s.in.Env.Name, project: s.in.Project, commit: s.in.Checkout.Commit,
		runDir: s.in.RunDir, purpose: s.purpose, approval: s.approval,
	}
}

// entryOf returns the restricted entry of a member, or the zero Entry.
func (l logins) entryOf(member string) stage.Entry {
	selects := func(glob string) bool { return project.MatchName(glob, l.qualified(member)) }
	for _, e := range l.stage.Credentials.Entries(l.site.Repo, l.env) {
		if slices.ContainsFunc(e.Roots, selects) {
			return e
		}
	}
	return stage.Entry{}
}

func (l logins) qualified(member string) string {
	return strings.TrimPrefix(l.project.Member+"/", "/") + member
}

// login gives one step, or the members of one group, their credentials until done is called. done is never nil.
func (l logins) login(ctx context.Context, step string, targets []engine.Target) (done func(), err error) {
	done = func() {}
	entry := l.entryOf(targets[0].Member)
	a := stage.Access{
		Repo: l.site.Repo, Env: l.env, Kind: l.purpose, Entry: entry.Name,
		Step: path.Join(l.runDir, step), Commit: l.commit, Digest: l.approval.digest, Approvers: l.approval.by,
	}
	for _, t := range targets {
		if l.entryOf(t.Member).Name != entry.Name {
			return done, engine.Tell(failure.Refusef("%s and %s were planned together, and now have different credentials; restore the server's credentials entries, or apply again", targets[0].Member, t.Member))
		}
		if err := l.checkGrant(ctx, t.Member); err != nil {
			return done, err
		}
		a.Roots = append(a.Roots, l.qualified(t.Member))
	}
	pairs, release, err := l.stage.Credentials.Open(ctx, a)
	switch {
	case err != nil && l.purpose == stage.ForApply: // not the step's failure: it starts when the run is tried again
		return done, fmt.Errorf("%w of %s: %w", ErrApplyCredentials, step, err)
	case err != nil:
		return done, engine.Tell(fmt.Errorf("the server could not load the plan credentials of %s; its operator finds the cause with chant doctor or in the log (%s), and `chant plan` then tries again",
			step, strings.TrimPrefix(l.stage.Words(ctx, err), "internal error, ")))
	}
	return release, l.handOut(ctx, a, pairs, targets)
}

// handOut gives a set to targets of one kind. A plan gets only what that kind may have.
func (l logins) handOut(ctx context.Context, a stage.Access, pairs []string, targets []engine.Target) (err error) {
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
		targets[i].Credentials, targets[i].DifferingVars, targets[i].OtherIdentity = pairs, differing, other
		targets[i].SameIdentityIn = same
	}
	return nil
}

// credentialsFrom returns the member whose credentials a step gets. A command has those of its component's first other step.
func credentialsFrom(ref stepref.Ref) string {
	for _, other := range stepref.All(ref.Component) {
		if ref.Step().IsCommand() && !other.IsGate() && !other.Step().IsCommand() {
			return other.Member()
		}
	}
	return ref.Member()
}

// differingVars names the variables that the apply credentials set to another value than
// the plan credentials. other says that the two may differ at all.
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
		Repo: l.site.Repo, Env: l.env, Kind: l.purpose, Entry: l.entryOf(member).Name, Roots: []string{l.qualified(member)},
	})
}

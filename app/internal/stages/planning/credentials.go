package planning

import (
	"context"
	"errors"
	"fmt"
	"path"
	"slices"
	"strings"

	"github.com/chant-bot/chant/app/internal/host/stage"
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

// openCredentials loads the one set of a host that has none for single roots.
func (s *Session) openCredentials(ctx context.Context) (err error) {
	if host, byRoot := s.Credentials.(stage.RootCredentials); byRoot {
		return s.updateGrants(ctx, host)
	}
	s.credentials, err = s.Credentials.For(ctx, s.in.Site.Repo, s.in.Env.Name, s.purpose)
	return err
}

// entryOf returns the restricted entry of a member, or the zero Entry.
func (s *Session) entryOf(member string) stage.Entry {
	if host, byRoot := s.Credentials.(stage.RootCredentials); byRoot {
		for _, e := range host.Entries(s.in.Site.Repo, s.in.Env.Name) {
			if slices.ContainsFunc(e.Roots, func(glob string) bool { return project.MatchName(glob, s.qualified(member)) }) {
				return e
			}
		}
	}
	return stage.Entry{}
}

func (s *Session) qualified(member string) string {
	return strings.TrimPrefix(s.in.Project.Member+"/", "/") + member
}

// login gives one step, or the members of one group, their credentials until done is called. done is never nil.
func (s *Session) login(ctx context.Context, step string, targets []engine.Target) (done func(), err error) {
	done = func() {}
	host, byRoot := s.Credentials.(stage.RootCredentials)
	if !byRoot {
		return done, s.handOut(ctx, stage.Access{}, s.credentials, targets)
	}
	entry := s.entryOf(targets[0].Member)
	a := stage.Access{
		Repo: s.in.Site.Repo, Env: s.in.Env.Name, Kind: s.purpose, Entry: entry.Name,
		Step: path.Join(s.in.RunDir, step), Commit: s.in.Checkout.Commit, Digest: s.approval.digest, Approvers: s.approval.by,
	}
	for _, t := range targets {
		if s.entryOf(t.Member).Name != entry.Name {
			return done, engine.Tell(failure.Refusef("%s and %s were planned together, and now have different credentials; restore the server's credentials entries, or apply again", targets[0].Member, t.Member))
		}
		if err := s.checkGrant(ctx, t.Member); err != nil {
			return done, err
		}
		a.Roots = append(a.Roots, s.qualified(t.Member))
	}
	pairs, release, err := host.Open(ctx, a)
	switch {
	case err != nil && s.purpose == stage.ForApply: // not the step's failure: it starts when the run is tried again
		return done, fmt.Errorf("%w of %s: %w", ErrApplyCredentials, step, err)
	case err != nil:
		return done, engine.Tell(fmt.Errorf("the server could not load the plan credentials of %s; its operator finds the cause with chant doctor or in the log (%s), and `chant plan` then tries again",
			step, strings.TrimPrefix(s.Words(ctx, err), "internal error, ")))
	}
	return release, s.handOut(ctx, a, pairs, targets)
}

// handOut gives a set to targets of one kind. A plan gets only what that kind may have.
func (s *Session) handOut(ctx context.Context, a stage.Access, pairs []string, targets []engine.Target) (err error) {
	var differing, same []string
	var other bool
	if s.purpose == stage.ForPlan {
		if host, known := s.Credentials.(stage.ApplySet); known {
			apply := host.StoredForApply(ctx, a)
			differing, other = differingVars(pairs, apply)
			same = sameIdentityIn(pairs, apply)
		}
		if pairs, err = s.Kinds.PlanCredentials(targets[0].Kind, pairs); err != nil {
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
func credentialsFrom(ref StepRef) string {
	for _, other := range StepsOf(ref.Component) {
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

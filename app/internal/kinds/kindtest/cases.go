package kindtest

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/cover"
	"github.com/chant-bot/chant/engine/digest"
	plans "github.com/chant-bot/chant/engine/plans/terraform"
)

func (s *suite) inputs() {
	target := s.target("one")
	inputs, err := s.Kind.Inputs(os.DirFS(target.Worktree), projectDir, target.Input)
	s.check(err)
	_, files := s.Step(s.member, "one")
	for name := range files {
		name = path.Join(projectDir, name)
		if !slices.ContainsFunc(inputs, func(in string) bool { return fs.ValidPath(in) && strings.HasPrefix(name+"/", in+"/") }) {
			s.Errorf("the inputs %q omit %s", inputs, name)
		}
	}
	if _, err := s.Kind.Inputs(os.DirFS(target.Worktree), projectDir, nil); err != nil {
		s.Errorf("Inputs fails while fields wait for upstream outputs: %v", err)
	}
}

func (s *suite) unknownField() {
	target := s.target("one")
	target.Input["misspelt"] = digest.StringOf("x")
	_, err := s.driver().Plan(s.Context(), target, nil)
	if told := new(engine.Told); !errors.As(err, &told) || !strings.Contains(err.Error(), "misspelt") {
		s.Errorf("Plan = %v, want an *engine.Told that names the field", err)
	}
}

func sameDigest(a, b engine.Planned) bool {
	return digest.Same(*a.Part.Member.PlanDigest, *b.Part.Member.PlanDigest)
}

func (s *suite) document(p engine.Planned) *changeset.Document {
	s.Helper()
	doc, err := changeset.Compose([]changeset.Part{p.Part}, "")
	s.check(err)
	doc, err = changeset.Parse(doc.JSON())
	s.check(err)
	return doc
}

// wantUncovered checks that two plans are told apart without their sources.
func (s *suite) wantUncovered(approved, fresh engine.Planned) {
	s.Helper()
	if covered, _ := cover.PlanCoveredBy(s.side(approved), s.side(fresh), s.member); covered {
		s.Error("an approval covers a different change")
	}
}

func (s *suite) side(p engine.Planned) cover.Side {
	s.Helper()
	return cover.Side{Doc: s.document(p), Sources: map[string]string{s.member: "same"}, Evidence: map[string]*plans.Evidence{s.member: p.Evidence}}
}

func (s *suite) digest() {
	preview := s.target("one")
	preview.PlanOnly = true
	first, again, other := s.plan(s.target("one")), s.plan(preview), s.plan(s.target("two"))
	if !sameDigest(first, again) || !digest.Same(s.document(first).Digest, s.document(again).Digest) {
		s.Error("two plans of one change have different digests")
	}
	s.wantUncovered(first, other)
	if m := first.Part.Member; m.Member != s.member || m.Planner != s.Kind.Planner || m.Lexicon != s.Kind.Lexicon || m.Status != changeset.Planned {
		s.Errorf("the member is %+v", m)
	}
	if first.Engine == "" || first.Engine != again.Engine || first.State != other.State {
		s.Errorf("one destination has the engines %q and %q, and the states %q and %q", first.Engine, again.Engine, first.State, other.State)
	}
	s.wantDeployed(first.Target, "")
	s.member += "-other"
	if s.plan(s.target("one")).State == first.State {
		s.Error("independent steps have the same State")
	}
}

func (s *suite) wantAction(p engine.Planned, want changeset.Action) {
	s.Helper()
	if p.NoChanges || s.document(p).Summary.Actions[want] == 0 {
		s.Errorf("the plan has no %s: %+v", want, p.Part.Entries)
	}
}

func sameOutput(a, b engine.Output) bool { return a.Sensitive == b.Sensitive && a.Value.Equal(b.Value) }

func (s *suite) wantOutputs(want map[string]engine.Output) {
	s.Helper()
	if got, err := s.driver().Outputs(s.Context(), s.target("one")); err != nil || !maps.EqualFunc(got, want, sameOutput) {
		s.Errorf("Outputs = %v, %v, want %v", got, err, want)
	}
}

func (s *suite) lifecycle() {
	change := changeset.Create
	if !s.ContentAddressed {
		change = changeset.Update
		s.wantOutputs(nil)
	}
	create := s.plan(s.target("one"))
	s.wantAction(create, changeset.Create)
	planLines := len(s.log)
	out := s.apply(create)
	s.wantDeployed(create.Target, "one")
	s.wantOutputs(out.Outputs)
	if planLines == 0 || len(s.log) == planLines {
		s.Errorf("the plan or the apply logged nothing: %q", s.log)
	}
	got, found, err := s.driver().Recover(s.Context(), s.stored(create))
	if err != nil || !found || !succeeded(got) || !maps.EqualFunc(got.Outputs, out.Outputs, sameOutput) {
		s.Errorf("Recover = %+v, %t, %v, want %+v", got, found, err, out)
	}
	if p := s.plan(s.target("one")); !p.NoChanges {
		s.Errorf("changes remain after the apply: %+v", p.Part.Entries)
	}
	update := s.plan(s.target("two"))
	s.wantAction(update, change)
	s.apply(update)
	s.wantDeployed(update.Target, "two")
	// After a revert the used plan matches the target again, and must still be refused.
	s.apply(s.plan(s.target("one")))
	s.wantRefused(s.Context(), s.stored(update))
}

func (s *suite) moved() {
	s.apply(s.plan(s.target("one")))
	p := s.plan(s.target("two"))
	s.Drift(s.T, p.Target, "drifted")
	if out, err := s.driver().Apply(s.Context(), s.stored(p), nil); err != nil || !out.Moved || out.Error == "" {
		s.Errorf("Apply = %+v, %v, want Moved with a message", out, err)
	}
	s.wantDeployed(p.Target, "drifted")
	s.wantUncovered(p, s.plan(s.target("two")))
}

func (s *suite) notStarted() {
	p := s.stored(s.plan(s.target("one")))
	notReady := errors.New("not ready")
	p.Target.Ready = func() error { return notReady }
	if _, err := s.driver().Apply(s.Context(), p, nil); !errors.Is(err, notReady) {
		s.Errorf("Apply = %v, want the error from Ready", err)
	}
	s.wantDeployed(p.Target, "")
	if _, found, err := s.driver().Recover(s.Context(), p); found || err != nil {
		s.Errorf("Recover = %t, %v for an apply that never started", found, err)
	}
	elsewhere := p
	elsewhere.Target.RunDir = filepath.Join(p.Target.RunDir, "elsewhere")
	elsewhere.File = filepath.Join(elsewhere.Target.RunDir, filepath.Base(p.File))
	if out, found, err := s.driver().Recover(s.Context(), elsewhere); !found || !out.Unknown || err != nil {
		s.Errorf("Recover = %+v, %t, %v without the run directory, want an unknown outcome", out, found, err)
	}
	p.Target.Ready = nil
	s.check(os.Rename(s.plan(s.target("two")).File, p.File))
	s.wantRefused(s.Context(), p)
}

func (s *suite) cancel() {
	ctx, cancel := context.WithCancel(s.Context())
	defer cancel()
	p := s.stored(s.plan(s.target("one")))
	p.Target.Ready = func() error { cancel(); return nil }
	s.wantRefused(ctx, p)
	if _, err := s.driver().Plan(ctx, s.target("one"), nil); !errors.Is(err, context.Canceled) {
		s.Errorf("a cancelled Plan = %v", err)
	}
}

// crash restores the run directory as it was at the first line logged after Ready.
func (s *suite) crash() {
	s.apply(s.plan(s.target("one")))
	p := s.stored(s.plan(s.target("two")))
	snapshot, pending, copyErr := s.TempDir(), false, errors.New("the apply logged nothing after Ready")
	p.Target.Ready = func() error { pending = true; return nil }
	_, err := s.driver().Apply(s.Context(), p, func(string) {
		if pending {
			pending, copyErr = false, os.CopyFS(snapshot, os.DirFS(p.Target.RunDir))
		}
	})
	s.check(errors.Join(err, copyErr, os.RemoveAll(p.Target.RunDir), os.Rename(snapshot, p.Target.RunDir)))
	s.apply(s.plan(s.target("one")))
	if out, found, err := s.driver().Recover(s.Context(), p); err != nil || !found || succeeded(out) {
		s.Errorf("Recover = %+v, %t, %v for an apply that started and is not deployed", out, found, err)
	}
	s.wantDeployed(p.Target, "one")
	s.wantRefused(s.Context(), p)
}

func (s *suite) secrets() {
	const secret = "correct-horse"
	plan := func(value string) engine.Planned {
		target := s.target(value)
		target.Secrets = []digest.Value{digest.StringOf(value)}
		target.CompareKey = []byte("the key of a server")
		return s.plan(target)
	}
	p := plan(secret)
	s.wantAction(p, changeset.Create)
	other := plan(secret + "-2")
	if sameDigest(p, other) {
		s.Error("the digest does not depend on the secret")
	}
	s.wantUncovered(p, other)
	if covered, reason := cover.PlanCoveredBy(s.side(p), s.side(plan(secret)), s.member); !covered {
		s.Errorf("an approval does not cover the same hidden change: %s", reason)
	}
	s.apply(p)
	s.wantDeployed(p.Target, secret)
	if shown := fmt.Sprint(string(s.document(p).JSON()), p.Warnings, p.Engine, s.log); strings.Contains(shown, secret) {
		s.Errorf("the secret is shown: %s", shown)
	}
}

func (s *suite) instances() {
	instance, destroy := s.target("two"), s.target("two")
	instance.Instance, destroy.Instance, destroy.Destroy = "pr-1", "pr-1", true
	if !s.Kind.Instances {
		if _, err := s.driver().Plan(s.Context(), instance, nil); err == nil {
			s.Error("a kind without Instances planned one")
		}
		return
	}
	shared, separate := s.plan(s.target("one")), s.plan(instance)
	if shared.State == separate.State {
		s.Error("an instance has the shared State")
	}
	s.apply(shared)
	s.apply(separate)
	s.wantDeployed(instance, "two")
	p := s.plan(destroy)
	s.wantAction(p, changeset.Delete)
	s.apply(p)
	s.wantDeployed(instance, "")
	s.wantDeployed(shared.Target, "one")
}

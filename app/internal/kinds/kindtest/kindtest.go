// Package kindtest is the conformance suite for step kinds. It also has a kind for tests.
package kindtest

import (
	"context"
	"encoding/json"
	"os"
	"path/filepath"
	"testing"

	"github.com/chant-bot/chant/app/internal/kinds"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/digest"
)

// Fixture describes a step that deploys one string. Each case uses its own member name,
// and the cases run in parallel.
type Fixture struct {
	Kind        kinds.Kind
	Runtime     kinds.Runtime
	Credentials []string
	// ContentAddressed says that each value is a new object, whose outputs are known before it exists.
	ContentAddressed bool
	// Step returns the fields of a step that deploys value, and the files that it reads,
	// relative to the project.
	Step func(member, value string) (input, files map[string]string)
	// Deployed returns the deployed value, or "", without using the driver.
	Deployed func(t *testing.T, target engine.Target) string
	// Drift changes a deployed value without using the driver.
	Drift func(t *testing.T, target engine.Target, value string)
	// Wire makes a target take the value to deploy from inside a field, and returns the path to it.
	// It is for a kinds.Previewer, and adds the preview cases.
	Wire func(t *testing.T, target engine.Target, value string) (path []string)
	// Resource adds a second resource to the step, and Field an optional field to its first one. Both are
	// required, unless the kind is ContentAddressed.
	Resource, Field Addition
	// Whole says that the service deploys a step as one unit, and itself deletes what leaves the files.
	Whole bool
}

// Addition is something that a step may declare besides the value "one".
type Addition struct {
	// Name is a part of its address or path.
	Name string
	// Step is Fixture.Step with the value "one" and the addition.
	Step func(member string) (input, files map[string]string)
	// Exists reports whether it is deployed, without using the driver.
	Exists func(t *testing.T, target engine.Target) bool
}

// Run checks that a kind follows the contract of package kinds.
func Run(t *testing.T, f Fixture) {
	t.Helper()
	cases := map[string]func(*suite){
		"inputs": (*suite).inputs, "unknown-field": (*suite).unknownField, "digest": (*suite).digest,
		"lifecycle": (*suite).lifecycle, "moved": (*suite).moved, "not-started": (*suite).notStarted,
		"cancel": (*suite).cancel, "crash": (*suite).crash, "secrets": (*suite).secrets, "instances": (*suite).instances,
		"policies": (*suite).policies,
	}
	if !f.ContentAddressed {
		cases["removal"] = (*suite).removal
	}
	if f.Wire != nil {
		cases["preview"] = func(s *suite) { s.preview(false) }
		cases["preview-sensitive"] = func(s *suite) { s.preview(true) }
	}
	for name, check := range cases {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			check(&suite{T: t, Fixture: f, member: name})
		})
	}
}

const projectDir = "project"

// Target returns a target in a new checkout. The names of files are relative to its project.
func Target(t *testing.T, member string, input, files map[string]string) engine.Target {
	t.Helper()
	checkout := t.TempDir()
	target := engine.Target{
		Member: member, Input: map[string]digest.Value{},
		Worktree: checkout, ProjectDir: filepath.Join(checkout, projectDir), RunDir: filepath.Join(t.TempDir(), "run"),
	}
	for name, value := range input {
		target.Input[name] = digest.StringOf(value)
	}
	for name, content := range files {
		path := filepath.Join(target.ProjectDir, name)
		if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	return target
}

type suite struct {
	*testing.T
	Fixture
	member string
	log    []string
}

func (s *suite) check(err error) {
	s.Helper()
	if err != nil {
		s.Fatal(err)
	}
}

func (s *suite) sink(line string) { s.log = append(s.log, line) }

// driver opens a new driver for each call, so that none can rely on its memory.
func (s *suite) driver() kinds.Driver {
	s.Helper()
	d, err := s.Kind.Open(s.Runtime)
	s.check(err)
	return d
}

func (s *suite) target(value string) engine.Target {
	s.Helper()
	return s.targetOf(s.Step(s.member, value))
}

func (s *suite) targetOf(input, files map[string]string) engine.Target {
	s.Helper()
	target := Target(s.T, s.member, input, files)
	target.Kind, target.Credentials = s.Kind.Name, s.Credentials
	return target
}

func (s *suite) plan(target engine.Target) engine.Planned {
	s.Helper()
	p, err := s.driver().Plan(s.Context(), target, s.sink)
	s.check(err)
	if p.Part.Member.PlanDigest == nil {
		s.Fatal("the plan has no digest")
	}
	return p
}

// stored passes a plan through JSON and removes its checkout.
func (s *suite) stored(p engine.Planned) (stored engine.Planned) {
	s.Helper()
	data, err := json.Marshal(p)
	s.check(err)
	s.check(json.Unmarshal(data, &stored))
	s.check(os.RemoveAll(p.Target.ProjectDir))
	return stored
}

func succeeded(out engine.Outcome) bool { return out.Error == "" && !out.Moved && !out.Unknown }

func (s *suite) apply(p engine.Planned) engine.Outcome {
	s.Helper()
	out, err := s.driver().Apply(s.Context(), s.stored(p), s.sink)
	if err != nil || !succeeded(out) {
		s.Fatalf("Apply = %+v, %v", out, err)
	}
	return out
}

func (s *suite) wantRefused(ctx context.Context, p engine.Planned) {
	s.Helper()
	before := s.Deployed(s.T, p.Target)
	if out, err := s.driver().Apply(ctx, p, nil); err == nil && out.Error == "" {
		s.Errorf("Apply = %+v, want a failure", out)
	}
	s.wantDeployed(p.Target, before)
}

func (s *suite) wantDeployed(target engine.Target, want string) {
	s.Helper()
	if got := s.Deployed(s.T, target); got != want {
		s.Fatalf("%q is deployed, want %q", got, want)
	}
}

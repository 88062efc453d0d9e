package cloudtest

import (
	"context"
	"errors"
	"fmt"
	"path"
	"strings"
	"testing"

	"github.com/chant-bot/chant/app/internal/kinds"
	"github.com/chant-bot/chant/app/internal/kinds/kindtest"
	"github.com/chant-bot/chant/engine"
)

// Step is a step with one file, on a server of its own.
type Step struct {
	*Server

	Input map[string]string
	// Files and Vars are added to the step's file and to the server's credentials.
	Files map[string]string
	Vars  []string
	// Last is the plan that Deploy made last.
	Last engine.Planned
	// BeforeWrites runs once an apply has read the resources. It may be nil.
	BeforeWrites func()

	t       *testing.T
	driver  kinds.Driver
	file    string
	earlier []engine.EarlierStep
	claims  map[string]string
}

// NewStep takes the step's fields, and the name of its file.
func NewStep(t *testing.T, kind kinds.Kind, input map[string]string, file string) *Step {
	t.Helper()
	driver, err := kind.Open(kinds.Runtime{})
	if err != nil {
		t.Fatal(err)
	}
	s := &Step{Server: Start(), Input: input, Files: map[string]string{}, t: t, driver: driver, file: file}
	t.Cleanup(s.Close)
	return s
}

func (s *Step) target(text string) engine.Target {
	s.Files[s.file] = text
	target := kindtest.Target(s.t, "member", s.Input, s.Files)
	target.Credentials = append(s.Credentials(), s.Vars...)
	return target
}

func (s *Step) plan(text string) (engine.Planned, error) {
	target := s.target(text)
	target.Earlier = s.earlier
	target.Claimed = func(context.Context) (map[string]string, error) { return s.claims, nil }
	target.Ready = func() error {
		if s.BeforeWrites != nil {
			s.BeforeWrites()
		}
		return nil
	}
	return s.driver.Plan(s.t.Context(), target, nil)
}

// Deploy plans and applies a file. It returns the planned changes, one attribute a line.
func (s *Step) Deploy(text string) (string, engine.Outcome) {
	s.t.Helper()
	var out engine.Outcome
	p, err := s.plan(text)
	s.Last = p
	if err == nil {
		p.Target.Earlier = nil
		p.Target.Claimed = nil
		out, err = s.driver.Apply(s.t.Context(), p, nil)
	}
	if err != nil {
		s.t.Fatal(err)
	}
	var changes strings.Builder
	for _, e := range p.Part.Entries {
		for _, a := range e.Attributes {
			flags := map[bool]string{true: "unknown"}[a.Unknown] + map[bool]string{true: " sensitive"}[a.Sensitive]
			fmt.Fprintf(&changes, "%s %s %s=%s%s\n", e.Action, path.Base(e.Address), a.Path, a.After, flags)
		}
	}
	return changes.String(), out
}

// Refuses checks that a file fails to plan, with a message for users.
func (s *Step) Refuses(text, message string) {
	s.t.Helper()
	_, err := s.plan(text)
	if _, told := errors.AsType[*engine.Told](err); !told || !strings.Contains(err.Error(), message) {
		s.t.Errorf("got %v, want %q for:\n%s", err, message, text)
	}
}

// Next deploys a file that must apply, and makes it the last applied version.
func (s *Step) Next(text string) string {
	s.t.Helper()
	changes, out := s.Deploy(text)
	if out.Error != "" {
		s.t.Fatalf("planned:\n%s%s", changes, out.Error)
	}
	s.earlier = []engine.EarlierStep{{Target: s.target(text)}}
	return changes
}

// Wrote calls Next, and checks the names that it adds to Writes.
func (s *Step) Wrote(text, want string) {
	s.t.Helper()
	before := len(s.Writes())
	changes := s.Next(text)
	if got := strings.Join(s.Writes()[before:], " "); got != want {
		s.t.Errorf("wrote %q, want %q; planned:\n%s%q", got, want, changes, s.Last.Warnings)
	}
}

// Warned checks the warnings of the last plan.
func (s *Step) Warned(texts ...string) {
	s.t.Helper()
	for _, text := range texts {
		if !strings.Contains(strings.Join(s.Last.Warnings, "\n"), text) {
			s.t.Errorf("the warnings omit %q: %q", text, s.Last.Warnings)
		}
	}
}

// Claim lets a step named other declare a file's resources.
func (s *Step) Claim(text string) {
	s.t.Helper()
	lister, _ := s.driver.(kinds.Lister)
	resources, err := lister.Declared(s.t.Context(), s.target(text))
	if err != nil {
		s.t.Fatal(err)
	}
	s.claims = map[string]string{}
	for _, r := range resources {
		s.claims[r.ID] = "other"
	}
}

// ClaimAlias makes a step of another kind declare one resource.
func (s *Step) ClaimAlias(alias string) { s.claims = map[string]string{alias: "other"} }

package cfn

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/chant-bot/chant/app/internal/kinds/cfn/cfntest"
	"github.com/chant-bot/chant/app/internal/kinds/kindtest"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/digest"
)

// item is a template whose one resource has some properties.
func item(properties string) string {
	return "Resources:\n  Item:\n    Type: AWS::SSM::Parameter\n    Properties: {" + properties + "}\n"
}

func parameter(declaration string) string { return "Parameters:\n  P: {" + declaration + "}\n" }

func TestConformance(t *testing.T) {
	t.Parallel()
	a := newAccount(t)
	body := func(v string) string { return item("Type: String, Value: "+v) + "Outputs: {V: {Value: " + v + "}}" }
	addition := func(name, body, resource, property string) kindtest.Addition {
		return kindtest.Addition{
			Name: name,
			Step: func(string) (map[string]string, map[string]string) {
				return map[string]string{"template": "t.yaml"}, map[string]string{"t.yaml": body}
			},
			Exists: func(_ *testing.T, target engine.Target) bool {
				return a.Property(target.Member, resource, property) != ""
			},
		}
	}
	kindtest.Run(t, kindtest.Fixture{
		Kind: Kind(), Credentials: a.Env(),
		Step: func(_, v string) (map[string]string, map[string]string) {
			return map[string]string{"template": "t.yaml"}, map[string]string{"t.yaml": body(v)}
		},
		Deployed: func(_ *testing.T, target engine.Target) string { return a.Property(target.Member, "Item", "Value") },
		Drift: func(_ *testing.T, target engine.Target, v string) {
			a.With(func(s *cfntest.State) { s.Update(target.Member, body(v)) })
		},
		Whole:    true,
		Resource: addition("Extra", item("Type: String, Value: one")+"  Extra: {Type: 'AWS::SQS::Queue', Properties: {Name: q}}", "Extra", "Name"),
		Field:    addition("Tier", item("Type: String, Value: one, Tier: Advanced"), "Item", "Tier"),
		Wire: func(t *testing.T, target engine.Target, v string) []string {
			t.Helper()
			check(t, os.WriteFile(filepath.Join(target.ProjectDir, "t.yaml"), []byte(parameter("Type: String")+body("!Ref P")), 0o600))
			target.Input["inputs"] = call("P", digest.StringOf(v))
			return []string{"inputs", "P"}
		},
	})
}

type account struct {
	*cfntest.Server

	t *testing.T
}

// newAccount fails a test that leaves a change set, an empty stack or an upload.
func newAccount(t *testing.T) account {
	t.Helper()
	a := account{cfntest.Start(t), t}
	t.Cleanup(func() {
		if left := a.Leftovers(); len(left) > 0 {
			t.Errorf("left behind: %q", left)
		}
	})
	return a
}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func parse(t *testing.T, body string) *template {
	t.Helper()
	parsed, err := parseTemplate("t.yaml", []byte(body))
	check(t, err)
	return parsed
}

// file starts another file in a body, after t.yaml.
func file(name string) string { return "\n=== " + name + "\n" }

func filesOf(body string) map[string]string {
	files := map[string]string{}
	for part := range strings.SplitSeq("t.yaml\n"+body, "\n=== ") {
		name, content, _ := strings.Cut(part, "\n")
		files[name] = content
	}
	return files
}

func contains(t *testing.T, got string, words ...string) {
	t.Helper()
	for _, want := range words {
		if !strings.Contains(got, want) {
			t.Errorf("no %q in: %s", want, got)
		}
	}
}

var hashes = regexp.MustCompile(handlePrefix + `\w{64}`)

// target is the stack "app", with more fields of its step in YAML.
func (a account) target(body, more string) engine.Target {
	target := kindtest.Target(a.t, "app", nil, filesOf(body))
	target.Input, target.Credentials = fieldsOf(parse(a.t, "{template: t.yaml, "+more+"}").typed), a.Env()
	return target
}

func (a account) try(body, more string) (engine.Planned, error) {
	return driver{}.Plan(a.t.Context(), a.target(body, more), nil)
}

func (a account) plan(body, more string) engine.Planned {
	a.t.Helper()
	p, err := a.try(body, more)
	check(a.t, err)
	return p
}

func (a account) apply(p engine.Planned) engine.Outcome {
	a.t.Helper()
	out, err := driver{}.Apply(a.t.Context(), p, nil)
	check(a.t, err)
	return out
}

func (a account) deploy(body, more string) engine.Outcome {
	a.t.Helper()
	out := a.apply(a.plan(body, more))
	if out.Error != "" {
		a.t.Fatal(out.Error)
	}
	return out
}

func (a account) refuses(body, more, want string) {
	a.t.Helper()
	_, err := a.try(body, more)
	if _, told := errors.AsType[*engine.Told](err); !told || !strings.Contains(err.Error(), want) {
		a.t.Errorf("Plan = %v, want an error for users with %q", err, want)
	}
}

// on calls f before each request of one kind.
func (a account) on(action string, f func(*cfntest.State) string) {
	a.With(func(s *cfntest.State) {
		s.Intercept = func(got string) string {
			if got != action {
				return ""
			}
			return f(s)
		}
	})
}

func (a account) shows(p engine.Planned, want string) {
	a.t.Helper()
	var words []string
	for _, e := range p.Part.Entries {
		words = append(words, string(e.Action), e.Address)
		for _, at := range e.Attributes {
			mark := map[bool]string{true: "?"}[at.Unknown] + map[bool]string{true: "*"}[at.Sensitive]
			words = append(words, fmt.Sprintf("%s:%s>%s%s", at.Path, literal(at.Before), literal(at.After), mark))
		}
	}
	if got := hashes.ReplaceAllString(fmt.Sprint(words, p.Moves), "#"); got != want {
		a.t.Errorf("the plan is\n%s, want\n%s", got, want)
	}
}

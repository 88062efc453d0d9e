package project

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"
)

// CommandKind is the step kind that runs a shell command.
const CommandKind = "command"

// Command is the fields of a command step that take no references.
type Command struct {
	Run     string
	Watch   []string      // globs, relative to the project
	Timeout time.Duration // 0 leaves only the apply's timeout
}

var shellVariable = regexp.MustCompile(`^[A-Za-z_][A-Za-z0-9_]*$`)

// Command parses the fields of a command step. ParseComponent leaves them unchecked, because it must still accept old
// commits in which any field was allowed. The error is Problems.
func (s Step) Command() (Command, error) {
	r := &reader{code: CodeComponentInvalid, file: s.File}
	o, ok := r.object(s.Input, CommandKind, false, "kind", "name", "run", "env", "watch", "timeout")
	if !ok {
		return Command{}, r.problems.Err()
	}
	o.required("run", "write the shell command")
	o.name("name", componentPattern, nameWords)
	c := Command{Run: o.text("run"), Watch: o.words("watch", badWatch)}
	if c.Run != "" && strings.TrimSpace(c.Run) == "" {
		o.fail("run", "write the shell command", "is blank")
	}
	for _, text := range append([]string{c.Run}, c.Watch...) {
		if _, reference, _ := textReference(text); reference {
			r.fail(s.Line, CommandKind, `pass the value in "env"`, `%q is a reference, which "run" and "watch" do not take`, text)
		}
	}
	if t := o.text("timeout"); t != "" {
		c.Timeout, ok = ParseDuration(t)
		if !ok || c.Timeout == 0 {
			o.fail("timeout", "write a duration, such as 30s or 5m", "%q is not a duration above zero", t)
		}
	}
	if env := s.Input.Get("env"); env != nil && r.is(env, Object, o.field("env")) {
		for _, f := range env.Fields {
			if !shellVariable.MatchString(f.Name) || f.Name == "stackOutput" { // names must not be outputs
				r.fail(f.Line, o.field("env"), "give each value a name of letters, digits and underscores", "variable name %q is not allowed", f.Name)
			}
		}
	}
	return c, r.problems.Err()
}

// IsCommand reports whether the step runs a shell command.
func (s Step) IsCommand() bool { return s.Kind == CommandKind }

// onlyCommands returns the phases with only their command steps, and drops those that become empty.
func onlyCommands(phases []DeployPhase) (kept []DeployPhase) {
	for _, p := range phases {
		var steps []Step
		for _, s := range p.Steps {
			if s.IsCommand() {
				steps = append(steps, s)
			} else if s.Phase != nil {
				for _, inner := range onlyCommands([]DeployPhase{*s.Phase}) {
					s.Phase = &inner
					steps = append(steps, s)
				}
			}
		}
		p.Steps = steps
		if len(steps) > 0 {
			kept = append(kept, p)
		}
	}
	return kept
}

// Verifies reports whether a step belongs to the component's verify phases.
func (c *Component) Verifies(s Step) bool {
	return slices.ContainsFunc(flatten(nil, c.Verify), func(v Step) bool { return v.Input == s.Input })
}

// commandMember returns a command step's name in a plan. It is derived from the component's, with a number if several
// would share it.
func (c *Component) commandMember(s Step) string {
	label := func(s Step) string {
		if name := cmp.Or(s.Input.Get("name"), &Node{}).Text; componentPattern.MatchString(name) {
			return name
		}
		if c.Verifies(s) {
			return "verify"
		}
		return CommandKind
	}
	own := label(s)
	alike := slices.DeleteFunc(c.WithRollback().Steps(), func(o Step) bool { return !o.IsCommand() || label(o) != own })
	if i := slices.IndexFunc(alike, func(o Step) bool { return o.Input == s.Input }); i > 0 {
		own = fmt.Sprintf("%s-%d", own, i+1)
	}
	return c.Name + "-" + own
}

// OnFailure returns the onFailure steps of the phases that contain any of the given steps, inner
// phases first.
func (c *Component) OnFailure(failed ...Step) (steps []Step) {
	var visit func(p DeployPhase) bool
	visit = func(p DeployPhase) (contains bool) {
		for _, s := range p.Steps {
			if s.Phase != nil && visit(*s.Phase) || slices.Contains(failed, s) {
				contains = true
			}
		}
		if contains {
			steps = append(steps, p.OnFailure...)
		}
		return contains
	}
	for _, p := range slices.Concat(c.Deploy, c.Rollback) {
		visit(p)
	}
	return steps
}

// FailureCommands returns the commands that run only after a failure: those of onFailure and rollback.
func (c *Component) FailureCommands() []Step {
	return slices.DeleteFunc(flatten(c.OnFailure(c.WithRollback().Steps()...), c.Rollback), func(s Step) bool { return !s.IsCommand() })
}

// skippedSteps warns of the steps of verify and onFailure that are not commands.
func (c *Component) skippedSteps() (warnings []string) {
	warn := func(field string, steps []Step) {
		for _, s := range steps {
			if !s.IsCommand() {
				warnings = append(warnings, fmt.Sprintf(`%s:%d: this %s step of %q has no effect; use a "command" step, or remove it`, s.File, s.Line, cmp.Or(s.Kind, "phase"), field))
			}
		}
	}
	warn("verify", flatten(nil, c.Verify))
	warn("onFailure", c.OnFailure(c.WithRollback().Steps()...))
	return warnings
}

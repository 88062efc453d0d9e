package planning

import (
	"bytes"
	"context"
	"slices"
	"strings"
	"sync"

	"github.com/chant-bot/chant/app/internal/source/tfscan"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/project"
)

// secretRoutes are the ways by which a member gets sensitive outputs. It is zero for one that gets none.
type secretRoutes int

const (
	throughState secretRoutes = 1 << iota
	throughVariable
)

// markSecretReaders adds the roots that read an output which its root declares sensitive.
// Terraform treats such a value as plain, both in the reader's plan and in its state.
func (s *scanned) markSecretReaders(readers map[string]secretRoutes) {
	s.markStepSecrets(s.project.Components, readers)
	claims := sync.OnceValue(s.project.Claims)
	for upstream, scan := range s.roots {
		if len(scan.Sensitive) == 0 {
			continue
		}
		sensitive := func(output string) bool {
			name, _, _ := strings.Cut(output, ".")
			return slices.Contains(scan.Sensitive, name)
		}
		for name, root := range s.roots {
			if root.Unit != nil && scan.Unit != nil && slices.ContainsFunc(root.Unit.Dependencies, func(d tfscan.Dependency) bool {
				return d.Dir == scan.Unit.Dir && (d.All || slices.ContainsFunc(d.Outputs, sensitive))
			}) {
				readers[name] |= throughVariable
			}
			for _, state := range root.RemoteStates {
				if names, all := state.Outputs(); slices.ContainsFunc(state.Locations, scan.State.MayBe) && (all || slices.ContainsFunc(names, sensitive)) {
					readers[name] |= throughState
				}
			}
		}
		for _, c := range s.project.Components {
			for _, read := range c.Reads() {
				if read.Step >= 0 && read.Component == claims()[upstream] && sensitive(read.Output) {
					readers[c.MemberOf(c.Steps()[read.Step])] |= routeOf(read)
				}
			}
		}
	}
}

func routeOf(read project.Read) secretRoutes {
	if strings.Contains(read.State, "data.terraform_remote_state.") {
		return throughState
	}
	return throughVariable
}

// mayDropStateRead reports whether a change to these roots can have removed a remote state
// read. The old value is then still in the state, and so in the plan.
func (in PlanInput) mayDropStateRead(ctx context.Context, from string, roots, files []string) bool {
	if slices.ContainsFunc(roots, func(name string) bool { return len(in.scope.roots[name].RemoteStates) > 0 }) {
		return true
	}
	// A removed module call matters only if there is a secret that it could have read.
	secrets := false
	for _, root := range in.scope.roots {
		secrets = secrets || len(root.Sensitive) > 0
	}
	return len(roots) > 0 && slices.ContainsFunc(files, func(file string) bool {
		if secrets && strings.HasSuffix(file, ".hcl") { // it may have had a dependency
			return true
		}
		if !strings.Contains(file, ".tf") && !strings.Contains(file, ".tofu") {
			return false
		}
		old, _, err := in.Site.Clone.ReadFile(ctx, from, file)
		return err != nil || bytes.Contains(old, []byte("terraform_remote_state")) || secrets && bytes.Contains(old, []byte("module"))
	})
}

// secrets returns the values for Target.Secrets. Any entry makes the step a reader of a secret, so
// a secret whose value is not known here is represented by null.
func (s *scope) secrets(ref StepRef, u upstream) []digest.Value {
	lookup := u.lookupAsText
	if ref.Step().RootOf() != "" { // its driver hides only the text that repeats a secret
		lookup = u.lookup
	}
	var secrets []digest.Value
	for _, read := range ref.outputReads() {
		if value, sensitive := lookup(read.Component, read.Output); sensitive {
			secrets = append(secrets, secretsIn(value, u.values)...)
		}
	}
	if len(secrets) == 0 && s.secretReaders[ref.Member()] != 0 {
		return []digest.Value{digest.NullValue()}
	}
	return secrets
}

// repeats returns the values for Target.Repeats.
func (u upstream) repeats(ref StepRef) (repeats []digest.Value) {
	for _, read := range ref.outputReads() {
		for _, output := range u.values[read.Component] {
			if !output.Repeats.IsAbsent() {
				repeats = append(repeats, output.Repeats)
			}
		}
	}
	return repeats
}

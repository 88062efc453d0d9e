package scoping

import (
	"maps"
	"slices"
	"strings"
	"sync"

	"github.com/chant-bot/chant/app/internal/stages/planning/scanning"
	"github.com/chant-bot/chant/app/internal/stages/planning/stepref"
	"github.com/chant-bot/chant/engine/drivers/tfscan"
	"github.com/chant-bot/chant/engine/project"
)

// SecretRoutes are the ways by which a member gets sensitive outputs. It is zero for one that gets none.
type SecretRoutes int

// The routes: a terraform_remote_state block, or a variable or Terragrunt input.
const (
	throughState SecretRoutes = 1 << iota
	ThroughVariable
)

// MarkSecretReaders adds the roots that read an output which its root declares sensitive.
// Terraform treats such a value as plain, both in the reader's plan and in its state.
func MarkSecretReaders(s *scanning.Scan, readers map[string]SecretRoutes) {
	markStepSecrets(s, s.Project.Components, readers)
	claims := sync.OnceValue(s.Project.Claims)
	for upstream, scan := range s.Roots {
		if len(scan.Sensitive) == 0 {
			continue
		}
		sensitive := func(output string) bool {
			name, _, _ := strings.Cut(output, ".")
			return slices.Contains(scan.Sensitive, name)
		}
		for name, root := range s.Roots {
			if root.Unit != nil && scan.Unit != nil && slices.ContainsFunc(root.Unit.Dependencies, func(d tfscan.Dependency) bool {
				readsSecret := d.All || slices.ContainsFunc(d.Outputs, sensitive)
				return readsSecret && d.Dir == scan.Unit.Dir
			}) {
				readers[name] |= ThroughVariable
			}
			for _, state := range root.RemoteStates {
				if !slices.ContainsFunc(state.Locations, scan.State.MayBe) {
					continue
				}
				if names, all := state.Outputs(); all || slices.ContainsFunc(names, sensitive) {
					readers[name] |= throughState
				}
			}
		}
		for _, c := range s.Project.Components {
			for _, read := range c.Reads() {
				if read.Step >= 0 && read.Component == claims()[upstream] && sensitive(read.Output) {
					readers[c.MemberOf(c.Steps()[read.Step])] |= RouteOf(read)
				}
			}
		}
	}
}

// RouteOf returns how a read passes its value to the reader.
func RouteOf(read project.Read) SecretRoutes {
	if strings.Contains(read.State, "data.terraform_remote_state.") {
		return throughState
	}
	return ThroughVariable
}

// markStepSecrets adds the members that read a sensitive output, where the reader or the source is not a Terraform
// root.
func markStepSecrets(s *scanning.Scan, components []*project.Component, readers map[string]SecretRoutes) {
	if len(s.Steps) == 0 {
		return
	}
	steps := map[string][]stepref.Ref{}
	for _, c := range components {
		steps[c.Name] = stepref.All(c)
	}
	for _, ref := range slices.Concat(slices.Collect(maps.Values(steps))...) {
		for _, read := range ref.OutputReads() {
			sources := steps[read.Component]
			prefix := ""
			if phase, ok := strings.CutPrefix(read.Component, stepref.PhasePrefix); ok {
				sources = ref.StepsOfPhase(phase)
				prefix = "outputs."
			}
			for _, from := range sources {
				var sensitive []string
				if step := s.Steps[from.ID()]; step != nil {
					sensitive = step.Links.Sensitive
				} else if root := s.Roots[from.Step().RootOf()]; root != nil && s.Steps[ref.ID()] != nil {
					sensitive = root.Sensitive
				}
				if slices.ContainsFunc(sensitive, func(name string) bool { return strings.HasPrefix(read.Output+".", prefix+name+".") }) {
					readers[ref.Member()] |= ThroughVariable
				}
			}
		}
	}
}

package declare

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"github.com/chant-bot/chant/engine/project"
)

// UndeclaredGates returns the entries of identity.gates that guard nothing. given are the gates that the running command names.
func UndeclaredGates(dir string, w *project.Workspace, given ...string) []project.UndeclaredGate {
	if !w.Declaration.Identity.NeedsSigners() {
		return nil
	}
	return w.Declaration.UndeclaredGates(append(stepGates(dir, w), given...))
}

// IdentityWarnings returns the entries of identity.gates that too few signers can meet.
func IdentityWarnings(w *project.Workspace) (warnings []string) {
	id := w.Declaration.Identity
	if id == nil || len(id.Gates) == 0 {
		return nil
	}
	quorum := 1
	for _, e := range w.Declaration.Envs("") {
		quorum = max(quorum, e.MinApprovals)
	}
	for _, name := range slices.Sorted(maps.Keys(id.Gates)) {
		if n, why := countSigners(id, id.Gates[name].Class); n < quorum {
			warnings = append(warnings, fmt.Sprintf("identity.gates.%s cannot be met: it needs %d and has %d usable signers in %s; %s", name, quorum, n, id.SignersFile, why))
		}
	}
	return warnings
}

// countSigners counts the people of a class who can sign, and suggests why there are not more.
func countSigners(id *project.Identity, class string) (n int, why string) {
	names, keys := map[string]bool{}, map[string]bool{}
	for _, s := range id.Signers {
		switch {
		case s.Unusable != "":
			why = cmp.Or(why, "for "+s.Principal+", "+s.Unusable)
		case class != "" && !slices.Contains(s.Classes, class):
			why = cmp.Or(why, "grant roles in "+project.TrustFile)
		default:
			names[s.Principal], keys[s.Key] = true, true
		}
	}
	return min(len(names), len(keys)), cmp.Or(why, "add a key for each approver, and commit the file")
}

// stepGates lists the gates of components and Ops. An invalid Op is reported elsewhere.
func stepGates(dir string, w *project.Workspace) (gates []string) {
	for _, p := range w.Projects {
		components := slices.Clone(p.Components)
		files, _ := OpFiles(dir, w, p)
		for _, file := range files {
			if op, err := LoadOp(dir, file); err == nil {
				components = append(components, op.Component)
			}
		}
		for _, c := range components {
			for _, step := range c.Steps() {
				if step.Gate != nil {
					gates = append(gates, step.Gate.Name, project.ComponentGate(c.Name, step.Gate.Name))
				}
			}
		}
	}
	return gates
}

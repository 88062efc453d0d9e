package rootstate

import (
	"cmp"
	"maps"
	"slices"

	"github.com/chant-bot/chant/engine/record"
)

// StateUse is what one pass of an apply did to a root's Terraform state.
type StateUse struct {
	Root string
	// Read reports that the plan read a state. Lineage and Resources describe that state after the apply.
	Read      bool
	Lineage   string
	Resources int
	// RemovedAt is the last commit that declared a root which the plan destroys.
	RemovedAt string
	// Planned reports a saved plan or a failed one, and Done a plan that applied or is empty.
	Planned, Started, Done bool
	// Stateless reports a saved plan without a state, such as that of a Kubernetes step.
	Stateless bool
	// Outputs are the entries for record.States.Outputs that the apply has changed.
	Outputs map[string]string
}

// recordStates records the state of each root that the apply reached.
func (e *Env) recordStates(a Apply, end End, own func(root string) bool) {
	if e.States.Roots == nil {
		e.States.Roots = map[string]record.State{}
	}
	roots := e.States.Roots
	for _, use := range end.States {
		s := roots[use.Root]
		code := cmp.Or(use.RemovedAt, a.Commit)
		if slices.Contains(end.Reserved, use.Root) { // a reserved root can start at any time
			use.Started = true
			use.Done = false
		}
		if own(use.Root) && use.Stateless && use.RemovedAt == "" {
			e.recordStep(use, a.Commit)
		}
		if own(use.Root) {
			e.recordOutputs(use)
		}
		switch {
		case !own(use.Root):
			continue
		case use.Done && (use.Read || use.RemovedAt != ""):
			s = record.State{Lineage: use.Lineage, Resources: use.Resources, Started: code, Destroyed: use.RemovedAt != ""}
		case use.RemovedAt != "", use.Read && use.Started:
			s.Started = code
			s.Destroyed = false
		case use.Planned && a.Unfinished != "": // a run that died may have started it
			s.Started = cmp.Or(s.Started, a.Unfinished)
		default:
			continue
		}
		roots[use.Root] = s
	}
	if end.Record == nil {
		return
	}
	e.States.Steps = nil
	maps.DeleteFunc(e.States.Outputs, func(root string, _ map[string]string) bool { return !slices.Contains(a.Roots, root) })
	maps.DeleteFunc(roots, func(root string, s record.State) bool { return s.Resources == 0 || !slices.Contains(a.Roots, root) })
	for root, s := range roots {
		s.Started = ""
		roots[root] = s
	}
}

func (e *Env) recordOutputs(use StateUse) {
	if len(use.Outputs) == 0 {
		return
	}
	all := map[string]map[string]string{use.Root: {}}
	maps.Copy(all[use.Root], e.States.Outputs[use.Root])
	maps.Copy(all[use.Root], use.Outputs)
	for root, hashes := range e.States.Outputs {
		if root != use.Root {
			all[root] = hashes
		}
	}
	e.States.Outputs = all
}

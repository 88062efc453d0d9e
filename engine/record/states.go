package record

import "errors"

// States records which state each root of an environment had at its last apply. It has no backend
// settings, which can be secret; the applied commit has those that are not.
type States struct {
	Version int              `json:"version"`
	Env     string           `json:"env"`
	Roots   map[string]State `json:"roots,omitempty"`
	// Idle has, by root, the merges that changed its code but gave it an empty plan.
	Idle map[string]Idle `json:"idle,omitempty"`
	// Rewrite is set from a rewrite of the branch until every root has applied it.
	Rewrite *Rewrite `json:"rewrite,omitempty"`
	// Left has the states whose roots a root rule no longer declares, by a hash of their location.
	Left map[string]LeftState `json:"left,omitempty"`
	// Awaited has the states that move to this environment, by a hash of their location. The value is the environment that
	// had not yet approved the move.
	Awaited map[string]string `json:"awaited,omitempty"`
	// Missed has, by merge commit, the roots that the root rules stopped declaring before they had applied that merge.
	Missed map[string][]string `json:"missed,omitempty"`
	// Steps has what the members without a state have run since all roots last applied.
	Steps map[string]StepRuns `json:"steps,omitempty"`
	// Outputs has, for each root with dependents, a hash of the last value that an apply gave each of its outputs, by
	// component.output. Hidden outputs are left out.
	Outputs map[string]map[string]string `json:"outputs,omitempty"`
}

// StepRuns are the commits whose files say what a step without a state has deployed.
type StepRuns struct {
	// Applied is the last commit at which the step finished. Started has the commits at which it has started since.
	Applied string   `json:"applied,omitempty"`
	Started []string `json:"started,omitempty"`
}

// LeftState is a state that stays in its environment although no root has it.
type LeftState struct {
	// Root is the name of the state's root at Commit, and Envs are the environments that the root had then.
	Root   string   `json:"root"`
	Commit string   `json:"commit"`
	Envs   []string `json:"envs,omitempty"`
	// Successor is a root that has the state again, and has yet to apply.
	Successor string `json:"successor,omitempty"`
}

// Idle lists the merges that gave a root an empty plan since it last applied changes. Their code first runs with
// its next change, so their approvals still matter.
type Idle struct {
	// State is a hash of the root's state location, to recognise the root under a new name.
	State string `json:"state,omitempty"`
	// Merges are oldest first.
	Merges []IdleMerge `json:"merges"`
}

// IdleMerge is a merge that changed a root's code, and had nothing to apply there.
type IdleMerge struct {
	Commit string `json:"commit"`
	Base   string `json:"base"`
	PR     int    `json:"pr,omitempty"`
	// Unreviewed reports that nobody approved it. Only then are its Authors listed.
	Unreviewed bool     `json:"unreviewed,omitempty"`
	Authors    []string `json:"authors,omitempty"`
	// Needs is copied from the Merge, if that is unreviewed.
	Needs []string `json:"needs,omitempty"`
	// Adopted reports that the root got this code from a later merge; see Merge.Adopted.
	Adopted bool `json:"adopted,omitempty"`
}

// State is one root's entry in States.
type State struct {
	// Lineage is empty until a plan has read a state that exists.
	Lineage   string `json:"lineage,omitempty"`
	Resources int    `json:"resources"`
	// Started is the commit whose code last ran for the root. It is set until all roots have applied.
	Started string `json:"started,omitempty"`
	// Destroyed says that the root's removal has applied.
	Destroyed bool `json:"destroyed,omitempty"`
}

// LeftFor reports whether this state has resources, and a plan has read a different or an empty state instead.
func (s State) LeftFor(lineage string, empty bool) bool {
	if s.Lineage != "" && lineage != "" {
		return s.Resources > 0 && s.Lineage != lineage
	}
	return s.Resources > 0 && empty
}

// StatesPath is the ledger file of an environment's States.
func StatesPath(prefix, env string) string { return prefix + "_states/" + envSegment(env) + ".json" }

// JSON returns the record as stored.
func (s States) JSON() []byte {
	s.Version = Version
	return encode(s)
}

// ParseStates reads the record.
func ParseStates(data []byte) (s States, err error) {
	if err = decode(data, &s); err == nil {
		err = errors.Join(version(s.Version), named("env", s.Env))
	}
	if s.Rewrite != nil {
		err = errors.Join(err, s.Rewrite.check())
	}
	for state, left := range s.Left {
		err = errors.Join(err, sha("left."+state+".commit", left.Commit))
	}
	for member, runs := range s.Steps {
		err = errors.Join(err, shas("steps."+member+".started", runs.Started))
		if runs.Applied != "" {
			err = errors.Join(err, sha("steps."+member+".applied", runs.Applied))
		}
	}
	for root, idle := range s.Idle {
		for _, m := range idle.Merges {
			err = errors.Join(err, sha("idle."+root+".commit", m.Commit), sha("idle."+root+".base", m.Base))
		}
	}
	return s, err
}

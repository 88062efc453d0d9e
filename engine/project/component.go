package project

import (
	"time"
)

// Component is one *.component.json or .yaml.
type Component struct {
	Name      string
	DependsOn []string
	Disabled  bool          // "enabled": false
	Deploy    []DeployPhase // ends with the commands of Verify
	Verify    []DeployPhase
	Rollback  []DeployPhase
	File      string
	Line      int
	Node      *Node // as authored; nil for a component made in memory

	// Excluded says why the component is not part of the current environment. Disabled is set with it.
	Excluded string
	// Plain reports that the component has no file of its own, and is implied by a root. File is then the config file.
	Plain bool
	// Env is the environment that its roots name, or "".
	Env string
	// Order is the order setting of its roots. A dependency can raise it; see graph.Orders.
	Order int

	refs []Read
}

// DeployPhase is a named list of steps. Nested phases and gates are steps too.
type DeployPhase struct {
	Name      string
	Parallel  bool
	Steps     []Step
	OnFailure []Step
	Line      int
}

// Step is one entry of a phase: a step that deploys something, a gate (Kind is "gate" and Gate is set), or a nested
// phase (Kind is "" and Phase is set).
type Step struct {
	Kind  string
	Input *Node // the step as authored, kind included
	Gate  *GateStep
	Phase *DeployPhase
	File  string
	Line  int
}

// GateStep is a step that waits for an approval. Approvals name it by the component and the gate.
type GateStep struct {
	Name        string
	Timeout     time.Duration // 48 h unless given
	Description string
}

// Source says where a reference reads from.
type Source int

// The places a reference reads from.
const (
	FromOutput  Source = iota // {"stackOutput":{"stack","name"}}
	FromPublish               // @<component>.publish.uri|digest|key
	FromPhase                 // @Phase.field, an earlier phase of this component
	FromEnv                   // $env.name
)

// Read is one reference in a step's input.
type Read struct {
	Source    Source   `json:"source"`
	Component string   `json:"component"` // of FromOutput and FromPublish; the phase name of FromPhase
	Output    string   `json:"output"`    // dot path: output, field or variable
	Path      []string `json:"path"`      // where the value goes in the step's input; array indexes in decimal
	Step      int      `json:"step"`      // index into Component.Steps; -1 outside deploy
	Line      int      `json:"line"`
	// State is the address of the terraform_remote_state data source that makes the read.
	// Such a read passes nothing to the step, and a missing output counts as null.
	State string `json:"state,omitempty"`
}

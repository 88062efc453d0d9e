package engine

import "github.com/chant-bot/chant/engine/plans/terraform/standin"

// Inflow describes the outputs of other roots that a root receives.
type Inflow struct {
	// Outputs lists the received outputs. It omits those read from a remote state that is not known to belong to one of
	// the project's roots.
	Outputs []Received `json:"outputs,omitempty"`
	// SecretVariables reports that a variable gets a secret, or once did. Any value in the state may then derive from it.
	SecretVariables bool `json:"secretVariables,omitempty"`
}

// Received is one output that a root receives. If it has neither State nor Path, any of the root's values may derive
// from it.
type Received struct {
	// State is the address of a terraform_remote_state block, without instance keys, and Output one of its outputs.
	State  string `json:"state,omitempty"`
	Output string `json:"output,omitempty"`
	// Name is COMPONENT.OUTPUT, and Hash the SHA-256 of the value. Both are set only if State is empty. Hash is empty
	// if the value cannot be read, or is Unknown until a member of the same group has applied.
	Name    string `json:"name,omitempty"`
	Hash    string `json:"hash,omitempty"`
	Unknown bool   `json:"unknown,omitempty"`
	// Path is where the value goes in the root's variables.
	Path    []string `json:"path,omitempty"`
	Secrecy Secrecy  `json:"secrecy,omitempty"`
	// StandIns are those of the [Output].
	StandIns standin.Set `json:"-"`
}

// Secrecy says whether a value is a secret.
type Secrecy int

// The values of Secrecy, from least to most.
const (
	// Plain cannot derive from a secret.
	Plain Secrecy = iota
	// MaybeSecret is not marked, but repeats a secret or comes from a root that may read one.
	MaybeSecret
	// Secret is sensitive.
	Secret
)

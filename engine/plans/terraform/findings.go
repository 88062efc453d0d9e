package terraform

import (
	"crypto/sha256"
	"fmt"
	"reflect"
)

// Level is the weight of a finding.
type Level string

// The levels. A policy without other findings has one that is Passed.
const (
	Denied Level = "denied"
	Warned Level = "warning"
	Passed Level = "passed"
)

// Finding is what a policy says about a plan. Its texts are masked.
type Finding struct {
	Policy  string `json:"policy"`
	Level   Level  `json:"level"`
	Message string `json:"message,omitempty"`
	// Output is what a command printed. It may differ in each run, so no approval depends on it.
	Output string `json:"output,omitempty"`
}

// Objection is a policy's denial, which its owners can waive, or a change to an owner rule or a policy, which they must
// approve.
type Objection struct {
	Rule    string   `json:"rule"`
	Message string   `json:"message"`
	Owners  []string `json:"owners,omitempty"` // nil for the environment's approvers
	Count   int      `json:"count"`
	Change  bool     `json:"change,omitempty"`
}

// The names of chant's built-in policies.
const (
	// SameObjectRule denies the destroy of an object that another root has or creates.
	SameObjectRule = "same-object"
	// LostStateRule denies the plan of a root whose resources are in another state.
	LostStateRule = "lost-state"
	// StoredVariableRule denies a plan that would apply a variable of the plan credentials in place of the apply's.
	StoredVariableRule = "stored-variable"
	// PlanIdentityRule denies a plan that may grant a permission to the plan credentials, which every pull request can use.
	PlanIdentityRule = "plan-identity"
)

// ByPolicy reports whether an objection follows from the member's plan alone, so that it ends once a new plan no longer
// has it.
func (o Objection) ByPolicy() bool {
	return !o.Change && o.Rule != SameObjectRule && o.Rule != LostStateRule
}

// ID returns the ID by which a waiver names this objection to a member's plan.
func (o Objection) ID(member string) string {
	return fmt.Sprintf("%.8x", sha256.Sum256(fmt.Appendf(nil, "%q %q %q", member, o.Rule, o.Message)))
}

// Equal reports whether two objections are the same, including who must resolve them.
func (o Objection) Equal(other Objection) bool { return reflect.DeepEqual(o, other) }

package record

// Running is a step that an apply may have started, and whose end is not recorded. It is written before
// any step of that apply starts.
type Running struct {
	Member string `json:"member"`
	// Token and Commit are those of the apply's attempt.
	Token  string `json:"token"`
	Commit string `json:"commit"`
	// Machine identifies the state directory that can tell whether the step runs. Host names it for people.
	Machine string `json:"machine"`
	Host    string `json:"host"`
	// Source is the hash of the member's inputs, and State that of its state's location.
	Source string `json:"source,omitempty"`
	State  string `json:"state,omitempty"`
	// Locks reports that the step holds its backend's lock while it runs.
	Locks bool `json:"locks,omitempty"`
	// Repeatable reports that its plan creates nothing and runs no command.
	Repeatable bool `json:"repeatable,omitempty"`
	// Group reports that it belongs to a group, whose lock on the ledger excludes other machines.
	Group bool `json:"group,omitempty"`
	// Started reports that it is known to have started, and that its result is unknown.
	Started bool `json:"started,omitempty"`
	// Lost reports that a later apply has stopped for the step, and asked a person to check it.
	Lost bool `json:"lost,omitempty"`
}

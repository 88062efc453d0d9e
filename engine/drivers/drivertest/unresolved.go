package drivertest

// UnresolvedInput is an input of a step that has no value yet.
type UnresolvedInput struct {
	// Path is where the value goes in Target.Vars: the variable, then keys and
	// decimal indexes in it.
	Path  []string `json:"path"`
	Reads string   `json:"reads"` // "<component>.<output>"
	// StandIn is a text that occurs nowhere else. Planned values that contain it are unknown in the preview.
	StandIn string `json:"standIn"`
}

package pages

import "time"

// Logs is the page with the output of a plan or apply.
type Logs struct {
	Frame

	Output       []StepOutput
	OutputHidden bool // the viewer may not read logs
}

func (Logs) template() string { return "logs" }

// StepOutput is the output of one step.
type StepOutput struct {
	Title, URL string
	Started    time.Time
	Done       bool
	Text       string // already redacted
	Partial    bool   // Text is only the end
	Folded     bool
}

package report

import (
	"github.com/chant-bot/chant/engine/digest"
)

// Hotfix is the gate at which a component that waits for earlier environments can be approved ahead of them.
type Hotfix struct {
	Component string        `json:"component"`
	Op        string        `json:"op"`
	Gate      string        `json:"gate"`
	Digest    digest.Digest `json:"digest"`
	Sources   string        `json:"sources"`
	// Sign reports that the gate requires signatures.
	Sign bool `json:"sign,omitempty"`
}

// ReasonPlaceholder stands for the reason in a hotfix's approve line. It is not accepted as a reason.
const ReasonPlaceholder = "WHY"

// Comment returns the comment that approves the hotfix.
func (h Hotfix) Comment() string {
	return Line{Op: h.Op, Gate: h.Gate, Digest: h.Digest, Sources: h.Sources}.Comment() + " --reason " + ReasonPlaceholder
}

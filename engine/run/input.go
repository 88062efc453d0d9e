package run

import (
	"crypto/sha256"
	"encoding/hex"

	"github.com/chant-bot/chant/engine/digest"
)

// InputRead is an upstream output that a member was planned with. It holds no sensitive value: Planned and Now are texts
// to show to people.
type InputRead struct {
	From    string `json:"from"` // component
	Output  string `json:"output"`
	Planned string `json:"planned"`
	Now     string `json:"now,omitempty"`
	// Hash identifies the exact value planned with, "" when it was unknown.
	Hash      string `json:"hash,omitempty"`
	Sensitive bool   `json:"sensitive,omitempty"`
	// Optional means that a missing output counts as null.
	Optional bool `json:"optional,omitempty"`
}

// Redacted stands for a sensitive value.
const Redacted = "(sensitive)"

// NotKnown stands for a value that did not exist yet.
const NotKnown = "(not known)"

// InGroup stands for a value that the member's group passes on to it.
const InGroup = "(passed on in its group)"

// NotKept stands for a value of which only its hash was kept.
const NotKept = "(another value)"

// PlannedRead returns the InputRead for the value that a member was planned with. An absent value means that it was not
// known.
func PlannedRead(from, output string, value digest.Value, sensitive bool) InputRead {
	r := InputRead{From: from, Output: output, Planned: shown(value, sensitive), Sensitive: sensitive}
	if !value.IsAbsent() {
		r.Hash = exactHash(value)
	}
	return r
}

// StateRead is like PlannedRead, for terraform_remote_state, whose reader may supply a default for a missing output.
func StateRead(from, output string, value digest.Value, sensitive bool) InputRead {
	if value.IsAbsent() {
		value = digest.NullValue()
	}
	r := PlannedRead(from, output, value, sensitive)
	r.Optional = true
	return r
}

// Moved reports whether an output has changed since the member was planned, given its value just before the member starts.
// It has if it was unknown then, is gone now, or differs even in digits that a double cannot hold. The returned read has
// Now set.
func (r InputRead) Moved(now digest.Value, sensitive bool) (InputRead, bool) {
	if r.Optional && now.IsAbsent() {
		now = digest.NullValue()
	}
	r.Sensitive = r.Sensitive || sensitive
	if r.Sensitive && r.Hash != "" {
		r.Planned = Redacted
	}
	r.Now = shown(now, r.Sensitive)
	return r, r.Hash == "" || now.IsAbsent() || exactHash(now) != r.Hash
}

// MovedTo is like Moved, but takes the current value from the same read in a newer plan.
func (r InputRead) MovedTo(now InputRead) (InputRead, bool) {
	r.Sensitive = r.Sensitive || now.Sensitive
	r.Now = now.Planned
	if r.Sensitive && r.Hash != "" {
		r.Planned = Redacted
	}
	if r.Sensitive && now.Hash != "" {
		r.Now = Redacted
	}
	return r, r.Hash == "" || r.Hash != now.Hash
}

func shown(v digest.Value, sensitive bool) string {
	switch {
	case v.IsAbsent():
		return NotKnown
	case sensitive:
		return Redacted
	}
	text, err := v.MarshalJSON()
	if err != nil {
		return NotKnown
	}
	return string(text)
}

// exactHash hashes a value's exact JSON text, with sorted keys. So numbers that round to one double differ, and so do two
// spellings of one number.
func exactHash(v digest.Value) string {
	text, err := v.MarshalJSON()
	if err != nil {
		return ""
	}
	sum := sha256.Sum256(text)
	return hex.EncodeToString(sum[:])
}

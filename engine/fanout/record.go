package fanout

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"slices"

	"github.com/chant-bot/chant/engine/digest"
)

// Record is the progress of a fan-out, kept in a file between its runs. A later run uses only Completed, to skip those
// components. Outputs are for other readers of the file, and leave out sensitive values.
type Record struct {
	Digest    digest.Digest                      `json:"digest"`
	Completed []string                           `json:"completed"`
	Failed    []string                           `json:"failed"`
	Outputs   map[string]map[string]digest.Value `json:"outputs"`
	Waves     []Wave                             `json:"waves,omitempty"`
}

// Wave records the approval and the outcome of a wave that has a gate.
type Wave struct {
	Wave       int           `json:"wave"`
	Op         string        `json:"op"`
	Gate       string        `json:"gate"`
	Components []string      `json:"components"`
	Digest     string        `json:"digest"` // of the set of its members, "" where none could be planned
	Members    []WaveMember  `json:"members"`
	Status     WaveStatus    `json:"status"`
	ApprovedBy []string      `json:"approvedBy,omitempty"`
	Approved   string        `json:"approved,omitempty"` // another digest that is approved at the gate
	Failed     []WaveFailure `json:"failed,omitempty"`
}

// WaveStatus is how a gated wave ended.
type WaveStatus string

// The ends of a gated wave.
const (
	WaveGated   WaveStatus = "gated"
	WaveApplied WaveStatus = "applied"
	WaveFailed  WaveStatus = "failed"
)

// WaveMember is one of the plans that a wave's digest covers.
type WaveMember struct {
	Member     string         `json:"member"`
	PlanDigest *digest.Digest `json:"planDigest"`
}

// WaveFailure is a component of a wave that failed.
type WaveFailure struct {
	Component string `json:"component"`
	Error     string `json:"error,omitempty"`
}

// ParseRecord reads a record. Invalid content is an error: only the user should decide to run everything again, and an
// unrelated file must not be overwritten.
func ParseRecord(data []byte) (Record, error) {
	var r Record
	if err := json.Unmarshal(data, &r); err != nil {
		return Record{}, fmt.Errorf("it is not a resume record; remove it to start over: %w", err)
	}
	if r.Digest.IsZero() || r.Completed == nil || r.Failed == nil {
		return Record{}, errors.New("it is not a resume record (digest, completed or failed is missing) and will not be overwritten; name another file, or remove it to start over")
	}
	return r, nil
}

// JSON returns the record's file, indented by two spaces and with a final newline.
func (r Record) JSON() ([]byte, error) {
	r.Completed, r.Failed = list(r.Completed), list(r.Failed)
	if r.Outputs == nil {
		r.Outputs = map[string]map[string]digest.Value{}
	}
	var out bytes.Buffer
	enc := json.NewEncoder(&out)
	enc.SetEscapeHTML(false)
	enc.SetIndent("", "  ")
	if err := enc.Encode(r); err != nil {
		return nil, fmt.Errorf("writing the attempt record: %w", err)
	}
	return out.Bytes(), nil
}

// list is a sorted copy that is never null in JSON.
func list(items []string) []string {
	out := append([]string{}, items...)
	slices.Sort(out)
	return out
}

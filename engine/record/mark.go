package record

import (
	"errors"
	"fmt"
)

// Mark identifies the commit and the approvals that an environment's last apply job started with. Another job with
// the same mark would only repeat it. A mark authorises nothing.
type Mark struct {
	Version int    `json:"version"`
	Commit  string `json:"commit"`
	// Approvals is negative if a person has asked for an apply.
	Approvals int `json:"approvals"`
	// News is a hash of the approvals, and of the roots whose freeze or wait had ended.
	News string `json:"news,omitempty"`
}

// MarkPath returns the ledger path of an environment's mark.
func MarkPath(prefix, env string) string {
	return prefix + "_apply-jobs/" + envSegment(env) + ".json"
}

// JSON returns the mark as stored.
func (m Mark) JSON() []byte { return encode(m) }

// ParseMark reads a mark.
func ParseMark(data []byte) (Mark, error) {
	var m Mark
	err := decode(data, &m)
	if err == nil {
		err = errors.Join(version(m.Version), sha("commit", m.Commit))
	}
	if err != nil {
		return Mark{}, fmt.Errorf("reading the mark of the last apply job: %w", err)
	}
	return m, nil
}

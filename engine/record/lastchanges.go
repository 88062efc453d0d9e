package record

import (
	"fmt"
	"maps"
	"time"
)

// LastChanges says when applies last changed each member of an environment, and each of its outputs. It tells which
// plans of open pull requests are outdated. No approval or apply depends on it.
type LastChanges struct {
	Version int                   `json:"version"`
	Members map[string]LastChange `json:"members,omitempty"`
}

// LastChange is the newest change of one member.
type LastChange struct {
	At time.Time `json:"at"`
	// Token identifies the run, which may record the same change again when it ends.
	Token string `json:"token"`
	// Outputs has the time of each output's last change, which may be from an earlier run.
	Outputs map[string]time.Time `json:"outputs,omitempty"`
}

// lastChangesKept bounds the size of the record. A server plans an outdated pull request again long before that.
const lastChangesKept = 30 * 24 * time.Hour

// Add records that a run has changed a member and some of its outputs. It reports whether that is new.
func (c *LastChanges) Add(member, token string, outputs []string, now time.Time) bool {
	last, known := c.Members[member]
	if known && last.Token == token {
		return false
	}
	times := map[string]time.Time{}
	maps.Copy(times, last.Outputs)
	for _, name := range outputs {
		times[name] = now.UTC()
	}
	if c.Members == nil {
		c.Members = map[string]LastChange{}
	}
	c.Members[member] = LastChange{At: now.UTC(), Token: token, Outputs: times}
	return true
}

// DropOld removes the changes that no open pull request's plan can be older than.
func (c *LastChanges) DropOld(now time.Time) {
	oldest := now.Add(-lastChangesKept)
	maps.DeleteFunc(c.Members, func(_ string, last LastChange) bool { return last.At.Before(oldest) })
	for _, last := range c.Members {
		maps.DeleteFunc(last.Outputs, func(_ string, at time.Time) bool { return at.Before(oldest) })
	}
}

// LastChangesPath returns the ledger path of an environment's LastChanges.
func LastChangesPath(prefix, env string) string {
	return prefix + "_last-changes/" + envSegment(env) + ".json"
}

// JSON returns the record as stored.
func (c *LastChanges) JSON() []byte {
	return encode(LastChanges{Version: Version, Members: c.Members})
}

// ParseLastChanges reads a record of last changes.
func ParseLastChanges(data []byte) (LastChanges, error) {
	var c LastChanges
	err := decode(data, &c)
	if err == nil {
		err = version(c.Version)
	}
	if err != nil {
		return LastChanges{}, fmt.Errorf("reading the last changes: %w", err)
	}
	return c, nil
}

package record

import (
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/chant-bot/chant/engine/project"
)

// Repair is a request to replace resources of a root, correct its drift or release its state lock, and what became of it.
type Repair struct {
	Version int `json:"version"`
	// Number counts the repairs of a workspace project, from 1.
	Number int    `json:"number"`
	Env    string `json:"env"`
	Root   string `json:"root"`
	// A repair is of one kind: Replace has the addresses to replace, Drift is set, or LockID names the state lock to
	// release.
	Replace []string `json:"replace,omitempty"`
	Drift   bool     `json:"drift,omitempty"`
	LockID  string   `json:"lockId,omitempty"`
	By      string   `json:"by"`
	// PR is the pull request on which the repair was requested. Comment identifies the comment, and the line in it, with
	// the command.
	PR      int       `json:"pr"`
	Comment string    `json:"comment"`
	At      time.Time `json:"at"`

	Status RepairStatus `json:"status"`
	// Replaced reports that the root has applied, so that only its dependents are left.
	Replaced bool `json:"replaced,omitempty"`
	// InSync reports that a drift check has found nothing left to correct. The next run ends the repair.
	InSync bool `json:"inSync,omitempty"`
	// Seen identifies the approvals and freezes that the last run read.
	Seen string `json:"seen,omitempty"`
	// Passed are the gates that opened.
	Passed []PassedGate `json:"passed,omitempty"`
}

// PassedGate is a gate that opened for a plan of a commit.
type PassedGate struct {
	Gate

	Commit string    `json:"commit"`
	At     time.Time `json:"at"`
	// Central are the central rules that were in force, or nil. It is a pointer so that the type stays comparable.
	Central *[]project.CentralRule `json:"central,omitempty"`
}

// RepairStatus says how far a repair is.
type RepairStatus string

// The statuses of a repair. If one is RepairRunning and nobody holds the environment's lease, it was interrupted.
const (
	RepairWaiting RepairStatus = "waiting"
	RepairRunning RepairStatus = "running"
	RepairDone    RepairStatus = "done"
	RepairFailed  RepairStatus = "failed"
	RepairExpired RepairStatus = "expired"
)

// Open reports whether the repair has not ended.
func (r Repair) Open() bool { return r.Status == RepairWaiting || r.Status == RepairRunning }

// Expired reports whether the request is too old to act on.
func (r Repair) Expired(now time.Time) bool { return now.After(r.At.Add(48 * time.Hour)) }

// Describe says what was asked for, with the texts of users passed through quote.
func (r Repair) Describe(quote func(string) string) string {
	if r.LockID != "" {
		return "release the state lock " + quote(r.LockID) + " of " + quote(r.Root)
	}
	if r.Drift {
		return "correct the drift of " + quote(r.Root)
	}
	addresses := make([]string, len(r.Replace))
	for i, address := range r.Replace {
		addresses[i] = quote(address)
	}
	return "replace " + strings.Join(addresses, ", ") + " in " + quote(r.Root)
}

// RepairPath returns the ledger path of a workspace project's nth repair.
func RepairPath(prefix string, n int) string { return prefix + "_repairs/" + strconv.Itoa(n) + ".json" }

// JSON returns the repair as stored.
func (r Repair) JSON() []byte {
	r.Version = Version
	return encode(r)
}

// ParseRepair reads the record of a repair.
func ParseRepair(data []byte) (Repair, error) {
	var r Repair
	err := decode(data, &r)
	if err == nil {
		err = errors.Join(version(r.Version), named("env", r.Env), named("root", r.Root), named("by", r.By),
			oneOf("status", string(r.Status), string(RepairWaiting), string(RepairRunning), string(RepairDone), string(RepairFailed), string(RepairExpired)))
	}
	if err == nil && !r.Drift {
		err = named("replace, drift or lockId", strings.Join(r.Replace, "")+r.LockID)
	}
	for _, g := range r.Passed {
		err = errors.Join(err, sha("passed.commit", g.Commit))
	}
	if err != nil {
		return Repair{}, fmt.Errorf("reading a repair: %w", err)
	}
	return r, nil
}

package record

import (
	"errors"
	"fmt"

	"github.com/chant-bot/chant/engine/project"
)

// Changes lists what one run did to each resource, without values. It is
// written when the run starts, so that a run that crashes leaves one, and replaced when it ends.
type Changes struct {
	Version   int    `json:"version"`
	Env       string `json:"env"`
	Commit    string `json:"commit"`
	Timestamp string `json:"timestamp"` // of the start
	// Cause says why the run was made, such as for a drift correction. It is empty for the apply of merges.
	Cause string        `json:"cause,omitempty"`
	Roots []RootChanges `json:"roots,omitempty"`
	// Ended reports that the run is over. It is false in all records of earlier releases.
	Ended bool `json:"ended,omitempty"`
	// Central are the central rules that were in force.
	Central []project.CentralRule `json:"central,omitempty"`
	// Notices has, for each member that the run has finished, its plan's warnings about destroyed or abandoned states and
	// resources, which later plans no longer give. Warnings about no particular member are under "".
	Notices map[string][]string `json:"notices,omitempty"`
}

// The causes of a run.
const (
	ForDrift       = "drift correction"
	ForReplacement = "requested replacement"
	ForRelease     = "release"
)

// Outcome says whether a root's plan, or one change in it, was applied.
type Outcome string

// The outcomes. Only a single change can be OutcomeNotStarted.
const (
	OutcomeApplied    Outcome = "applied"
	OutcomeFailed     Outcome = "failed"
	OutcomeUnknown    Outcome = "unknown"
	OutcomeNotStarted Outcome = "not-started"
)

// RootChanges is one plan of one root.
type RootChanges struct {
	Root      string           `json:"root"`
	Op        string           `json:"op"` // the operation whose approval covered it, such as pr-7
	Outcome   Outcome          `json:"outcome"`
	Resources []ResourceChange `json:"resources,omitempty"`

	// Earlier releases wrote none of the next fields. Read them with package credit.

	// Approvals are those that the run relied on for the root.
	Approvals []UsedApproval `json:"approvals,omitempty"`
	// StillApproved are the pull requests whose own approval of the root was valid, even if another one covered it.
	StillApproved []int `json:"stillApproved,omitempty"`
	// EndedAt is when the outcome was first recorded.
	EndedAt string `json:"endedAt,omitempty"`
}

// UsedApproval is who approved in one place. Op is "" if that is not known, and Gate is "" on a pull request.
type UsedApproval struct {
	Op   string   `json:"op,omitempty"`
	Gate string   `json:"gate,omitempty"`
	By   []string `json:"by"`
}

// ResourceChange is a change to one resource.
type ResourceChange struct {
	Address string `json:"address"`
	Deposed string `json:"deposed,omitempty"`
	Action  string `json:"action"`         // a changeset.Action, "import" or "move"
	From    string `json:"from,omitempty"` // the address before a move
	// Created is a hash of the ID of the object that the run made, if that is known.
	Created    string   `json:"created,omitempty"`
	Attributes []string `json:"attributes,omitempty"`
	Pulls      []int    `json:"pullRequests,omitempty"`
	Approvers  []string `json:"approvers,omitempty"`

	// Result is set in a root that did not apply in full. Read it with [RootChanges.ResultOf].
	Result
}

// ChangesPath returns the ledger path of a run's changes.
func ChangesPath(prefix, env, commit, token string) string {
	return sharded(prefix+"_changes/", env, commit+"-"+token)
}

// JSON returns the record as stored.
func (c Changes) JSON() []byte {
	c.Version = Version
	return encode(c)
}

// ParseChanges reads a record of changes.
func ParseChanges(data []byte) (Changes, error) {
	var c Changes
	err := decode(data, &c)
	if err == nil {
		err = errors.Join(version(c.Version), sha("commit", c.Commit))
	}
	if err != nil {
		return Changes{}, fmt.Errorf("reading the changes of an apply: %w", err)
	}
	return c, nil
}

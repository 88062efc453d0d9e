package pullview

import (
	"fmt"
	"slices"
	"time"

	"github.com/chant-bot/chant/app/internal/mergestatus"
)

// Standings is the last derived state of a merged pull request in each place, or of a branch's directly pushed commits.
// Pages and commit statuses are made from it.
type Standings struct {
	Branch string `json:"branch"`
	// Facts is the branch's fingerprint when the entries were derived. A different one means that they may be outdated.
	Facts   string              `json:"facts,omitempty"`
	Entries []mergestatus.Entry `json:"entries"`
	// AwaitsApply is the only field that an open pull request sets: its note changes when a running apply ends.
	AwaitsApply bool `json:"awaitsApply,omitempty"`
}

// StandingsTarget is the storage key of the Standings of a pull request.
func StandingsTarget(number int) string { return fmt.Sprintf("standings:%d", number) }

// PushesTarget is the storage key of the Standings of a branch.
func PushesTarget(branch string) string { return "pushes:" + branch }

// PendingTarget is the storage key of the commits of a place whose statuses have not succeeded.
func PendingTarget(at place) string { return "pending:" + at.Env.Name + ":" + at.Member }

// Waits reports whether the pull request waits in any place.
func (s Standings) Waits() bool {
	return s.AwaitsApply || slices.ContainsFunc(s.Entries, func(e mergestatus.Entry) bool { return !e.Done() })
}

// Unapplied is a merged pull request that waits in one environment and project. It is stored for operators.
type Unapplied struct {
	Env    string             `json:"env"`
	Member string             `json:"member,omitempty"`
	Reason mergestatus.Reason `json:"reason"`
	// Status is the commit status's description.
	Status   string    `json:"status"`
	Title    string    `json:"title,omitempty"`
	MergedAt time.Time `json:"mergedAt"`
}

// UnappliedTarget is the key that a pull request's waits are stored under.
func UnappliedTarget(number int) string { return fmt.Sprintf("unapplied:%d", number) }

package applying

import (
	"slices"

	"github.com/chant-bot/chant/app/internal/guards/history"
	"github.com/chant-bot/chant/app/internal/host/stage"
	"github.com/chant-bot/chant/engine/cover"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/report"
	"github.com/chant-bot/chant/engine/rootstate"
)

// attempt is an Apply with the facts that its decisions need. The report shows some of them, and no decision reads it.
type attempt struct {
	*Apply

	// A stored Apply has the following only in its report, from which restore reads them.
	commit, base string
	// merges are the commits of the merges that it includes, newest first. mergeApprovers has, by commit,
	// the approvers of those whose approval is valid.
	merges         []string
	mergeApprovers map[string][]string
	// covered and approvedBy say what authorises the main pass.
	covered    cover.Report
	approvedBy []string

	// The rest is not stored. outcome is set if the apply has ended without starting.
	outcome    report.Status
	components map[string]*project.Component
	identities []rootstate.Identity
	past       history.Roots
	revoked    map[string]rootstate.Revocation
	// earlierPasses are the later passes of the previous apply of this commit.
	earlierPasses []*Pass
	quorum        rootstate.Quorum
	hotfixes      map[string][]*cover.Merge
	// reverted has the members with a change that is undone at the commit revertedAt.
	reverted   rootstate.Stops
	revertedAt string
	// decided has every member that may not start, also if the apply is a whole.
	decided rootstate.Stops
	machine stage.Machine
	// fromBackup reports that the stored run may be older than the ledger.
	fromBackup bool
	// byHand, beside and unlocked are those of rootstate.Apply.
	byHand   bool
	beside   []string
	unlocked []record.ReleasedGroup
}

// ended reports whether the apply has ended before any step, for example at a closed gate.
func (a *attempt) ended() bool { return a.outcome != "" }

// digest returns that of the main plan. A plan without members has none.
func (a *Apply) digest() digest.Digest {
	if len(a.Set.Members) == 0 {
		return digest.Digest{}
	}
	return a.Set.Document.Digest
}

// mergeAt returns the record of a commit of the range, or nil.
func (a *Apply) mergeAt(commit string) *record.Merge {
	if i := slices.IndexFunc(a.Merges, func(m record.Merge) bool { return m.Commit == commit }); i >= 0 {
		return &a.Merges[i]
	}
	return nil
}

// position counts the merges that are newer than one. It is -1 for a commit that is not among them.
func (a *attempt) position(commit string) int { return slices.Index(a.merges, commit) }

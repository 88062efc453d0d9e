// Package hosting has what every part of the pull request loop shares: the store, the queue, and the places
// that a host serves.
//
// The packages of the loop use these words:
//
//   - The host is what runs the loop: a server, a CI job or a poller.
//   - A place is one workspace project in one environment. In code, its name is "member".
//   - The ledger is the git branch that has approvals, merges and applies. To record a merge is to write it there.
//   - A green commit has passed its checks and has a tag that says so. Only green commits are applied.
//   - A run is a stored apply, and a note is chant's comment on a pull request.
//   - To reconcile is to derive the state of a pull request or a branch, publish it, and queue the jobs that are due.
//     To raise or wake one is to queue that.
//   - The sweep periodically reconciles what a lost webhook would have raised.
package hosting

import (
	"github.com/chant-bot/chant/app/internal/host/stage"
	"github.com/chant-bot/chant/engine"
)

// Host is what runs the loop. A server has a Store and a Queue. A CI job or a poller has NoStore, NoQueue and a Job,
// and reads plans from notes and the ledger.
type Host struct {
	*stage.Stage

	Store Store
	Queue Queue
	// Job is nil on a server.
	Job    *Job
	Poster *Poster
	// Facts is NoFacts in a job.
	Facts Facts
	// Audit records decisions. It may be nil.
	Audit Audit
	// Pages is the base URL of the server's web pages, or "".
	Pages string
	// SignIn has the forges whose users can sign in to the pages.
	SignIn []engine.Instance
	// NotIsolated reports that Terraform runs without a sandbox, which every note then warns of.
	NotIsolated bool
	// Authors and Names cache answers of the forge. They may be nil.
	Authors *AuthorCache
	Names   *NameCache

	// OnlyEnv limits a job to one environment. "" stands for all.
	OnlyEnv string
}

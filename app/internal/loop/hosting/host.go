// Package hosting has what every part of the pull request loop shares: the store, the queue, and the places
// that a host serves.
package hosting

import (
	"github.com/chant-bot/chant/app/internal/host/stage"
	"github.com/chant-bot/chant/app/internal/loop/posting"
	"github.com/chant-bot/chant/engine"
)

// Host is what runs the loop. A server has a Store and a Queue. A CI job or a poller has NoStore, NoQueue and a Job,
// and reads plans from notes and the ledger.
type Host struct {
	*stage.Stage

	Store  Store
	Queue  Queue
	Job    *Job
	Poster *posting.Poster
	// Audit records decisions. It may be nil.
	Audit Audit
	// Pages is the address of the server's pages, or "".
	Pages string
	// SignIn has the forges whose users can sign in to the pages.
	SignIn []engine.Instance
	// NotIsolated adds a warning to every note.
	NotIsolated bool
	// Authors and Names may be nil.
	Authors *AuthorCache
	Names   *NameCache

	// OnlyEnv limits a job to one environment. "" stands for all.
	OnlyEnv string
}

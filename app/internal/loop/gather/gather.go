// Package gather reads the forge, git, the ledger and the database, and derives what a pull request should show.
// Package mergestatus decides the state of a merge from what this package has read.
//
// It writes nothing to the forge, and stores only results that are costly to find again.
package gather

import (
	"github.com/chant-bot/chant/app/internal/loop/hosting"
	"github.com/chant-bot/chant/app/internal/repository"
)

// Reader reads the facts about a host's pull requests and merges.
type Reader struct{ *hosting.Host }

// place is one workspace project in one environment. Each has its own plans, applies and statuses.
type place = repository.StatusPlace

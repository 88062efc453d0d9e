// Package gather reads the forge, git, the ledger and the store. It turns them into the facts of package standing,
// and into views. It writes nothing to the forge, and stores only results that are costly to find again.
package gather

import (
	"github.com/chant-bot/chant/app/internal/loop/hosting"
	"github.com/chant-bot/chant/app/internal/source/repository"
)

// Reader reads for a host.
type Reader struct{ *hosting.Host }

// place is an environment and project.
type place = repository.StatusPlace

// Package publish writes views to the forge as notes, statuses, check runs and mentions. It reads only what is
// posted, so that writing twice changes nothing.
package publish

import (
	"github.com/chant-bot/chant/app/internal/loop/hosting"
	"github.com/chant-bot/chant/app/internal/source/repository"
)

// Writer writes for a host.
type Writer struct{ *hosting.Host }

// place is an environment and project.
type place = repository.StatusPlace

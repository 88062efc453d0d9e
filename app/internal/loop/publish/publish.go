// Package publish writes views to the forge as notes, statuses, check runs and mentions. It reads only what is
// posted, so that writing twice changes nothing.
package publish

import (
	"github.com/chant-bot/chant/app/internal/loop/hosting"
	"github.com/chant-bot/chant/app/internal/repository"
)

// Writer publishes a host's notes, statuses and comments.
type Writer struct{ *hosting.Host }

// place is one workspace project in one environment. Each has its own plans, applies and statuses.
type place = repository.StatusPlace

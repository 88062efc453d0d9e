// Package pullview has the view of a pull request: the note and statuses that it shows for one workspace project in one
// environment. It also has the stored forms that web pages read.
package pullview

import (
	"github.com/chant-bot/chant/app/internal/repository"
)

// place is one workspace project in one environment. Each has its own plans, applies and statuses.
type place = repository.StatusPlace

// Package pullview has what a pull request shows in one environment and project, and its stored form.
package pullview

import (
	"github.com/chant-bot/chant/app/internal/source/repository"
)

// place is an environment and project.
type place = repository.StatusPlace

// Package cijob serves the environments whose stages are CI jobs. It has the loop of a job or a poller, which has no
// database, and the server's side, which starts and follows apply jobs.
package cijob

import (
	"github.com/chant-bot/chant/app/internal/loop/commands"
	"github.com/chant-bot/chant/app/internal/loop/gather"
	"github.com/chant-bot/chant/app/internal/loop/hosting"
	"github.com/chant-bot/chant/app/internal/loop/publish"
	"github.com/chant-bot/chant/app/internal/repository"
)

// Runner runs the loop of a CI job or a poller. On a server, it starts and follows apply jobs.
type Runner struct{ *hosting.Host }

// place is one workspace project in one environment. Each has its own plans, applies and statuses.
type place = repository.StatusPlace

func (r Runner) read() gather.Reader { return gather.Reader{Host: r.Host} }

func (r Runner) write() publish.Writer { return publish.Writer{Host: r.Host} }

func (r Runner) handler() commands.Handler { return commands.Handler{Host: r.Host} }

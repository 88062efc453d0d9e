// Package cijob serves the environments whose stages are CI jobs. It has the loop of a job or a poller, which has no
// database, and the server's side, which starts and follows apply jobs.
package cijob

import (
	"github.com/chant-bot/chant/app/internal/loop/commands"
	"github.com/chant-bot/chant/app/internal/loop/gather"
	"github.com/chant-bot/chant/app/internal/loop/hosting"
	"github.com/chant-bot/chant/app/internal/loop/publish"
	"github.com/chant-bot/chant/app/internal/source/repository"
)

// Runner does that for a host.
type Runner struct{ *hosting.Host }

// place is an environment and project.
type place = repository.StatusPlace

func (r Runner) read() gather.Reader { return gather.Reader{Host: r.Host} }

func (r Runner) write() publish.Writer { return publish.Writer{Host: r.Host} }

func (r Runner) handler() commands.Handler { return commands.Handler{Host: r.Host} }

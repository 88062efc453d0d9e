// Package commands runs what people ask for in comments, reviews and buttons, on every host, and replies.
package commands

import (
	"github.com/chant-bot/chant/app/internal/loop/gather"
	"github.com/chant-bot/chant/app/internal/loop/hosting"
	"github.com/chant-bot/chant/app/internal/loop/publish"
	"github.com/chant-bot/chant/app/internal/source/repository"
)

// Handler runs the commands of a host.
type Handler struct{ *hosting.Host }

// place is an environment and project.
type place = repository.StatusPlace

func (h Handler) read() gather.Reader { return gather.Reader{Host: h.Host} }

func (h Handler) write() publish.Writer { return publish.Writer{Host: h.Host} }

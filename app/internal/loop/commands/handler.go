// Package commands runs what people ask for in comments, reviews and buttons, on every host, and replies.
package commands

import (
	"context"

	"github.com/chant-bot/chant/app/internal/loop/gather"
	"github.com/chant-bot/chant/app/internal/loop/hosting"
	"github.com/chant-bot/chant/app/internal/loop/publish"
	"github.com/chant-bot/chant/app/internal/repository"
)

// Handler runs the commands of a host.
type Handler struct{ *hosting.Host }

// place is one workspace project in one environment. Each has its own plans, applies and statuses.
type place = repository.StatusPlace

func (h Handler) read() gather.Reader { return gather.Reader{Host: h.Host} }

func (h Handler) write() publish.Writer { return publish.Writer{Host: h.Host} }

// newestRuns returns the newest stored apply of each environment and project. It fails if the declaration is invalid.
func (h Handler) newestRuns(ctx context.Context, client *repository.Client, branch string, places []place) (runs []hosting.Run, err error) {
	tip, err := client.TipOf(ctx, branch)
	if err == nil && h.Job == nil {
		_, err = client.Declaration(ctx, tip)
	}
	if err != nil {
		return nil, hosting.UnlessGone(err)
	}
	for _, at := range h.OfServer(places) {
		run, found, err := h.Store.NewestRun(ctx, client.Repo, at.Env.Name, at.Project)
		if err != nil {
			return nil, err
		}
		if found {
			runs = append(runs, run)
		}
	}
	return runs, nil
}

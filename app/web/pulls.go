package web

import "github.com/chant-bot/chant/app/internal/server/pageview"

// Repository is the page of a repository.
type Repository struct {
	Frame

	View pageview.Repository
}

func (Repository) template() string { return "repository" }

// PullRequest is the page of a pull request.
type PullRequest struct {
	Frame

	View    pageview.PullPage
	Buttons []Button
}

func (PullRequest) template() string { return "pull-request" }

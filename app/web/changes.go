package web

import "github.com/chant-bot/chant/app/internal/server/pageview"

// Changes lists the changes that have applied, newest first.
type Changes struct {
	Frame

	List pageview.Changes
}

func (Changes) template() string { return "applied-changes" }

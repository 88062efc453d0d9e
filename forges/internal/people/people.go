// Package people holds the account look-ups that the adapters share.
package people

import (
	"context"
	"errors"
	"regexp"
	"slices"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/forges"
)

var coAuthor = regexp.MustCompile(`(?im)^\s*co-authored-by:[^<\n]*<([^>\n]+)`)

// AddCoAuthors adds the addresses of a commit message's Co-authored-by lines.
func AddCoAuthors(authors *forges.Authors, message string) {
	for _, match := range coAuthor.FindAllStringSubmatch(message, -1) {
		authors.Add(match[1], "")
	}
}

// Resolve looks up each unresolved address. find returns "" for an unknown one.
func Resolve(ctx context.Context, authors forges.Authors, find func(context.Context, string) (string, error)) (forges.Authors, error) {
	for _, email := range slices.Clone(authors.Unresolved) {
		if email == "" {
			continue
		}
		login, err := find(ctx, email)
		if err != nil && !errors.Is(err, forges.ErrNotFound) {
			return forges.Authors{}, err
		}
		authors.Add(email, login)
	}
	return authors, nil
}

// FirstTimer reports whether an author that the forge marks as new also lacks write permission.
func FirstTimer(ctx context.Context, forge forges.Actors, change engine.Change) (bool, error) {
	if !change.FirstTimer || change.Author.Login == "" {
		return change.FirstTimer, nil
	}
	level, err := forge.Permission(ctx, change.Repo, change.Author.Login)
	if errors.Is(err, forges.ErrNotFound) {
		return true, nil
	}
	return level != forges.Write && level != forges.Admin, err
}

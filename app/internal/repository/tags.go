package repository

import (
	"context"
	"slices"

	"github.com/chant-bot/chant/engine/drivers/git"
	"github.com/chant-bot/chant/engine/green"
)

// TagsOf returns the green and revoked tags that name some commits. No other tag says anything about them.
func TagsOf(ctx context.Context, s *Client, commits ...string) ([]green.Tag, error) {
	names := make([]string, 0, 2*len(commits))
	for _, sha := range commits {
		names = append(names, green.GreenPrefix+sha, green.RevokedPrefix+sha)
	}
	if !s.Unreachable {
		if err := s.Clone.UpdateTags(ctx, names...); err != nil {
			return nil, err
		}
	}
	return greenTags(s.Clone.Tags(ctx, names...))
}

// TagsUntil returns the tags of a line's newest commits. It reads more commits until enough returns true.
func TagsUntil(ctx context.Context, s *Client, line []git.Commit, enough func(commits []string, tags []green.Tag) bool) ([]green.Tag, error) {
	for n := 8; ; n *= 8 {
		commits := SHAs(line[:min(n, len(line))])
		if tags, err := TagsOf(ctx, s, commits...); err != nil || enough(commits, tags) || n >= len(line) {
			return tags, err
		}
	}
}

// LastGreen returns the newest green commit of a line, or "".
func LastGreen(ctx context.Context, s *Client, line []git.Commit) (last string, err error) {
	_, err = TagsUntil(ctx, s, line, func(commits []string, tags []green.Tag) (found bool) {
		last, found = green.Last(commits, tags)
		return found
	})
	return last, err
}

// CountOne reads the tags of one commit, to tell whether it is green. line is the branch's commits, newest first.
func CountOne(ctx context.Context, s *Client, line []git.Commit, commit string) (green.Counting, error) {
	tags, err := TagsOf(ctx, s, commit)
	return green.Count(tags, SHAs(line[:IndexOf(line, commit)+1])), err
}

// IndexOf returns the position of a commit in a line, or -1.
func IndexOf(line []git.Commit, commit string) int {
	return slices.IndexFunc(line, func(c git.Commit) bool { return c.SHA == commit })
}

func greenTags(refs []git.TagRef, err error) ([]green.Tag, error) {
	tags := make([]green.Tag, 0, len(refs))
	for _, r := range refs {
		tags = append(tags, green.Tag{Name: r.Name, Commit: r.Commit, Message: r.Message})
	}
	return tags, err
}

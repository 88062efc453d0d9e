package recording

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/engine/drivers/git"
	"github.com/chant-bot/chant/engine/green"
)

// maxWaiting limits how many commits older than the window have their checks read, since each costs API requests.
const maxWaiting = 50

// candidates returns the commits whose checks are to be read, newest first: those committed or tagged green within the
// window, and those after the newest green commit. A fast-forward merge keeps a commit's date, so the date does not say
// how long it has been on the branch.
func (in TagInput) candidates(ctx context.Context, now time.Time) ([]string, []green.Tag, error) {
	_, line, err := in.Client.History(ctx, in.Green.Branch)
	if err != nil {
		return nil, nil, fmt.Errorf("branch %s of ci.green: %w", in.Green.Branch, err)
	}
	since := now.Add(-in.Green.Window).Truncate(time.Second)
	tags, err := in.recentTags(ctx, line, since)
	if err != nil {
		return nil, nil, err
	}
	tagged := green.TaggedSince(tags, since)
	var commits []string
	isGreen := green.Count(tags, repository.SHAs(line[:min(len(line), maxWaiting)])).Green
	waiting := true
	for i, c := range line {
		waiting = waiting && i < maxWaiting && !isGreen[c.SHA]
		waitingTip := waiting && i == 0
		due := !c.CommitterTime.Before(since) || tagged[c.SHA] || waitingTip
		if !due && waiting { // commits from before the declaration need no tag
			d, err := in.Client.Declaration(ctx, c.SHA)
			if err != nil && repository.ForUser(err) == nil {
				return nil, nil, err
			}
			due = err == nil && d.Green != nil
		}
		if due {
			commits = append(commits, c.SHA)
		}
	}
	return commits, tags, nil
}

// recentTags returns the tags of every commit that may be a candidate. It reads all tags down to a commit that was
// tagged before since. Below that, only commits within one more window can have been tagged later.
func (in TagInput) recentTags(ctx context.Context, line []git.Commit, since time.Time) ([]green.Tag, error) {
	depth := 0
	tags, err := repository.TagsUntil(ctx, in.Client, line, func(commits []string, tags []green.Tag) bool {
		depth = len(commits)
		isGreen := green.Count(tags, commits).Green
		return slices.ContainsFunc(tags, func(t green.Tag) bool {
			at, recorded := green.TaggedAt(t)
			return recorded && at.Before(since) && isGreen[t.Commit]
		})
	})
	if err != nil {
		return nil, err
	}
	var recent []string
	earliest := since.Add(-in.Green.Window)
	for _, c := range line[depth:] {
		if !c.CommitterTime.Before(earliest) {
			recent = append(recent, c.SHA)
		}
	}
	below, err := repository.TagsOf(ctx, in.Client, recent...)
	return append(tags, below...), err
}

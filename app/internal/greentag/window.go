package greentag

import (
	"context"
	"fmt"
	"time"

	"github.com/chant-bot/chant/app/internal/failure"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/engine/green"
)

// maxWaiting bounds how many commits are judged despite their age, since each costs API requests.
const maxWaiting = 50

// candidates returns the commits to judge, newest first: those committed or tagged green within the
// window, and those after the newest green commit. A fast-forward merge keeps a commit's date, so
// the date does not say how long it has been on the branch.
func (in TickInput) candidates(ctx context.Context, tags []green.Tag, now time.Time) ([]string, error) {
	_, line, err := in.Site.History(ctx, in.Green.Branch)
	if err != nil {
		return nil, fmt.Errorf("branch %s of ci.green: %w", in.Green.Branch, err)
	}
	since := now.Add(-in.Green.Window).Truncate(time.Second)
	tagged := green.TaggedSince(tags, since)
	var commits []string
	isGreen, waiting := green.Count(tags, repository.SHAs(line)).Green, true
	for i, c := range line {
		waiting = waiting && i < maxWaiting && !isGreen[c.SHA]
		due := !c.CommitterTime.Before(since) || tagged[c.SHA] || waiting && i == 0
		if !due && waiting { // history from before the declaration waits for nothing
			d, err := in.Site.Declaration(ctx, c.SHA)
			if err != nil && failure.ForUser(err) == nil {
				return nil, err
			}
			due = err == nil && d.Green != nil
		}
		if due {
			commits = append(commits, c.SHA)
		}
	}
	return commits, nil
}

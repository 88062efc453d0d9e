package github

import (
	"context"
	"fmt"
	"strings"

	"github.com/chant-bot/chant/engine"
)

type timelineEvent struct {
	Event string `json:"event"`
	Actor struct {
		Login string `json:"login"`
	} `json:"actor"`
}

// Requester implements forges.CodingAgents for Copilot. Only its first session counts, because
// asking Copilot for a review starts a session too.
func (c *Conn) Requester(ctx context.Context, repo engine.Repo, change engine.Change) (string, error) {
	if login := strings.ToLower(change.Author.Login); login != "copilot" && login != "copilot-swe-agent[bot]" {
		return "", nil
	}
	path, err := c.route(ctx, repo, "/issues/%d/timeline", change.Number)
	if err != nil {
		return "", err
	}
	what := fmt.Sprintf("reading who asked Copilot for %s#%d", repo.FullName(), change.Number)
	events, err := list[timelineEvent](ctx, c, what, pullsRead, path, nil)
	if err != nil {
		return "", err
	}
	for _, e := range events {
		if e.Event == "copilot_work_started" {
			return e.Actor.Login, nil
		}
	}
	return "", nil
}

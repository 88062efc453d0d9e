package github

import (
	"context"
	"fmt"
	"net/url"
	"slices"
	"strconv"

	gogithub "github.com/google/go-github/v62/github"

	"github.com/chant-bot/chant/engine"
)

// pullRequest adds the field stack to go-github's pull request. Stack is zero for a pull request that is in no stack.
type pullRequest struct {
	gogithub.PullRequest

	Stack struct {
		Position int `json:"position"`
		Base     struct {
			Ref string `json:"ref"`
		} `json:"base"`
	} `json:"stack"`
}

type stack struct {
	Layers []layer `json:"pull_requests"`
}

type layer struct {
	Number int `json:"number"`
}

// Below implements forges.Stacks.
func (c *Conn) Below(ctx context.Context, repo engine.Repo, number int) ([]engine.Change, error) {
	path, err := c.route(ctx, repo, "/stacks")
	if err != nil {
		return nil, err
	}
	what := fmt.Sprintf("reading the stack of %s#%d", repo.FullName(), number)
	stacks, err := list[stack](ctx, c, what, pullsRead, path, url.Values{"pull_request": {strconv.Itoa(number)}})
	if err != nil {
		return nil, err
	}
	var below []engine.Change
	for _, s := range stacks {
		for _, l := range s.Layers[:max(0, slices.Index(s.Layers, layer{number}))] {
			change, err := c.Change(ctx, repo, l.Number) // the stack leaves out the author
			if err != nil {
				return nil, err
			}
			below = append(below, change)
		}
	}
	return below, nil
}

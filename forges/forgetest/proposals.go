package forgetest

import (
	"fmt"
	"net/http"
)

// proposal is what a new pull request is made from. Its JSON is that of GitHub and Forgejo.
type proposal struct {
	Head, Base, Title, Body string
	Draft                   bool
}

// Pull returns a pull request by its number.
func (r *Repo) Pull(number int) (*Pull, error) {
	r.f.mu.Lock()
	defer r.f.mu.Unlock()
	if r.pulls[number] == nil {
		return nil, notFound()
	}
	return r.pulls[number], nil
}

// Title is the pull request's title.
func (p *Pull) Title() string { return locked(p, func() string { return p.title }) }

// Body is the pull request's description.
func (p *Pull) Body() string { return locked(p, func() string { return p.body }) }

// duplicate returns the open pull request between the same branches, or nil.
func (r *Repo) duplicate(ask proposal) *Pull {
	for _, p := range pullsOf(r, "open") {
		if p.head.repo == r && p.head.branch == ask.Head && p.base.branch == ask.Base {
			return p
		}
	}
	return nil
}

func (c *call) propose(ask proposal, render func(*Pull) object) (int, any, *APIError) {
	if ask.Title == "" {
		return 0, nil, invalid(FieldError{Resource: "PullRequest", Code: "missing_field", Field: "title"})
	}
	p, err := c.repo.addPull(c.grant.user, c.repo, ask)
	if err != nil {
		return 0, nil, fault500(err)
	}
	return http.StatusCreated, render(p), nil
}

func (d github) createPull(c *call) (int, any, *APIError) {
	var ask proposal
	if err := c.decode(&ask); err != nil {
		return 0, nil, err
	}
	if p := c.repo.duplicate(ask); p != nil {
		return 0, nil, invalid(FieldError{Resource: "PullRequest", Code: "custom", Message: "A pull request already exists for " + p.headLabel() + "."})
	}
	return c.propose(ask, d.renderPull)
}

// headLabel is GitHub's OWNER:BRANCH.
func (p *Pull) headLabel() string {
	if p.head.repo == nil {
		return ""
	}
	return p.head.repo.owner.Login + ":" + p.head.branch
}

func (d gitlab) createMergeRequest(c *call) (int, any, *APIError) {
	var sent struct {
		Source             string `json:"source_branch"`
		Target             string `json:"target_branch"`
		Title, Description string
	}
	if err := c.decode(&sent); err != nil {
		return 0, nil, err
	}
	if c.repo.refs["refs/heads/"+sent.Source].commit == "" || c.f.lag.proposals < c.f.lag.reads {
		c.f.lag.proposals++
		return http.StatusBadRequest, object{"message": object{"source_branch": []string{"does not exist"}}}, nil
	}
	ask := proposal{Head: sent.Source, Base: sent.Target, Title: sent.Title, Body: sent.Description}
	if p := c.repo.duplicate(ask); p != nil {
		return 0, nil, conflict(fmt.Sprintf("Another open merge request already exists for this source branch: !%d", p.Number))
	}
	return c.propose(ask, d.renderPull)
}

func (d forgejo) createPull(c *call) (int, any, *APIError) {
	var ask proposal
	if err := c.decode(&ask); err != nil {
		return 0, nil, err
	}
	if c.repo.refs["refs/heads/"+ask.Head].commit == "" || c.repo.refs["refs/heads/"+ask.Base].commit == "" {
		return 0, nil, notFound()
	}
	if c.repo.duplicate(ask) != nil {
		return 0, nil, conflict("pull request already exists for these targets")
	}
	return c.propose(ask, d.renderPull)
}

package forgetest

import (
	"context"
	"slices"
	"strconv"
	"strings"
)

// Stack is a chain of GitHub pull requests, each into the branch of the one below.
type Stack struct {
	id     int64
	number int
	trunk  string
	layers []*Pull
}

// Stack links pull requests, lowest first.
func (r *Repo) Stack(by *User, layers ...*Pull) *Stack {
	r.f.mu.Lock()
	defer r.f.mu.Unlock()
	r.lastNumber++
	s := &Stack{id: r.f.nextID(), number: r.lastNumber, trunk: layers[0].base.branch, layers: layers}
	for _, p := range layers {
		p.stack, p.updated = s, r.f.now()
		r.f.tellPull("stacked", p, by, nil)
	}
	return s
}

// MergeAsOne is the method with which GitHub merged a stack until October 2026: one merge commit for all layers.
const MergeAsOne = "merge as one"

// Merge lands top and the open layers below it in one push, each with its own commit, and returns the trunk's new tip.
// The layers above are rebased, and the lowest of them then targets the trunk.
func (s *Stack) Merge(top *Pull, method string, by *User) (tip string, err error) {
	r, n := top.Repo, slices.Index(s.layers, top)+1
	err = r.changing(by, func(ctx context.Context) error {
		trunk := "refs/heads/" + s.trunk
		tip = r.refs[trunk].commit
		open := slices.DeleteFunc(slices.Clone(s.layers[:n]), func(p *Pull) bool { return p.state != "open" })
		for i, p := range open {
			switch {
			case method != MergeAsOne:
				tip, _, err = p.land(ctx, method, by, tip)
			case i == 0:
				tip, _, err = top.land(ctx, "merge", by, tip)
			}
			if err != nil {
				return err
			}
			p.method = strings.TrimSuffix(method, " as one")
			if err := p.merged(ctx, by, tip, []string{tip}); err != nil {
				return err
			}
		}
		if err := r.updateRef(ctx, trunk, tip); err != nil {
			return err
		}
		return s.restack(ctx, by, n, tip)
	})
	return tip, err
}

// restack rebases the layers from index n on.
func (s *Stack) restack(ctx context.Context, by *User, n int, onto string) (err error) {
	for i, p := range s.layers[n:] {
		if onto, _, err = p.rebase(ctx, onto, p.f.presser(by)); err != nil {
			return err
		}
		if i == 0 {
			old := p.base
			p.base.branch = s.trunk
			p.f.tellPull("edited", p, by, map[string]string{"base": old.branch, "base_sha": old.sha})
		}
		if err := p.Repo.updateRef(ctx, "refs/heads/"+p.head.branch, onto); err != nil {
			return err
		}
	}
	return nil
}

// renderPlace is the stack object of one of its pull requests.
func (s *Stack) renderPlace(p *Pull) object {
	return object{
		"id": s.id, "number": s.number, "size": len(s.layers), "position": slices.Index(s.layers, p) + 1,
		"base": object{"ref": s.trunk, "sha": p.Repo.refs["refs/heads/"+s.trunk].commit},
	}
}

// listStacks answers only the query for one pull request.
func (d github) listStacks(c *call) (int, any, *APIError) {
	number, _ := strconv.Atoi(c.r.URL.Query().Get("pull_request"))
	asked := c.repo.pulls[number]
	if asked == nil || asked.stack == nil {
		return 200, []object{}, nil
	}
	s, layers := asked.stack, []object{}
	for _, p := range s.layers {
		layers = append(layers, object{
			"number": p.Number, "state": p.state, "draft": p.draft, "merged_at": stamp(p.mergedAt), "head": object{"ref": p.head.branch, "sha": p.head.sha},
		})
	}
	return 200, []object{{
		"id": s.id, "number": s.number, "node_id": nodeID("S", s.id), "url": d.apiURL(c.repo, "/stacks/"+strconv.Itoa(s.number)), "base": object{"ref": s.trunk},
		"open": slices.ContainsFunc(s.layers, func(p *Pull) bool { return p.state == "open" }), "created_at": stamp(asked.created), "pull_requests": layers,
	}}, nil
}

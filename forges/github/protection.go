package github

import (
	"context"
	"errors"
	"fmt"
	"net/url"
	"slices"
	"strings"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/forges"
	"github.com/chant-bot/chant/forges/internal/refglob"
)

type ruleset struct {
	ID          int64  `json:"id"`
	Name        string `json:"name"`
	Target      string `json:"target"`
	Enforcement string `json:"enforcement"`
	CanBypass   string `json:"current_user_can_bypass"`
	// Bypass is shown only to callers who may edit the ruleset.
	Bypass *[]struct {
		ID   int64  `json:"actor_id"`
		Type string `json:"actor_type"`
	} `json:"bypass_actors"`
	Conditions struct {
		RefName struct {
			Include []string `json:"include"`
			Exclude []string `json:"exclude"`
		} `json:"ref_name"`
	} `json:"conditions"`
	Rules []rule `json:"rules"`
}

// errClassic means that the answer depends on a rule which needs administration:read.
var errClassic = errors.New("it has a classic branch protection rule, which chant may not read")

// Protection implements forges.Inspector. Rulesets and a classic rule both apply, so what a ruleset
// forbids is certain, and what it allows is not.
func (c *Conn) Protection(ctx context.Context, repo engine.Repo, ref string) (forges.Protection, error) {
	sets, err := c.rulesets(ctx, repo, ref, false)
	if err != nil {
		return forges.Protection{}, err
	}
	p := protection(sets, ref, c.all.config.AppID)
	classic, err := c.hasClassicRule(ctx, repo, ref, sets)
	switch {
	case err != nil || !classic:
		return p, err
	case p.Open != "" && p.Blocked != "":
		return p, fmt.Errorf("%w, and %s", errClassic, p.Blocked)
	case p.Open != "":
		return p, errClassic
	}
	p.Unsure = "a classic branch protection rule, which chant may not read, also applies"
	return p, nil
}

// Unreviewed implements forges.ReviewInspector.
func (c *Conn) Unreviewed(ctx context.Context, repo engine.Repo, branch string) (string, error) {
	_, info, err := c.Repository(ctx, repo)
	if err != nil {
		return "", err
	}
	ref := "refs/heads/" + branch
	sets, err := c.rulesets(ctx, repo, ref, branch == info.DefaultBranch)
	if err != nil {
		return "", err
	}
	for _, set := range sets {
		for _, rule := range set.Rules {
			if rule.Parameters.Reviews > 0 {
				return "", nil
			}
		}
	}
	classic, err := c.hasClassicRule(ctx, repo, ref, sets)
	if classic {
		return "", errClassic
	}
	return "no active ruleset requires an approval", err
}

// hasClassicRule reports whether classic branch protection covers a ref, besides its rulesets.
func (c *Conn) hasClassicRule(ctx context.Context, repo engine.Repo, ref string, sets []ruleset) (bool, error) {
	path, err := repoPath(repo)
	branch, isBranch := strings.CutPrefix(ref, "refs/heads/")
	if err != nil || !isBranch {
		return false, err
	}
	var found struct {
		Protected bool `json:"protected"` // also true if only a ruleset protects it
		Classic   struct {
			Enabled bool `json:"enabled"`
		} `json:"protection"`
	}
	err = c.get(ctx, "reading the branch "+branch, "contents:read", path+"/branches/"+branch, &found)
	if errors.Is(err, forges.ErrNotFound) {
		return false, nil
	}
	return found.Classic.Enabled || found.Protected && len(sets) == 0, err
}

// rulesets returns the active rulesets that cover a ref.
func (c *Conn) rulesets(ctx context.Context, repo engine.Repo, ref string, isDefault bool) ([]ruleset, error) {
	path, err := repoPath(repo)
	if err != nil {
		return nil, err
	}
	const needs = "metadata:read, and a paid plan for a private repository"
	listed, err := list[ruleset](ctx, c, "listing rulesets", needs, path+"/rulesets", url.Values{"includes_parents": {"true"}})
	if denied, ok := errors.AsType[*forges.Forbidden](err); ok && strings.HasPrefix(denied.Reason, "Upgrade to GitHub") {
		return nil, fmt.Errorf("%w: %w", forges.ErrNeedsPaidPlan, err)
	}
	if err != nil {
		return nil, err
	}
	isBranch := strings.HasPrefix(ref, "refs/heads/")
	matches := func(pattern string) bool {
		return pattern == "~ALL" || pattern == "~DEFAULT_BRANCH" && isDefault || refglob.GitHub(pattern, ref)
	}
	var sets []ruleset
	for _, r := range listed {
		if r.Enforcement != "active" || r.Target != map[bool]string{true: "branch", false: "tag"}[isBranch] {
			continue
		}
		if err := c.get(ctx, "reading the ruleset "+r.Name, needs, fmt.Sprintf("%s/rulesets/%d", path, r.ID), &r); err != nil {
			return nil, err
		}
		if names := r.Conditions.RefName; slices.ContainsFunc(names.Include, matches) && !slices.ContainsFunc(names.Exclude, matches) {
			sets = append(sets, r)
		}
	}
	return sets, nil
}

// protection combines rulesets, all of which apply.
func protection(sets []ruleset, ref string, app int64) (p forges.Protection) {
	open := []string{"creation", "update", "deletion"}
	for _, set := range sets {
		bypasses, restricts := set.CanBypass == "always" || set.CanBypass == "exempt", false
		for _, rule := range set.Rules {
			open = slices.DeleteFunc(open, func(name string) bool { return name == rule.Type })
			restricts = restricts || rule.Type == "update"
			p.Permanent = p.Permanent || rule.Type == "deletion" && !bypasses
			switch {
			case bypasses || !rule.rejects(ref):
			case set.CanBypass == "":
				p.Unsure = "GitHub does not say whether chant may bypass the ruleset " + set.Name
			default:
				p.Blocked = "chant may not bypass the rule " + rule.Type + " of the ruleset " + set.Name
			}
		}
		if !restricts {
			continue
		}
		if set.Bypass == nil {
			p.OthersHidden = true
			continue
		}
		for _, actor := range *set.Bypass {
			if actor.Type != "Integration" || actor.ID != app {
				p.Others = append(p.Others, fmt.Sprintf("%s %d", actor.Type, actor.ID))
			}
		}
	}
	if len(open) > 0 {
		p.Open = "no active ruleset restricts its " + strings.Join(open, ", ")
	}
	return p
}

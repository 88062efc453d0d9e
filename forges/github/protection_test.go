package github_test

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/chant-bot/chant/forges/github"
)

func TestRulesetsAndAClassicRuleBothApply(t *testing.T) {
	t.Parallel()
	const (
		ruleset = `[{"id": 1, "name": "r", "target": "branch", "enforcement": "active", "current_user_can_bypass": %q,
			"conditions": {"ref_name": {"include": ["refs/heads/main"]}}, "rules": [%s]}]`
		weak     = `{"type": "deletion"}`
		reviewed = `{"type": "pull_request", "parameters": {"required_approving_review_count": 1}}`
		closed   = `{"type": "creation"}, {"type": "update"}, {"type": "deletion"}`
		classic  = `[{"pattern": "ma*"}]`
		unknown  = "error: it has a classic branch protection rule"
	)
	w := newWorld(t)
	conn := w.forge.(*github.Conn)
	for _, c := range []struct{ rulesets, classic, review, push string }{
		{"[]", classic, unknown, unknown},
		{fmt.Sprintf(ruleset, "always", weak), "[]", "no active ruleset requires", "no active ruleset restricts"},
		{fmt.Sprintf(ruleset, "always", weak), `[{"pattern": "other"}]`, "no active ruleset requires", "no active ruleset restricts"},
		{fmt.Sprintf(ruleset, "always", weak), classic, unknown, unknown},
		{fmt.Sprintf(ruleset, "never", reviewed), classic, "none", unknown + ", which chant may not read, and chant may not bypass"},
		{fmt.Sprintf(ruleset, "always", closed), "[]", "no active ruleset requires", "none"},
		{fmt.Sprintf(ruleset, "always", closed), classic, unknown, "a classic branch protection rule"},
		{fmt.Sprintf(ruleset, "never", closed), classic, unknown, "chant may not bypass"},
	} {
		if err := errors.Join(w.repo.Protect("rulesets", c.rulesets), w.repo.Protect("branch_protection_rules", c.classic)); err != nil {
			t.Fatal(err)
		}
		if got := answer(conn.Unreviewed(t.Context(), w.key, "main")); !strings.HasPrefix(got, c.review) {
			t.Errorf("reviews under %s and %s: %s", c.rulesets, c.classic, got)
		}
		p, err := conn.Protection(t.Context(), w.key, "refs/heads/main")
		if got := answer(p.Open+p.Blocked+p.Unsure, err); !strings.HasPrefix(got, c.push) {
			t.Errorf("pushes under %s and %s: %s", c.rulesets, c.classic, got)
		}
	}
}

func answer(why string, err error) string {
	switch {
	case err != nil:
		return "error: " + err.Error()
	case why == "":
		return "none"
	}
	return why
}

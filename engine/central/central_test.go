package central_test

import (
	"slices"
	"testing"

	"github.com/chant-bot/chant/engine/central"
	"github.com/chant-bot/chant/engine/custody"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/record"
)

type requires = project.CentralRule

func set(rules ...requires) (s central.Set) {
	for _, r := range rules {
		s = append(s, central.Rule{CentralRule: r})
	}
	return s
}

func TestRulesSelectEnvironments(t *testing.T) {
	t.Parallel()
	s := central.Set{{Envs: []string{"prod", "prod-*"}}, {}}
	for env, want := range map[string]int{"prod": 2, "Prod": 2, "prod-eu": 2, "production": 1, "dev": 1} {
		if got := len(s.In(env)); got != want {
			t.Errorf("%s: %d rules, want %d", env, got, want)
		}
	}
}

func TestRulesOnlyAdd(t *testing.T) {
	t.Parallel()
	byMerge := project.Env{MergeApproves: true}
	strict := project.Env{MinApprovals: 3, RequireReview: true, BlockMerge: true}
	type settings struct {
		quorum                 int
		byMerge, review, block bool
	}
	for name, tt := range map[string]struct {
		env  project.Env
		rule requires
		want settings
	}{
		"a quorum":              {byMerge, requires{MinApprovals: 2}, settings{quorum: 2}},
		"a lower quorum":        {strict, requires{MinApprovals: 2}, settings{quorum: 3, review: true, block: true}},
		"a review":              {byMerge, requires{RequireReview: true}, settings{quorum: 1, review: true}},
		"signatures":            {byMerge, requires{RequireSignatures: true}, settings{quorum: 1}},
		"a policy needs no one": {byMerge, requires{Policy: "x", BlockMerge: true}, settings{byMerge: true, block: true}},
	} {
		e := central.Tighten(tt.env, []requires{tt.rule})
		if got := (settings{e.MinApprovals, e.MergeApproves, e.RequireReview, e.BlockMerge}); got != tt.want || len(e.Central) != 1 {
			t.Errorf("%s: got %+v, want %+v", name, got, tt.want)
		}
	}
}

func TestARuleIsLostUnlessOthersDemandAsMuch(t *testing.T) {
	t.Parallel()
	team := []string{"github:@acme/security"}
	for name, tt := range map[string]struct {
		rule   requires
		others central.Set
		lost   bool
	}{
		"no rule":                {requires{MinApprovals: 2}, nil, true},
		"a lower quorum":         {requires{MinApprovals: 2}, set(requires{MinApprovals: 1}), true},
		"one on trial":           {requires{MinApprovals: 2}, set(requires{MinApprovals: 2, WarnOnly: true}), true},
		"two rules together":     {requires{MinApprovals: 2, RequireReview: true}, set(requires{MinApprovals: 3}, requires{RequireReview: true}), false},
		"no review":              {requires{RequireReview: true}, set(requires{MinApprovals: 2}), true},
		"no signatures":          {requires{RequireSignatures: true}, set(requires{MinApprovals: 2}), true},
		"another team":           {requires{ApprovalFrom: team}, set(requires{ApprovalFrom: []string{"github:bob"}}), true},
		"another policy":         {requires{Policy: "a"}, set(requires{Policy: "b"}), true},
		"a policy with a waiver": {requires{Policy: "a"}, set(requires{Policy: "a", WaivedBy: team}), true},
		"itself on trial":        {requires{MinApprovals: 2, WarnOnly: true}, nil, false},
		"a blocked merge":        {requires{BlockMerge: true}, nil, false},
	} {
		if _, lost := set(tt.rule).Lost(tt.others); lost != tt.lost {
			t.Errorf("%s: lost is %v", name, lost)
		}
	}
}

func TestAPolicyWithoutWaiversNamesNobody(t *testing.T) {
	t.Parallel()
	rules := set(requires{Name: "a", Policy: "x"}, requires{Name: "b", ApprovalFrom: []string{"github:bob"}, WarnOnly: true}).Rules()
	if len(rules) != 1 || rules[0].Name != "server:a" || !slices.Equal(rules[0].Approvers, []string{project.Nobody}) {
		t.Errorf("got %+v", rules)
	}
}

func TestWhichEditsConcernAnEnvironment(t *testing.T) {
	t.Parallel()
	const commit = "0123456789012345678901234567890123456789"
	appPrefix := project.LedgerPrefix("app")
	repair := string(record.Repair{Number: 1, Env: "prod", Root: "a", By: "github:bob", Drift: true, Status: record.RepairWaiting}.JSON())
	prod, all := []string{"prod"}, []string{""}
	for _, tt := range []struct {
		path, before, after string
		want                []string
	}{
		{record.MergePath("", "prod", commit), "", "{}", prod},
		{record.MergePath(appPrefix, "prod", commit), "{}", "", prod},
		{record.AppliesPath("", "dev", commit), "", "{}", []string{"dev"}},
		{record.GreenApplyPath("", "prod"), "", "{}", prod},
		{record.AttemptPath(appPrefix, "prod"), "", "{}", prod},
		{record.BasePath("", "prod"), "", "{}", prod},
		{record.GreenApplyPath("", "prod.base"), "", "{}", []string{"prod.base"}},
		{record.StatesPath("", "prod"), "", "{}", prod},
		{record.HoldsPath("", "prod"), "{}", "{}", nil},
		{record.ChangesPath("", "prod", commit, "x"), "", "{}", prod},
		{record.RepairPath("", 1), "", repair, prod},
		{record.RepairPath("", 1), "", "not a repair", all},
		{"_gates/pr-1.jsonl", "", "a", nil},
		{"_gates/pr-1.jsonl", "a\nb", "a\nb\nc", nil},
		{"_gates/pr-1.jsonl", "a\nb", "a", all},
		{"_gates/pr-1.jsonl", "a\nb", "a\nb spoilt", all},
		{appPrefix + "_gates/pr-1.jsonl", "a", "", all},
		{"_documents/ab/abc.json", "", "{}", nil},
		{"README.md", "", "text", nil},
	} {
		version := func(text string) []byte {
			if text == "" {
				return nil
			}
			return []byte(text)
		}
		got := central.Affected(custody.Change{Path: tt.path, Before: version(tt.before), After: version(tt.after)})
		if !slices.Equal(got, tt.want) {
			t.Errorf("%s from %q to %q: got %q, want %q", tt.path, tt.before, tt.after, got, tt.want)
		}
	}
}

func TestAScanKeepsTheFirstEditUnderARule(t *testing.T) {
	t.Parallel()
	rules := central.Set{{Envs: []string{"prod"}}}
	var scan central.Scan
	for _, edit := range []central.Edit{{Commit: "1", Env: "dev"}, {Commit: "2", Env: "prod"}, {Commit: "3", Env: "prod"}} {
		scan.Add(edit, rules)
	}
	if edit, _ := scan.EditOf("prod"); edit.Commit != "2" || len(scan.Edits) != 1 {
		t.Errorf("got %+v", scan)
	}
}

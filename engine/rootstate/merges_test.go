package rootstate

import (
	"slices"
	"testing"

	"github.com/chant-bot/chant/engine/record"
)

func merge(commit string, pull int, changed ...string) record.Merge {
	return record.Merge{Commit: commit, PR: &pull, Status: "planned", Changed: changed}
}

func TestHowAMergeConcernsARoot(t *testing.T) {
	t.Parallel()
	approved := map[string]string{"app": "hash"}
	for name, tt := range map[string]struct {
		merge record.Merge
		want  Concern
	}{
		"it changed the root":              {record.Merge{Changed: []string{"app", "net"}}, Direct},
		"it changed an upstream root":      {record.Merge{Changed: []string{"net"}}, Indirect},
		"its approved plan had the root":   {record.Merge{Changed: []string{"dns"}, Sources: approved}, Indirect},
		"it changed another root":          {record.Merge{Changed: []string{"dns"}}, Unconcerned},
		"it planned nothing":               {record.Merge{Status: "nothing"}, Unconcerned},
		"it failed to plan":                {record.Merge{Status: "plan-failed"}, Possible},
		"it has no record":                 {record.Merge{}, Possible},
		"an old record has the root":       {record.Merge{Status: "planned", Sources: approved}, Indirect},
		"an old record has only some root": {record.Merge{Status: "planned", Sources: map[string]string{"dns": "hash"}}, Possible},
	} {
		if got := Concerns(tt.merge, "app", []string{"net"}); got != tt.want {
			t.Errorf("%s: got %d, want %d", name, got, tt.want)
		}
	}
}

func TestARootCarriesWhatItHasNotApplied(t *testing.T) {
	t.Parallel()
	r := Range{
		Commits:  []string{"c4", "c3", "c2", "c1"},
		Merges:   []record.Merge{merge("c4", 4, "net"), merge("c3", 3, "app"), {Commit: "c2"}, merge("c1", 1, "app", "dns")},
		Ahead:    map[string]string{"dns": "c2"},
		Upstream: map[string][]string{"app": {"net"}, "web": {"net"}},
	}
	for _, tt := range []struct {
		root    string
		carried []string
		pulls   []int
	}{
		{"app", []string{"c4", "c3", "c2", "c1"}, []int{3, 1}},
		{"web", []string{"c4", "c2"}, []int{4}},
		{"dns", nil, nil},
		{"", []string{"c2"}, []int{4, 3, 1}},
	} {
		if got := r.Carried(tt.root); !slices.Equal(got, tt.carried) {
			t.Errorf("%q carries %v, want %v", tt.root, got, tt.carried)
		}
		if got := r.Pulls(tt.root); !slices.Equal(got, tt.pulls) {
			t.Errorf("%q has the pull requests %v, want %v", tt.root, got, tt.pulls)
		}
	}
}

func TestAMergeToAnUnchangedUpstreamAffectsNoReader(t *testing.T) {
	t.Parallel()
	r, m := Range{Upstream: map[string][]string{"app": {"net"}}}, merge("c1", 1, "net")
	if r.Affects(m, "app", func(string) bool { return false }) {
		t.Error("a reverted merge affects the reader")
	}
	if !r.Affects(m, "app", func(root string) bool { return root == "net" }) {
		t.Error("a change to the upstream does not affect the reader")
	}
}

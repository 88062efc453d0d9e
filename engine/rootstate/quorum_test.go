package rootstate_test

import (
	"strings"
	"testing"

	"github.com/chant-bot/chant/engine/cover"
	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/rootstate"
)

func TestVotesMeetAQuorum(t *testing.T) {
	t.Parallel()
	vote := func(name, op string) rootstate.Vote {
		return rootstate.Vote{Merge: cover.Merge{Op: op, Approvers: []string{name}}, Approval: gate.Record{ResolvedBy: name}}
	}
	signed := func(v rootstate.Vote, key string) rootstate.Vote {
		v.Key = key
		return v
	}
	ownerless := func(v rootstate.Vote) rootstate.Vote {
		v.Lacks = map[string]string{"app": "an owner"}
		return v
	}
	alice := vote("alice", "first")
	bob := vote("bob", "second")
	byAlice := []cover.Included{{Authors: []string{"alice"}}}
	for name, tt := range map[string]struct {
		votes rootstate.Votes
		rule  gate.ReviewRule
		want  string
	}{
		"two people":                 {votes: rootstate.Votes{alice, bob}, want: "alice bob"},
		"one person twice":           {votes: rootstate.Votes{alice, vote("Alice", "second")}},
		"two names with one key":     {votes: rootstate.Votes{signed(alice, "k"), signed(bob, "k")}},
		"two keys":                   {votes: rootstate.Votes{signed(alice, "k"), signed(bob, "l")}, want: "alice bob"},
		"one plan":                   {votes: rootstate.Votes{alice, vote("bob", "first")}},
		"no plan has the owner":      {votes: rootstate.Votes{ownerless(alice), ownerless(bob)}},
		"one plan has the owner":     {votes: rootstate.Votes{ownerless(alice), bob}, want: "alice bob"},
		"the author of all merges":   {votes: rootstate.Votes{alice, bob}, rule: gate.ReviewRule{Authors: []string{"alice"}}},
		"the author of one merge":    {votes: rootstate.Votes{alice, bob}, rule: gate.ReviewRule{Merges: byAlice}},
		"the author of idle code":    {votes: rootstate.Votes{alice, bob}, rule: gate.ReviewRule{Unreviewed: byAlice}},
		"an author and two others":   {votes: rootstate.Votes{alice, bob, vote("carol", "third")}, rule: gate.ReviewRule{Merges: byAlice}, want: "alice bob carol"},
		"a merge without its record": {votes: rootstate.Votes{alice, bob}, rule: gate.ReviewRule{Unrecorded: []string{"abc"}}},
	} {
		q := rootstate.Quorum{Needed: 2, ReviewRules: true, Rules: map[string]*gate.ReviewRule{"app": &tt.rule}}
		if got := strings.Join(q.Met(tt.votes, "app").Names(), " "); got != tt.want {
			t.Errorf("%s: got %q, want %q", name, got, tt.want)
		}
	}
}

package commands

import (
	"strings"
	"testing"

	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/project"
)

func TestARefusalNamesTheRightPeople(t *testing.T) {
	t.Parallel()
	forge := engine.Instance{Kind: engine.Forgejo, Host: "git.example.org"}
	bob := forge.Principal("Bob")
	alice := forge.Principal("alice")
	team := project.Env{Approvers: []string{alice, "forgejo@git.example.org:@acme/ops"}}
	// An approver must be on every list, so only alice can approve in these two.
	listed := project.Env{Approvers: []string{alice}, AlsoApprovers: [][]string{team.Approvers}}
	added := project.Env{Approvers: []string{alice, forge.Principal("carol")}, AlsoApprovers: [][]string{{alice}}}
	for name, tt := range map[string]struct {
		env  project.Env
		rule *gate.ReviewRule
		kind note.Kind
		says string
	}{
		"not on the lists":  {listed, nil, note.NotAnApprover, "approved by `@alice`. You are not among them"},
		"another was added": {added, nil, note.NotAnApprover, "approved by `@alice`. You are not among them"},
		"no one is on both": {project.Env{Approvers: []string{bob}, AlsoApprovers: [][]string{{alice}}}, nil, note.NotAnApprover, "Revert that change"},
		"a team approves":   {team, nil, note.NotAnApprover, "approved by `@acme/ops`, `@alice`. You are not among them"},
		"lost write":        {project.Env{}, nil, note.NoPermission, "requires write permission"},
		"wrote it":          {project.Env{}, &gate.ReviewRule{NeedReview: true, Authors: []string{bob}, Unresolved: []string{"x@example.com"}}, note.WroteChange, "`@bob` wrote part of this change"},
		"authors unknown":   {project.Env{}, &gate.ReviewRule{Unresolved: []string{"x@example.com"}}, note.AuthorsUnknown, "cannot identify the author for `x@example.com`"},
		"not recorded":      {project.Env{}, &gate.ReviewRule{Unrecorded: []string{"0123456789ab"}}, note.NotRecorded, "no merge record yet for `0123456789ab`"},
		"reviewed nothing":  {project.Env{}, &gate.ReviewRule{NeedReview: true, Reviewers: []string{forge.Principal("carol")}}, note.NoReview, "your current approving review"},
		"on no list either": {listed, &gate.ReviewRule{NeedReview: true, Reviewers: []string{bob}}, note.NotAnApprover, "You are not among them"},
	} {
		accounts := map[string]gate.Account{bob: {CanWrite: name != "lost write"}}
		reason := gate.Approvers{Env: tt.env, Review: tt.rule, Forge: &gate.Forge{Accounts: accounts}}.Check(bob)
		kind, about := replyTo(reason), reason.Names
		if kind != tt.kind {
			t.Errorf("%s: %s, want %s", name, kind, tt.kind)
		}
		if says := note.Refusal(note.Refused{Kind: kind, Names: about, Forge: forge, Op: "pr-1", Gate: "pr-apply"}); !strings.Contains(says, tt.says) {
			t.Errorf("%s: %q is not in\n%s", name, tt.says, says)
		}
	}
}

package repository

import (
	"context"
	"errors"
	"testing"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/forges"
)

// people is a forge where everyone can write and one team has one member.
type people struct{ forges.Forge }

func (people) Permission(context.Context, engine.Repo, string) (forges.Permission, error) {
	return forges.Write, nil
}

func (p people) Access(ctx context.Context, repo engine.Repo, who engine.Actor) (engine.Actor, forges.Permission, error) {
	permission, err := p.Permission(ctx, repo, who.Login)
	return who, permission, err
}

func (people) TeamMember(_ context.Context, org, team, login string) (bool, error) {
	return org == "org" && team == "ops" && login == "alice", nil
}

func TestAnApproverMustBeOnEveryList(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		env  project.Env
		want bool
	}{
		"no list":                  {project.Env{}, true},
		"empty list":               {project.Env{Approvers: []string{}}, false},
		"by name":                  {project.Env{Approvers: []string{"github:alice"}}, true},
		"other name":               {project.Env{Approvers: []string{"github:bob"}}, false},
		"same name, other forge":   {project.Env{Approvers: []string{"gitlab:alice"}}, false},
		"by team":                  {project.Env{Approvers: []string{"github:bob", "github:@org/ops"}}, true},
		"other team":               {project.Env{Approvers: []string{"github:@org/dev"}}, false},
		"on one list of two":       {project.Env{Approvers: []string{"github:alice"}, AlsoApprovers: [][]string{{"github:bob"}}}, false},
		"on both, one by the team": {project.Env{Approvers: []string{"github:alice"}, AlsoApprovers: [][]string{{"github:@org/ops"}}}, true},
	} {
		client := &Client{Repo: engine.Repo{Instance: engine.Instance{Kind: engine.GitHub, Host: "github.com"}}, Forge: people{}}
		want := gate.CodeNotListed
		if c.want {
			want = ""
		}
		if reason, err := CheckApprover(t.Context(), client.Approvers(c.env, nil), "github:alice"); reason.Code != want || err != nil {
			t.Errorf("%s: got %+v, %v; want %q", name, reason, err, want)
		}
	}
}

// countingForge counts the reads of people, and fails those of permissions with err.
type countingForge struct {
	people

	calls int
	err   error
}

func (f *countingForge) Permission(context.Context, engine.Repo, string) (forges.Permission, error) {
	f.calls++
	return forges.Write, f.err
}

func (f *countingForge) Access(ctx context.Context, repo engine.Repo, who engine.Actor) (engine.Actor, forges.Permission, error) {
	permission, err := f.Permission(ctx, repo, who.Login)
	return who, permission, err
}

func (f *countingForge) TeamMember(ctx context.Context, org, team, login string) (bool, error) {
	f.calls++
	return f.people.TeamMember(ctx, org, team, login)
}

func TestAnApproverIsReadOnceAndAFailedReadIsAnError(t *testing.T) {
	t.Parallel()
	forge := &countingForge{err: errors.New("unavailable")}
	client := &Client{Repo: engine.Repo{Instance: engine.Instance{Kind: engine.GitHub, Host: "github.com"}}, Forge: forge}
	who := client.Approvers(project.Env{Approvers: []string{"github:@org/ops", "github:@org/dev"}}, nil)
	approvals := []gate.Record{{ResolvedBy: "github:alice"}, {ResolvedBy: "gitlab:alice"}, {ResolvedBy: "github:alice"}}
	if _, err := ReadApprovers(t.Context(), who, approvals); !errors.Is(err, forge.err) {
		t.Errorf("ReadApprovers: %v", err)
	}
	if _, err := CheckApprover(t.Context(), who, "github:alice"); !errors.Is(err, forge.err) {
		t.Errorf("CheckApprover: %v", err)
	}
	*forge = countingForge{}
	if _, err := ReadApprovers(t.Context(), who, approvals); err != nil || forge.calls != 2 {
		t.Errorf("%d calls, %v; want one for the permission and one for the first team", forge.calls, err)
	}
}

package approving

import (
	"context"
	"errors"
	"strings"
	"testing"

	"github.com/chant-bot/chant/app/internal/host/stage"
	"github.com/chant-bot/chant/app/internal/host/stagetest"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/drivers/git/gittest"
	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/forges"
)

// pulls is a forge where everyone may write, with one pull request in each state.
type pulls struct{ forges.Forge }

func (pulls) Change(_ context.Context, _ engine.Repo, number int) (engine.Change, error) {
	states := map[int]engine.ChangeState{1: engine.Open, 2: engine.Merged, 3: engine.Closed}
	state, known := states[number]
	if !known {
		return engine.Change{}, forges.ErrNotFound
	}
	return engine.Change{Number: number, State: state, MergeCommit: strings.Repeat("ab", 20)}, nil
}

// As with a comment, an approval that no approver could give is refused at once.
func TestAManualApprovalIsRefusedIfItsGateCannotOpen(t *testing.T) {
	t.Parallel()
	open := &project.Declaration{}
	reviewed := &project.Declaration{ReviewRules: true}
	plan, err := digest.Parse("sha256:" + strings.Repeat("ab", 32))
	stagetest.Must(t, err)
	for _, c := range []struct {
		op       string
		declared *project.Declaration
		forge    forges.Forge
		want     string // "" for not refused
	}{
		{"pr-1", open, pulls{}, ""},
		{"pr-2", open, pulls{}, "is decided at green-abababababab"},
		{"pr-2", open, nil, ""}, // only the gate can tell
		{"pr-3", open, pulls{}, "is closed; reopen it"},
		{"pr-4", open, pulls{}, "has no pull request #4"},
		{"green-abababababab", open, pulls{}, ""},
		{"fan-out", open, nil, ""},
		{"fan-out", reviewed, nil, ""},
		{"web", reviewed, pulls{}, ""},
		{"pr-1", reviewed, nil, ""},
	} {
		client := stagetest.NewClient(t, gittest.Bare(t))
		client.Repo = engine.Repo{Instance: engine.Instance{Kind: engine.GitHub, Host: "github.com"}, Owner: "acme", Name: "infra"}
		client.Forge = c.forge
		in := HandApproval{Client: client, Declaration: c.declared}
		approval := gate.Approval{Act: gate.Act{Op: c.op, Gate: "pr-apply", Env: "prod", By: "github:alice"}, Digest: plan}
		err := checkApprover(t.Context(), &stage.Stage{}, in, approval, nil)
		_, refused := errors.AsType[*repository.Refusal](err)
		if refused != (c.want != "") || err != nil && (!refused || !strings.Contains(err.Error(), c.want)) {
			t.Errorf("%s, review rule %v, forge %v: %v, want %q", c.op, c.declared.ReviewRules, c.forge != nil, err, c.want)
		}
	}
}

func (pulls) Permission(context.Context, engine.Repo, string) (forges.Permission, error) {
	return forges.Write, nil
}

func (p pulls) Access(ctx context.Context, repo engine.Repo, who engine.Actor) (engine.Actor, forges.Permission, error) {
	permission, err := p.Permission(ctx, repo, who.Login)
	return who, permission, err
}

// An approval that could not count is refused at once.
func TestIdentityRefusesAManualApprovalOfARoundOrWave(t *testing.T) {
	t.Parallel()
	for name, closed := range map[string]bool{
		"pr-apply": true, "pr-apply-round-2": true, "release-wave-2": true, "go-live-round-3": true, "seen": false,
	} {
		in := HandApproval{Client: &repository.Client{}, Declaration: stagetest.Identified("pr-apply", "go-live")}
		err := checkApprover(t.Context(), &stage.Stage{}, in, gate.Approval{Act: gate.Act{Op: "web", Gate: name, Env: "prod"}}, nil)
		if _, refused := errors.AsType[*repository.Refusal](err); refused != closed || err != nil && !refused {
			t.Errorf("%s: %v; want refused %v", name, err, closed)
		}
	}
}

package deploying

import (
	"context"
	"encoding/json"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/google/uuid"

	"github.com/chant-bot/chant/app/internal/host/stage"
	"github.com/chant-bot/chant/app/internal/host/stagetest"
	"github.com/chant-bot/chant/app/internal/stages/planning"
	"github.com/chant-bot/chant/app/internal/stages/recovery"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/drivers/git/gittest"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/examples"
)

// unended is a driver with one interrupted group.
type unended struct {
	stagetest.Hostile

	memo  []byte
	ended engine.PlannedGroup
}

func (u *unended) For(engine.Repo, string, string, stage.CredentialKind) (engine.Driver, error) {
	return u, nil
}

func (u *unended) Unended() ([]engine.UnendedGroup, error) {
	return []engine.UnendedGroup{{Journal: "journal", Memo: u.memo}}, nil
}

func (u *unended) RecoverGroup(_ context.Context, p engine.PlannedGroup) (engine.GroupOutcome, bool, error) {
	u.ended = p
	return engine.GroupOutcome{}, true, nil
}

func (*unended) PlanGroup(context.Context, engine.GroupTarget, engine.Sink) (engine.PlannedGroup, error) {
	panic("not asked for")
}

func (*unended) ApplyGroup(context.Context, engine.PlannedGroup, engine.Sink) (engine.GroupOutcome, error) {
	panic("not asked for")
}

func (*unended) Forget(engine.UnendedGroup) error { panic("not asked for") }

// Recovery uses the merge that was applied, even after later pushes.
func TestPullEnvGroupIsRecoveredInItsWorkspace(t *testing.T) {
	t.Parallel()
	remote := gittest.Bare(t)
	example, err := examples.Files("two-roots")
	if err != nil {
		t.Fatal(err)
	}
	files := map[string][]byte{}
	for name, text := range example {
		files[name] = []byte(text)
	}
	base := gittest.Write(t, remote, gittest.Commit{Branch: "main", Files: files})
	head := gittest.Write(t, remote, gittest.Commit{Branch: "grow", From: base, Files: map[string][]byte{"a": []byte("1")}})
	client := stagetest.NewClient(t, remote)
	for _, branch := range []string{"main", "grow"} {
		if err := client.FetchBranch(t.Context(), branch); err != nil {
			t.Fatal(err)
		}
	}
	driver := &unended{}
	driver.memo, err = json.Marshal(recovery.Memo{Commit: "gone", Head: head, Base: base, Plan: &planning.GroupPlan{
		ID: "net", Members: []string{"net", "app"}, RunDir: filepath.Join(t.TempDir(), "groups", "net"),
	}})
	if err != nil {
		t.Fatal(err)
	}
	st := &stage.Stage{Kinds: stagetest.Kinds(), Drivers: driver, Credentials: stage.OneSet([]string{"KEY=own"}), NewID: uuid.NewString, Now: time.Now}
	d, err := openPullEnv(t.Context(), st, PullEnvInput{Client: client, Number: 12, Head: base, BaseTip: base, Dir: t.TempDir()})
	if err != nil {
		t.Fatal(err)
	}
	if err := d.begin(t.Context(), nil); err != nil {
		t.Fatal(err)
	}
	var got []string
	for _, m := range driver.ended.Target.Members {
		got = append(got, m.Target.Member+" in "+m.Target.Root.Workspace)
		if !slices.ContainsFunc(m.Target.Apart, func(r project.Root) bool { return r.Workspace == "" && r.Name == m.Target.Member }) {
			t.Errorf("%s is not kept apart from its declared root: %v", m.Target.Member, m.Target.Apart)
		}
	}
	if diff := cmp.Diff([]string{"net in pr-12", "app in pr-12"}, got); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}

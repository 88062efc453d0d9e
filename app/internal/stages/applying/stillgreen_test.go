package applying

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/chant-bot/chant/app/internal/host/stage"
	"github.com/chant-bot/chant/app/internal/host/stagetest"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/drivers/git/gittest"
	"github.com/chant-bot/chant/engine/green"
	"github.com/chant-bot/chant/engine/run"
	"github.com/chant-bot/chant/forges"
)

// checked is a forge with one completed check.
type checked struct {
	forges.Forge
	conclusion string
}

func (f checked) CheckRuns(context.Context, engine.Repo, string) ([]green.CheckRun, error) {
	return []green.CheckRun{{ID: 1, Name: "test", Status: "completed", Conclusion: f.conclusion}}, nil
}

// Checks are read again before an apply and each of its steps.
func TestFailedCheckOverridesGreenTag(t *testing.T) {
	t.Parallel()
	remote := gittest.Bare(t)
	gittest.Write(t, remote, gittest.Commit{Branch: "main", Files: map[string][]byte{"a": []byte("1")}})
	sha := gittest.Write(t, remote, gittest.Commit{Branch: "main", Files: map[string][]byte{"chant.workspace.json": []byte(`{"name":"estate","schema":1,"minReader":"0.108.0",
		"ci":{"green":{"branch":"main","phases":{"check":["test"]},"require":["check"]}},
		"x-bot":{"envs":[{"name":"prod","branch":"main","applyOnMerge":true}]}}`)}})
	gittest.Run(t, remote, "update-ref", "refs/tags/ci/green/"+sha, sha)
	for conclusion, want := range map[string]string{"success": "", "failure": "its checks do not pass now"} {
		t.Run(conclusion, func(t *testing.T) {
			t.Parallel()
			client := stagetest.NewClient(t, remote)
			client.Forge = checked{conclusion: conclusion}
			st := &stage.Stage{Now: time.Now, DefaultEnv: "prod"}
			found, err := GreenTarget(t.Context(), st, ApplyInput{Client: client, Branch: "main", Env: "prod"})
			if err != nil || found.Commit != sha || (found.Refusal == "") != (want == "") || !strings.Contains(found.Refusal, want) {
				t.Errorf("where it begins: %q, %v; want %q", found.Refusal, err, want)
			}
			ex := &execution{Stage: st, in: ApplyInput{Client: client}, apply: &Apply{Branch: "main", Pass: Pass{State: run.State{Commit: sha}}}}
			ex.apply.Commit = sha
			if err := ex.readTip(t.Context(), nil); err != nil {
				t.Fatal(err)
			}
			reason, err := ex.stillGreen(t.Context())
			if err != nil || (reason == "") != (want == "") || !strings.Contains(reason, want) {
				t.Errorf("before a step: %q, %v; want %q", reason, err, want)
			}
		})
	}
}

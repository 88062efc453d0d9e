package steplog

import (
	"context"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/chant-bot/chant/app/internal/host/runctl"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/drivers/exec"
	"github.com/chant-bot/chant/engine/drivers/terraform"
	"github.com/chant-bot/chant/engine/drivers/testenv"
	"github.com/chant-bot/chant/engine/project"
)

const secretsRoot = `
terraform {
  backend "local" {}
}
resource "terraform_data" "plain" { input = "visible-VERSION" }
resource "terraform_data" "named" { input = { password = "leak-VERSION" } }
resource "terraform_data" "pair" { input = jsonencode([{ key = "DB_PASSWORD", value = "leak-VERSION" }]) }
resource "terraform_data" "marked" { input = { a = sensitive("x"), b = "leak-VERSION" } }
resource "terraform_data" "heredoc" {
  input            = "beside-VERSION"
  triggers_replace = "leak-VERSION\n\n    }\ntoken: leak-2\n"
}
resource "terraform_data" "VERSION" { input = { secrets = ["leak-1", "leak-2"] } }
output "api_token" { value = "leak-VERSION\nleak-2" }
output "zone" { value = "output-VERSION" }
`

type textLog struct{ strings.Builder }

func (l *textLog) Line(text string) { l.WriteString(text + "\n") }
func (*textLog) Close()             {}

func TestTextPlanHidesWhatTheNoteHides(t *testing.T) {
	t.Parallel()
	dir, state := t.TempDir(), t.TempDir()
	sandbox, err := exec.DetectWall(t.Context(), exec.WallNone)
	check(t, err)
	driver, err := terraform.New(terraform.Config{Binary: testenv.Planner(t), Wall: sandbox, Writable: []string{state}})
	check(t, err)
	plan := func(ctx context.Context, version string) engine.Planned {
		check(t, os.WriteFile(filepath.Join(dir, "main.tf"), []byte(strings.ReplaceAll(secretsRoot, "VERSION", version)), 0o600))
		root := project.Root{Name: "net", Dir: ".", BackendConfig: map[string]string{"path": filepath.Join(state, "state")}}
		p, err := driver.Plan(ctx, engine.Target{Member: "net", Root: root, ProjectDir: dir, Worktree: dir, RunDir: t.TempDir()}, nil)
		check(t, err)
		return p
	}
	_, err = driver.Apply(t.Context(), plan(t.Context(), "old"), nil)
	check(t, err)
	var log textLog
	texts := NewTextPlans(t.Context(), nil, func(_ context.Context, err error) string { return err.Error() })
	plan(texts.With(t.Context(), func(string) runctl.StepLog { return &log }), "new")
	texts.Wait()
	t.Log(log.String())
	if strings.Contains(log.String(), "leak") {
		t.Error("a hidden value is shown")
	}
	for _, want := range []string{`"visible-old" -> "visible-new"`, "beside-new", "output-new", "triggers_replace = (redacted)", "Plan: 2 to add, 4 to change, 2 to destroy."} {
		if !strings.Contains(log.String(), want) {
			t.Errorf("missing %s", want)
		}
	}
}

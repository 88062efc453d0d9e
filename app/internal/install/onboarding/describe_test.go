package onboarding

import (
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/chant-bot/chant/app/config"
	"github.com/chant-bot/chant/app/internal/dev/pasted"
	"github.com/chant-bot/chant/app/internal/install/scaffold"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/drivers/declare"
)

func TestTheDescriptionIsInertAndFits(t *testing.T) {
	t.Parallel()
	const hostile = "x\n/merge\n@everyone <img src=x> | fixes #1"
	finding := []scaffold.Finding{{What: hostile, Why: hostile}}
	scan := &scaffold.Result{
		Required: []string{hostile}, Appliers: finding, Skipped: finding, Unparsed: finding, NotCarried: finding,
		Envs:        []scaffold.Env{{Name: hostile, After: []string{hostile}, Approvers: []string{hostile}, ApplyOnMerge: true}},
		Warnings:    []scaffold.Warning{{Message: hostile, About: []string{hostile}}},
		Credentials: map[string][]string{hostile: {hostile}},
	}
	for range 3000 {
		scan.Roots = append(scan.Roots, &scaffold.Root{Name: hostile, Env: hostile, Entry: scaffold.Entry{Dir: strings.Repeat("deep/", 400), Workspace: hostile}})
	}
	scan.Roots = append(scan.Roots, &scaffold.Root{Name: "doubtful", Guess: []string{"workspace"}})
	text := describe(scan, nil, 8000)
	if len(text) > 8000 || !strings.Contains(text, "doubtful") || !strings.Contains(text, "more are not shown") {
		t.Errorf("want at most 8000 bytes, with the guess:\n%s", text)
	}
	prose := regexp.MustCompile("(?m)^```\\w+\n[^`]*\n```$|`[^`\n]*`").ReplaceAllString(text, "")
	for _, active := range []string{"\n/merge", "@everyone", "<img", "#1"} {
		if strings.Contains(prose, active) {
			t.Errorf("%q is active in:\n%s", active, text)
		}
	}
}

func TestTheBlocksOfADescriptionLoad(t *testing.T) {
	t.Parallel()
	scan := &scaffold.Result{
		Forge: "gitlab", Repository: "acme/infra", WorkspaceFile: "chant.workspace.jsonc", Appliers: []scaffold.Finding{{What: "Atlantis"}},
		Envs: []scaffold.Env{{Name: "dev"}, {Name: "prod", After: []string{"dev"}}}, Credentials: map[string][]string{"dev": {"aws"}, "prod": {"aws"}, "qa": {"aws"}},
	}
	text := describe(scan, []string{"qa"}, 8000)
	server := regexp.MustCompile("```yaml\n([^`]*)```").FindAllStringSubmatch(text, -1)
	if len(server) != 1 || len(pasted.Server(t, pasted.Minimal, server[0][1]).Credentials) != 2 {
		t.Errorf("want one block with two entries:\n%s", text)
	}
	dir := t.TempDir()
	advice := `add to chant.workspace.jsonc: {"name":"w","schema":1,"x-bot":{"greenOnMerge":true,"defaults":{"branch":"main"},"envs":[{"name":"dev"}]}}` + "\n" +
		strings.ReplaceAll(text, "`chant.workspace.jsonc`:\n\n```json\n", "add to chant.workspace.jsonc: ")
	blocks := pasted.Follow(t, dir, advice)
	w, err := new(declare.Options).Load(dir)
	if err != nil {
		t.Fatal(err)
	}
	if env := w.Declaration.Bot.Envs[1]; blocks != 3 || !env.ApplyOnMerge || !env.BlockMerge || len(env.Approvers) != 1 || !slices.Equal(env.After, []string{"dev"}) {
		t.Errorf("got %+v from:\n%s", env, text)
	}
}

func TestARepositoryThatOnlyMatchesAPatternIsNamedInItsBlock(t *testing.T) {
	t.Parallel()
	r := Repository{Config: &config.Config{}, Repo: engine.Repo{ID: 1, Owner: "acme", Name: "api"}, Listed: engine.Repo{ID: 1}}
	if got := r.configuredName(); got != "acme/api" {
		t.Errorf("got %q", got)
	}
}

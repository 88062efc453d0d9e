package scaffold

import (
	"strings"
	"testing"

	"github.com/chant-bot/chant/app/internal/dev/pasted"
	"github.com/chant-bot/chant/engine/drivers/declare"
	"github.com/chant-bot/chant/engine/drivers/git"
)

func TestTheBlocksOfInitLoad(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	for name, text := range map[string]string{
		"chant.workspace.jsonc": `{"name": "w", "schema": 1, "x-bot": {"envs": [{"name": "dev", "branch": "main", "components": ["dev-*"]}]}}`,
		"dev/app/main.tf":       `terraform {` + "\n" + `backend "gcs" { bucket = "dev" }` + "\n}",
		"prod/app/main.tf":      `terraform {` + "\n" + `backend "gcs" { bucket = "prod" }` + "\n}",
		"atlantis.yaml":         "version: 3\nallow_draft_prs: true\nprojects: [{dir: dev/app}, {dir: prod/app, custom_policy_check: true}]",
		"CODEOWNERS":            "* @alice",
	} {
		write(t, dir, name, text)
	}
	r, err := run(t, Options{Dir: dir})
	if err != nil {
		t.Fatal(err)
	}
	advice := []string{describe(r), r.SwitchBlock().Add()}
	for _, w := range r.Warnings {
		advice = append(advice, w.Message)
	}
	blocks := pasted.Follow(t, dir, strings.Join(advice, "\n"))
	w, err := new(declare.Options).Load(dir)
	if err != nil {
		t.Fatal(err)
	}
	bot := w.Declaration.Bot
	if blocks != 5 || len(bot.Rules) != 2 || !bot.Plan.Drafts || !bot.Envs[1].ApplyOnMerge || len(bot.Envs[1].Approvers) != 1 {
		t.Errorf("got %+v from %d blocks in %q", bot, blocks, advice)
	}
	if got := pasted.Server(t, pasted.Minimal, r.CredentialsBlock().YAML()).Credentials; len(got) != 2 {
		t.Errorf("got the credentials %v", got)
	}
	r.Credentials = map[string][]string{"": {"aws"}} // no environment is declared
	pasted.Server(t, pasted.Minimal, r.CredentialsBlock().YAML())
}

func TestBlocksTakeTheirNamesFromTheRemote(t *testing.T) {
	t.Parallel()
	for remote, want := range map[string][3]string{
		"git@github.com:acme/infra.git":              {"github", "acme/infra", "github:LOGIN"},
		"https://u:p@git.acme.dev:3000/acme/infra":   {"gitea", "acme/infra", "gitea@git.acme.dev:3000:LOGIN"},
		"ssh://git@gitlab.acme.dev:22/a/b/infra.git": {"gitlab", "a/b/infra", "gitlab@gitlab.acme.dev:LOGIN"},
		"/srv/git/infra.git":                         {"", "OWNER/NAME", "forgejo@forge.example.com:LOGIN"},
	} {
		co := &checkout{survey: git.Survey{Remote: remote}}
		r := &Result{Forge: want[0], host: co.webHost()}
		if block := r.ApproversBlock("prod").JSON(); co.repository() != want[1] || !strings.Contains(block, `"`+want[2]+`"`) {
			t.Errorf("%s: got %s and %s", remote, co.repository(), block)
		}
	}
}

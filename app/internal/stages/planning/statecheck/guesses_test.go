package statecheck

import (
	"cmp"
	"maps"
	"testing"

	"github.com/chant-bot/chant/app/internal/host/stagetest"
	"github.com/chant-bot/chant/engine/drivers/git"
	"github.com/chant-bot/chant/engine/drivers/git/gittest"
)

func TestWhichDeletedFilesMayBeAMove(t *testing.T) {
	t.Parallel()
	const (
		db       = `resource "a" "db" {}`
		queue    = `resource "a" "queue" {}`
		versions = `terraform {}`
		unit     = `inputs = {}`
	)
	root := stagetest.Layout{"prod/app/main.tf": db, "prod/app/versions.tf": versions, "prod/app/.terraform.lock.hcl": "v = 1", "prod/app/README.md": "a: b", "prod/app/terraform.tfvars": "size = 1"}
	for name, tt := range map[string]struct {
		deleted, added stagetest.Layout // added is root unless set
		anchor         string
		moved          bool
	}{
		"a lock file":                 {deleted: stagetest.Layout{"scripts/.terraform.lock.hcl": "v = 1"}},
		"a README":                    {deleted: stagetest.Layout{"old/README.md": "a: b"}},
		"other resources":             {deleted: stagetest.Layout{"old/main.tf": queue, "old/versions.tf": versions}},
		"a sibling's boilerplate":     {deleted: stagetest.Layout{"dev/app/versions.tf": versions}},
		"other variables":             {deleted: stagetest.Layout{"old/terraform.tfvars": "zone = 2"}},
		"a lock file beside a unit":   {deleted: stagetest.Layout{"old/.terraform.lock.hcl": "v = 1"}, added: stagetest.Layout{"prod/app/terragrunt.hcl": unit, "prod/app/.terraform.lock.hcl": "v = 1"}},
		"a move":                      {deleted: stagetest.Layout{"old/main.tf": db}, moved: true},
		"a move with edits":           {deleted: stagetest.Layout{"old/db.tf": queue + "\nresource \"a\" \"db\" {\nsize = 2\n}"}, moved: true},
		"a move from JSON":            {deleted: stagetest.Layout{"old/main.tf.json": `{"resource": {"a": {"db": {}}}}`}, moved: true},
		"a move with a moved block":   {deleted: stagetest.Layout{"old/main.tf": queue}, added: stagetest.Layout{"prod/app/main.tf": db + "\nmoved {\nfrom = a.queue[0]\nto = a.db\n}"}, moved: true},
		"a move with new names":       {deleted: stagetest.Layout{"app/main.tf": queue}, moved: true},
		"a move of a module call":     {deleted: stagetest.Layout{"old/main.tf": `module "m" {}`}, added: stagetest.Layout{"prod/app/main.tf": `module "m" {}`}, moved: true},
		"a move of invalid code":      {deleted: stagetest.Layout{"old/main.tf": "resource {{"}, moved: true},
		"a copy that takes its vars":  {deleted: stagetest.Layout{"old/terraform.tfvars": "zone = 2\nsize  = 1"}, moved: true},
		"a move of a unit":            {deleted: stagetest.Layout{"old/terragrunt.hcl": "# other"}, added: stagetest.Layout{"prod/app/terragrunt.hcl": unit, "prod/app/README.md": "a"}, moved: true},
		"a move of the matching file": {deleted: stagetest.Layout{"old/a.env": "A"}, added: stagetest.Layout{"tenants/a.env": "B"}, anchor: "tenants/a.env", moved: true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			remote := gittest.Bare(t)
			parent := tt.deleted.Commit(t, remote, "main")
			change := stagetest.Layout{}
			for file := range tt.deleted {
				change[file] = ""
			}
			if tt.added == nil {
				tt.added = root
			}
			maps.Copy(change, tt.added)
			commit := git.Commit{Parent: parent, SHA: change.Commit(t, remote, "main")}
			client := stagetest.NewClient(t, remote)
			stagetest.Must(t, client.FetchBranch(t.Context(), "main"))
			if got, err := mayHaveMovedTo(t.Context(), client.Clone, commit, cmp.Or(tt.anchor, "prod/app")); got != tt.moved || err != nil {
				t.Errorf("got %v, %v, want %v", got, err, tt.moved)
			}
		})
	}
}

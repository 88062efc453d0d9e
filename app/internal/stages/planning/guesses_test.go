package planning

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
	root := layout{"prod/app/main.tf": db, "prod/app/versions.tf": versions, "prod/app/.terraform.lock.hcl": "v = 1", "prod/app/README.md": "a: b", "prod/app/terraform.tfvars": "size = 1"}
	for name, tt := range map[string]struct {
		deleted, added layout // added is root unless set
		anchor         string
		moved          bool
	}{
		"a lock file":                 {deleted: layout{"scripts/.terraform.lock.hcl": "v = 1"}},
		"a README":                    {deleted: layout{"old/README.md": "a: b"}},
		"other resources":             {deleted: layout{"old/main.tf": queue, "old/versions.tf": versions}},
		"a sibling's boilerplate":     {deleted: layout{"dev/app/versions.tf": versions}},
		"other variables":             {deleted: layout{"old/terraform.tfvars": "zone = 2"}},
		"a lock file beside a unit":   {deleted: layout{"old/.terraform.lock.hcl": "v = 1"}, added: layout{"prod/app/terragrunt.hcl": unit, "prod/app/.terraform.lock.hcl": "v = 1"}},
		"a move":                      {deleted: layout{"old/main.tf": db}, moved: true},
		"a move with edits":           {deleted: layout{"old/db.tf": queue + "\nresource \"a\" \"db\" {\nsize = 2\n}"}, moved: true},
		"a move from JSON":            {deleted: layout{"old/main.tf.json": `{"resource": {"a": {"db": {}}}}`}, moved: true},
		"a move with a moved block":   {deleted: layout{"old/main.tf": queue}, added: layout{"prod/app/main.tf": db + "\nmoved {\nfrom = a.queue[0]\nto = a.db\n}"}, moved: true},
		"a move with new names":       {deleted: layout{"app/main.tf": queue}, moved: true},
		"a move of a module call":     {deleted: layout{"old/main.tf": `module "m" {}`}, added: layout{"prod/app/main.tf": `module "m" {}`}, moved: true},
		"a move of invalid code":      {deleted: layout{"old/main.tf": "resource {{"}, moved: true},
		"a copy that takes its vars":  {deleted: layout{"old/terraform.tfvars": "zone = 2\nsize  = 1"}, moved: true},
		"a move of a unit":            {deleted: layout{"old/terragrunt.hcl": "# other"}, added: layout{"prod/app/terragrunt.hcl": unit, "prod/app/README.md": "a"}, moved: true},
		"a move of the matching file": {deleted: layout{"old/a.env": "A"}, added: layout{"tenants/a.env": "B"}, anchor: "tenants/a.env", moved: true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			remote := gittest.Bare(t)
			parent := tt.deleted.commit(t, remote, "main")
			change := layout{}
			for file := range tt.deleted {
				change[file] = ""
			}
			if tt.added == nil {
				tt.added = root
			}
			maps.Copy(change, tt.added)
			commit := git.Commit{Parent: parent, SHA: change.commit(t, remote, "main")}
			in := PlanInput{Site: stagetest.NewSite(t, remote)}
			stagetest.Must(t, in.Site.FetchBranch(t.Context(), "main"))
			if got, err := in.mayHaveMovedTo(t.Context(), commit, cmp.Or(tt.anchor, "prod/app")); got != tt.moved || err != nil {
				t.Errorf("got %v, %v, want %v", got, err, tt.moved)
			}
		})
	}
}

// Package stagetest has the fixtures that the tests of several stages share.
package stagetest

import (
	"encoding/json"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/chant-bot/chant/app/internal/kinds"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/drivers/git"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/project"
)

// Kinds are the step kinds that need no cloud SDK.
func Kinds() kinds.Registry { return kinds.Registry{kinds.Terraform(), kinds.Command()} }

// Must ends the test on an error.
func Must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// NewClient returns a new clone of a remote, with its ledger.
func NewClient(t *testing.T, remote string) *repository.Client {
	t.Helper()
	clone, err := git.Open(t.Context(), filepath.Join(t.TempDir(), "clone.git"), remote, git.Auth{})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(clone.Close)
	return &repository.Client{Clone: clone, Ledger: ledger.Open(clone, time.Now)}
}

// Identified declares gates that count only signed approvals.
func Identified(gates ...string) *project.Declaration {
	d := &project.Declaration{Identity: &project.Identity{Gates: map[string]project.GateRule{}}, Bot: &project.Bot{Envs: []project.Env{
		{Name: "prod", Branch: "main", Gate: "pr-apply", WaveGate: "release", Execution: "server", MinApprovals: 1},
	}}}
	for _, g := range gates {
		d.Identity.Gates[g] = project.GateRule{Class: "human"}
	}
	return d
}

// PlannedPart is a plan of one change.
func PlannedPart(member string, entries ...changeset.Entry) changeset.Part {
	return changeset.Part{Entries: entries, Member: changeset.Member{
		Member: member, Lexicon: "terraform", Planner: "terraform", Status: changeset.Planned, PlanDigest: &digest.Digest{},
	}}
}

// Readers are the files of roots that each read the output id of others: "app net".
func Readers(t *testing.T, compose string, written ...string) map[string][]byte {
	t.Helper()
	files := map[string][]byte{"chant.workspace.json": []byte(`{"name": "readers", "schema": 1, "minReader": "0.108.0"}`)}
	declared := map[string]any{}
	for _, w := range written {
		words := strings.Fields(w)
		name, vars := words[0], map[string]any{}
		for _, from := range words[1:] {
			vars[from] = map[string]any{"stackOutput": map[string]string{"stack": from, "name": "id"}}
		}
		text, err := json.Marshal(map[string]any{"name": name, "dependsOn": []string{}, "deploy": []any{
			map[string]any{"phase": "Apply", "steps": []any{map[string]any{"kind": "terraform-apply", "root": name, "vars": vars}}},
		}})
		if err != nil {
			t.Fatal(err)
		}
		files[name+".component.json"], files["roots/"+name+"/main.tf"] = text, []byte("# nothing\n")
		declared[name] = map[string]string{"dir": "roots/" + name}
	}
	config, err := json.Marshal(map[string]any{"lexicons": []string{"terraform"}, "terraform": map[string]any{"compose": compose, "roots": declared}})
	if err != nil {
		t.Fatal(err)
	}
	files["chant.config.json"] = config
	return files
}

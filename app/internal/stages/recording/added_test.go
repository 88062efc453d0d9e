package recording

import (
	"strings"
	"testing"

	"github.com/chant-bot/chant/app/internal/host/stagetest"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/engine/drivers/git"
	"github.com/chant-bot/chant/engine/drivers/git/gittest"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/record"
)

func TestARenamedEnvironmentRecordsWhatWasNotApplied(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct {
		base  string // of the former environment
		depth int
		want  string
	}{
		"nothing waits":         {base: "third", want: "rename"},
		"two merges wait":       {base: "first", want: "second third rename"},
		"a base below the line": {base: "start", depth: 3, want: "second third rename"},
		"a rewritten base":      {base: "dropped", want: "second third rename"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			remote, ids, names := gittest.Bare(t), map[string]string{}, map[string]string{}
			commit := func(branch, name, from, env string) {
				declaration := `{"name": "w", "schema": 1, "x-bot": {"envs": [{"name": "` + env + `", "branch": "main"}]}}`
				files := map[string][]byte{"chant.workspace.json": []byte(declaration)}
				ids[name] = gittest.Write(t, remote, gittest.Commit{Branch: branch, Message: name, Files: files, From: ids[from]})
				names[ids[name]] = name
			}
			commit("main", "start", "", "prod")
			commit("main", "first", "start", "prod")
			commit("before", "dropped", "first", "prod")
			commit("main", "second", "first", "prod")
			commit("main", "third", "second", "prod")
			commit("main", "rename", "third", "live")
			base := record.FirstRoots{Base: record.Base{Env: "prod", Commit: ids[tt.base]}}
			gittest.Write(t, remote, gittest.Commit{Branch: ledger.Branch, Files: map[string][]byte{record.BasePath("", "prod"): base.JSON()}})

			in := RecordInput{Client: stagetest.NewClient(t, remote), Branch: "main", Tip: ids["rename"]}
			stagetest.Must(t, repository.FetchWithLedger(t.Context(), in.Client, "main", "+refs/heads/before:refs/remotes/origin/before"))
			snap, err := in.Client.Snapshot(t.Context())
			stagetest.Must(t, err)
			bound, err := in.Client.BoundAt(t.Context(), in.Tip)
			stagetest.Must(t, err)
			line, err := in.Client.Clone.FirstParents(t.Context(), in.Tip, git.Walk{Max: tt.depth})
			stagetest.Must(t, err)

			due, err := in.sinceAdded(t.Context(), snap, bound, bound.EnvsOf("main", "")[0], line)
			stagetest.Must(t, err)
			var got []string
			for _, c := range due {
				got = append(got, names[c.SHA])
			}
			if strings.Join(got, " ") != tt.want {
				t.Errorf("got %q, want %s", got, tt.want)
			}
		})
	}
}

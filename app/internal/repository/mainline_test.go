package repository_test

import (
	"fmt"
	"os/exec"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/chant-bot/chant/app/internal/host/stagetest"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/engine/drivers/git"
	"github.com/chant-bot/chant/engine/drivers/git/gittest"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/record"
)

// main was at start, first and second, and was then fast-forwarded to head. dev's records name the commits of the
// branch that was merged.
func TestEachEnvironmentHasTheMainlineOfItsRecords(t *testing.T) {
	t.Parallel()
	remote, ids, names := gittest.Bare(t), map[string]string{}, map[string]string{}
	declaration := map[string][]byte{"chant.workspace.json": []byte(`{"name": "w", "schema": 1, "x-bot": {"envs": [
		{"name": "prod", "branch": "main"}, {"name": "dev", "gate": "dev", "branch": "develop"}]}}`)}
	commit := func(name, from string, merge ...string) {
		ids[name] = gittest.Write(t, remote, gittest.Commit{Branch: "main", Message: name, Files: declaration, From: ids[from], Merge: merge})
		names[ids[name]] = name
	}
	commit("start", "")
	commit("first", "start")
	commit("second", "first")
	commit("own", "start")
	commit("update", "own", ids["second"])
	commit("head", "update")
	// Below many merges, the records are listed instead of looked up.
	const many = 300
	tips := map[int]string{0: ids["head"], many: addMerges(t, remote, ids["head"], many)}
	gittest.Write(t, remote, gittest.Commit{Branch: ledger.Branch, Files: map[string][]byte{
		record.MergePath("", "prod", ids["first"]): []byte("{}"),
		record.AppliesPath("", "dev", ids["own"]):  []byte("{}"),
	}})
	client := stagetest.NewClient(t, remote)
	stagetest.Must(t, repository.FetchWithLedger(t.Context(), client, "main", "+refs/heads/long:refs/remotes/origin/long"))

	check := func(what, want string, line []git.Commit, err error) {
		t.Helper()
		stagetest.Must(t, err)
		var got []string
		for _, c := range line {
			got = append(got, names[c.SHA]+">"+names[c.Parent])
		}
		if !slices.Equal(got, strings.Fields(want)) {
			t.Errorf("%s: got %v, want %s", what, got, want)
		}
	}
	const whole = "head>update update>second second>first first>start start>"
	for name, tt := range map[string]struct {
		env  string
		walk git.Walk
		want string
	}{
		"all":                     {"prod", git.Walk{}, whole},
		"the newest":              {"prod", git.Walk{Max: 3}, "head>update update>second second>first"},
		"above the turn":          {"prod", git.Walk{Max: 1}, "head>update"},
		"ending at the turn":      {"prod", git.Walk{Max: 2}, "head>update update>second"},
		"an unrecorded stop":      {"new", git.Walk{Stop: ids["second"]}, "head>update update>second"},
		"down to a second parent": {"prod", git.Walk{Stop: ids["second"]}, "head>update update>second"},
		"past a second parent":    {"prod", git.Walk{Stop: ids["start"]}, "head>update update>second second>first first>start"},
		"without records":         {"new", git.Walk{}, "head>update update>own own>start start>"},
		"another environment":     {"dev", git.Walk{}, "head>update update>own own>start start>"},
	} {
		for above, tip := range tips {
			walk := tt.walk
			if walk.Max > 0 {
				walk.Max += above
			}
			line, err := repository.MainlineOf(client, nil, tt.env, "").Walk(t.Context(), tip, walk)
			stagetest.Must(t, err)
			check(fmt.Sprintf("%s, below %d merges", name, above), tt.want, line[above:], nil)
		}
	}
	second, err := client.Clone.Commit(t.Context(), ids["second"])
	stagetest.Must(t, err)
	for after, want := range map[time.Duration]string{
		0:               whole, // update is as old as second
		time.Minute:     "head>update",
		2 * time.Minute: "",
	} {
		line, err := repository.MainlineOf(client, nil, "prod", "").Recent(t.Context(), ids["head"], second.CommitterTime.Add(after))
		check(fmt.Sprint("recent by ", after), want, line, err)
	}
	line, err := repository.MainlineOf(client, nil, "new", "").Through(ids["first"]).Walk(t.Context(), ids["head"], git.Walk{})
	check("through a commit without a record", whole, line, err)
	_, line, err = client.History(t.Context(), "main")
	check("the branch's", whole, line, err)
	_, line, err = (&repository.Client{Clone: client.Clone}).History(t.Context(), "main")
	check("without a ledger", "head>update update>own own>start start>", line, err)
}

// The cached fact that a long mainline is all first parents must not hide a later record of a second parent.
func TestALongMainlineFollowsNewRecordsAndMerges(t *testing.T) {
	t.Parallel()
	remote := gittest.Bare(t)
	tip := addMerges(t, remote, gittest.Write(t, remote, gittest.Commit{Branch: "main"}), 300)
	client := stagetest.NewClient(t, remote)
	passes := func(env, recorded string) bool {
		t.Helper()
		gittest.Write(t, remote, gittest.Commit{Branch: ledger.Branch, Files: map[string][]byte{record.MergePath("", env, recorded): []byte("{}")}})
		stagetest.Must(t, repository.FetchWithLedger(t.Context(), client, "long"))
		snap, err := client.Ledger.Fetched(t.Context())
		stagetest.Must(t, err)
		line, err := repository.MainlineOf(client, snap, env, "").Of(t.Context(), "long")
		stagetest.Must(t, err)
		return repository.IndexOf(line, recorded) >= 0
	}
	if !passes("prod", tip) || !passes("dev", tip) {
		t.Fatal("the mainline lacks its tip")
	}
	if !passes("prod", gittest.Run(t, remote, "rev-parse", "long~100^2")) {
		t.Error("the mainline ignores a new record of an old second parent")
	}
	side := gittest.Write(t, remote, gittest.Commit{Branch: "side", From: tip})
	if passes("dev", side) {
		t.Fatal("the mainline has another branch's commit")
	}
	gittest.Write(t, remote, gittest.Commit{Branch: "long", Merge: []string{side}})
	if !passes("dev", side) {
		t.Error("the mainline ignores a new merge of a recorded commit")
	}
}

// addMerges adds n merges to a commit, on the branch "long", and returns the last.
func addMerges(t *testing.T, remote, commit string, n int) string {
	t.Helper()
	const header = "commit refs/heads/long\nmark :%d\ncommitter a <a@example.com> 1800000000 +0000\ndata 0\nfrom %s\n"
	var stream strings.Builder
	for i := 1; i <= n; i++ {
		fmt.Fprintf(&stream, header, 2*i-1, commit)
		fmt.Fprintf(&stream, header+"merge :%d\n", 2*i, commit, 2*i-1)
		commit = fmt.Sprint(":", 2*i)
	}
	cmd := exec.CommandContext(t.Context(), "git", "-C", remote, "fast-import", "--quiet")
	cmd.Env = gittest.Env(remote)
	cmd.Stdin = strings.NewReader(stream.String())
	stagetest.Must(t, cmd.Run())
	return gittest.Run(t, remote, "rev-parse", "long")
}

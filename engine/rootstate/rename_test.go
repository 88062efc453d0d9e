package rootstate

import (
	"fmt"
	"testing"

	"github.com/chant-bot/chant/engine/record"
)

func TestMergesFollowTheNamesOfTheirRoots(t *testing.T) {
	t.Parallel()
	merges := []record.Merge{
		{Commit: "4", Changed: []string{"db"}}, // a new root with the old name
		{Commit: "3", Changed: []string{"sql"}, Renamed: map[string]string{"db": "sql"}},
		{Commit: "2", Changed: []string{"app", "db"}, ApprovedSources: map[string]string{"db": "x"}},
		{Commit: "1", Changed: []string{"db"}},
	}
	var got string
	for _, m := range WithNewNames(merges, map[string]string{"sql": "data"}, func(_, commit string) bool { return commit == "1" }) {
		got += fmt.Sprint(m.Changed, len(m.ApprovedSources["data"]), " ")
	}
	if want := "[db] 0 [data] 0 [app data] 1 [db] 0 "; got != want || merges[2].Changed[1] != "db" {
		t.Errorf("got %q, want %q; the records now have %v", got, want, merges)
	}
}

package rootstate

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/chant-bot/chant/engine/record"
)

func TestWhatARequestResumes(t *testing.T) {
	t.Parallel()
	// Merges are oldest first, as "commit:changed roots". "?" is not recorded, and "+x" only planned x. app depends on net.
	// ran is the commit of the last apply. ask is a merge or roots. want is what resumes, what then waits, and what stays held.
	const byRoot, whole = true, false
	for name, tt := range map[string]struct {
		byRoot                          bool
		merges, ran, stopped, ask, want string
	}{
		"its own":                       {byRoot, "1:db 2:web", "2", "db:cancelled web:failed", "2", "[web] [] [db]"},
		"nothing of its own":            {byRoot, "1:db 2:", "2", "db:cancelled", "2", "no [db]"},
		"its root has applied":          {byRoot, "1:db 2:done", "2", "db:cancelled", "2", "no [db]"},
		"a dependent":                   {byRoot, "1:net", "1", "net:cancelled app:cancelled", "1", "[app net] [] []"},
		"a dependent of another merge":  {byRoot, "1:net 2:app", "2", "net:cancelled app:cancelled", "1", "[net] [] [app]"},
		"behind another merge":          {byRoot, "1:net 2:app", "2", "net:failed app:dependency", "2", "[app] [app] [net]"},
		"a root that it only planned":   {byRoot, "1:net 2:done,+app,+net", "2", "net:failed app:cancelled", "2", "no [app net]"},
		"a root that both changed":      {byRoot, "1:db 2:db", "2", "db:failed", "1", "[db] [] []"},
		"it waits for an approval":      {byRoot, "1:db", "1", "db:not-approved", "1", "[db] [db] []"},
		"its job died":                  {byRoot, "1:db 2:web", "1", "db:cancelled", "2", "[web] [] [db]"},
		"it is not recorded":            {byRoot, "1:db 2:?", "1", "db:cancelled", "2", "[] [] [db]"},
		"named":                         {byRoot, "1:db 2:web", "2", "db:cancelled web:failed", "db", "[db] [] [web]"},
		"a wrong name":                  {byRoot, "1:db", "1", "db:cancelled", "dbs", "no [db]"},
		"no names":                      {byRoot, "1:db 2:web", "2", "db:cancelled web:failed", "", "all [db web] [] []"},
		"a whole":                       {whole, "1:db 2:web", "1", "db:cancelled web:not-started", "2", "all [db web] [] []"},
		"a whole, named":                {whole, "1:db 2:web", "2", "db:cancelled web:failed", "web", "all [db web] [] []"},
		"a whole that has passed it":    {whole, "1:db 2:web", "2", "db:cancelled", "2", "no [db]"},
		"a whole that it did not touch": {whole, "1:db 2:", "1", "db:cancelled", "2", "no [db]"},
		"a whole that failed to plan":   {whole, "1:db 2:web", "1", "db:failed", "2", "all [db web] [] []"},
	} {
		r := Range{Upstream: map[string][]string{"app": {"net"}}, Ahead: map[string]string{"done": "2"}}
		for text := range strings.FieldsSeq(tt.merges) {
			m := mergeFrom(text)
			r.Commits, r.Merges = slices.Insert(r.Commits, 0, m.Commit), slices.Insert(r.Merges, 0, m)
		}
		e := Env{Attempt: &record.Attempt{Commit: tt.ran}, Holds: record.Holds{Commit: r.Commits[0], Stopped: Stops{}}}
		for text := range strings.FieldsSeq(tt.stopped) {
			root, cause, _ := strings.Cut(text, ":")
			e.Holds.Stopped[root] = record.Stop{Cause: record.Cause(cause), Upstream: r.Upstream[root]}
			e.Holds.Add(record.Hold{Cause: record.Cancelled, Members: []string{root}})
		}
		ask := Request{Roots: strings.Fields(tt.ask)}
		if len(tt.ask) == 1 {
			ask = Request{Merge: tt.ask}
		}
		out := e.Resume(r, tt.byRoot, ask)
		got := fmt.Sprint(out.Roots, slices.Sorted(maps.Keys(out.Waits)), out.Held)
		if !out.Starts {
			got = fmt.Sprint("no ", out.Held)
		} else if out.All {
			got = "all " + got
		}
		var held []string
		e.Retry(out.Scope)
		for _, hold := range e.Holds.Holds {
			held = append(held, hold.Members...)
		}
		if slices.Sort(held); got != tt.want || !slices.Equal(held, out.Held) {
			t.Errorf("%s: got %s and holds on %v, want %s", name, got, held, tt.want)
		}
	}
}

func TestACorrectionBelongsToNoPullRequest(t *testing.T) {
	t.Parallel()
	starts := func(ask Request) bool { return ResumeCorrection([]string{"db"}, ask).Starts }
	if starts(Request{Merge: "1"}) || starts(Request{Roots: []string{"web"}}) || !starts(Request{Roots: []string{"db"}}) || !starts(Request{}) {
		t.Error("only a request for its environment or its root resumes a correction")
	}
}

func mergeFrom(text string) record.Merge {
	commit, roots, _ := strings.Cut(text, ":")
	m := record.Merge{Commit: commit, Status: "planned", Sources: map[string]string{}}
	switch roots {
	case "":
		m.Status = "nothing"
	case "?":
		m.Status = ""
	default:
		for root := range strings.SplitSeq(roots, ",") {
			if name, planned := strings.CutPrefix(root, "+"); planned {
				m.Sources[name] = "hash"
			} else {
				m.Changed = append(m.Changed, root)
			}
		}
	}
	return m
}

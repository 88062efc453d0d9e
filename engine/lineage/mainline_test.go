package lineage_test

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/chant-bot/chant/engine/lineage"
)

// graph reads commits such as "u:f,m", which has the parents f and m.
func graph(text string) map[string][]string {
	parents := map[string][]string{}
	for commit := range strings.FieldsSeq(text) {
		name, list, _ := strings.Cut(commit, ":")
		parents[name] = strings.FieldsFunc(list, func(r rune) bool { return r == ',' })
	}
	return parents
}

// line returns the commits of the path that Mainline chooses, and the one below them if there is one.
// Commits were recorded in the order of their names.
func line(tip string, parents map[string][]string, marks map[string]lineage.Mark) (commits []string) {
	runs, below := lineage.Mainline(tip, parents, lineage.BranchRecords{Marks: marks, Timestamp: func(commit string) string { return fmt.Sprintf("%9s", commit) }})
	for _, run := range runs {
		commits = append(commits, run.Top)
		for range run.Len - 1 {
			commits = append(commits, parents[commits[len(commits)-1]][0])
		}
	}
	if below != "" {
		commits = append(commits, below)
	}
	return commits
}

func TestFind(t *testing.T) {
	t.Parallel()
	type marks = map[string]lineage.Mark
	const recorded, applied = lineage.MarkRecorded, lineage.MarkApplied
	for name, tt := range map[string]struct {
		graph string
		marks marks
		want  string
	}{
		"no records":                    {"u:f,m f:a m:a a:", nil, "u f a"},
		"a merge commit":                {"u:m,f f:a m:a a:", marks{"m": recorded}, "u m a"},
		"a merge of an updated branch":  {"u:m,g g:f,m f:a m:a a:", marks{"m": recorded}, "u m a"},
		"a fast-forward after updating": {"u:f,m f:a m:a a:", marks{"a": applied, "m": recorded}, "u m a"},
		"an update that was pulled":     {"u:g,v v:f,m g:f f:a m:a a:", marks{"m": recorded}, "u v m a"},
		"a branch that was merged once": {"u:a,m m:a a:", marks{"a": recorded, "m": recorded}, "u m a"},
		"three parents":                 {"u:f,g,m f:a g:a m:a a:", marks{"m": recorded}, "u m a"},
		"records on both sides":         {"u:g,m g:f f:a m:a a:", marks{"g": recorded, "f": recorded, "m": applied}, "u m a"},
		"applies on both sides":         {"u:g,m g:f f:a m:a a:", marks{"g": applied, "f": applied, "m": lineage.MarkDeployed}, "u m a"},
		"removed records return":        {"u:m,g g:f f:a m:a a:", marks{"g": recorded, "f": recorded, "m": recorded}, "u m a"},
		"removed applies return":        {"u:g,m g:f f:a m:a a:", marks{"g": applied, "f": applied, "m": applied}, "u m a"},
		"an apply before a record":      {"u:m,f f:a m:a a:", marks{"f": applied, "m": recorded}, "u f a"},
		"an end outside the graph":      {"u:f,m f:a", marks{"a": lineage.MarkDeployed, "m": lineage.MarkEnd}, "u m"},
	} {
		if got := strings.Join(line("u", graph(tt.graph), tt.marks), " "); got != tt.want {
			t.Errorf("%s: got %s, want %s", name, got, tt.want)
		}
	}
}

// Branches start anywhere, merge each other, and land by a merge commit or a fast-forward. Force pushes replace commits.
func TestTheLinePassesEveryTipAndNeverChanges(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(t *rapid.T) {
		parents, marks := map[string][]string{"0": nil}, map[string]lineage.Mark{"0": lineage.MarkRecorded}
		commit := func(of ...string) string {
			name := fmt.Sprint(len(parents))
			parents[name] = of
			return name
		}
		pick := func() string { return rapid.SampledFrom(slices.Sorted(maps.Keys(parents))).Draw(t, "commit") }
		before := []string{"0"}
		for range 20 {
			head, tip := commit(pick()), before[0]
			switch rapid.IntRange(0, 4).Draw(t, "style") {
			case 0:
				head = commit(tip, head)
			case 1:
				head = commit(head, tip)
			case 2:
				head = commit(commit(head, commit(pick(), tip)))
			case 3:
				before = before[rapid.IntRange(0, len(before)-1).Draw(t, "removed"):]
				head = commit(before[0])
			default: // it stays open
				continue
			}
			after := line(head, parents, marks)
			if len(after) <= len(before) || !slices.Equal(after[len(after)-len(before):], before) {
				t.Fatalf("the line %v became %v", before, after)
			}
			checkTurns(t, after, parents, marks)
			for _, c := range after {
				marks[c] = lineage.MarkRecorded
			}
			before = after
		}
	})
}

// checkTurns checks that a line leaves the first parents only at a merge that brings in a marked commit.
// Callers rely on that to skip Mainline.
func checkTurns(t *rapid.T, line []string, parents map[string][]string, marks map[string]lineage.Mark) {
	var visit func(commit string, seen map[string]bool) (marked bool)
	visit = func(commit string, seen map[string]bool) (marked bool) {
		if seen[commit] {
			return false
		}
		seen[commit] = true
		for _, parent := range parents[commit] {
			marked = visit(parent, seen) || marked
		}
		return marked || marks[commit] != 0
	}
	for i, next := range line[1:] {
		first, seen := parents[line[i]][0], map[string]bool{}
		if visit(first, seen); next != first && !visit(next, seen) {
			t.Fatalf("the line %v turns to %s, which brings in no marked commit", line, next)
		}
	}
}

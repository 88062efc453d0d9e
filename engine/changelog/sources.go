package changelog

import (
	"slices"

	"github.com/chant-bot/chant/engine/credit"
	"github.com/chant-bot/chant/engine/lineage"
	"github.com/chant-bot/chant/engine/lists"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/rootstate"
)

type rootAt struct{ root, commit string }

// index finds the records of an environment.
type index struct {
	Env

	names   lineage.Names
	merges  map[string]record.Merge   // by commit
	pulls   map[int]record.Merge      // by pull request number
	applies map[string][]record.Apply // by commit
	runs    map[string][]int          // by commit
	// reached has the commits at which the runs so far have applied each root.
	reached map[rootAt]bool
}

func indexOf(env Env) *index {
	x := &index{
		Env: env, names: lineage.NamesOf(env.Merges), merges: map[string]record.Merge{}, pulls: credit.ByPull(env.Merges),
		applies: map[string][]record.Apply{}, runs: map[string][]int{}, reached: map[rootAt]bool{},
	}
	for _, m := range env.Merges {
		x.merges[m.Commit] = m
	}
	for _, r := range env.Applies {
		x.applies[r.Commit] = append(x.applies[r.Commit], r)
	}
	for i, run := range env.Runs {
		x.runs[run.Commit] = append(x.runs[run.Commit], i)
	}
	return x
}

// recordsOf returns the apply records that run i wrote. A record does not name its run, so it picks the records from the
// run's start until the next run of the same commit.
func (x *index) recordsOf(i int) []record.Apply {
	run := x.Runs[i]
	next := slices.IndexFunc(x.runs[run.Commit], func(other int) bool { return x.Runs[other].Timestamp > run.Timestamp })
	return slices.DeleteFunc(slices.Clone(x.applies[run.Commit]), func(r record.Apply) bool {
		return r.Timestamp < run.Timestamp || next >= 0 && r.Timestamp >= x.Runs[x.runs[run.Commit][next]].Timestamp
	})
}

// origin is a Source with its merge. Other sources than a pull request have a merge with only the authors.
type origin struct {
	Source

	merge record.Merge
}

// carried returns the merges that a run applied to a root, newest first. It includes those whose records do not say
// which roots they changed.
func (x *index) carried(run record.Changes, root string) (merges []record.Merge) {
	if run.Cause != "" {
		return nil
	}
	complete := func(r record.Apply) bool { return len(r.Members)+len(r.Behind) == 0 }
	seen := map[string]bool{}
	for m, found := x.merges[run.Commit]; found && !seen[m.Commit]; m, found = x.merges[m.Base] {
		if m.Commit != run.Commit && (x.reached[rootAt{root, m.Commit}] || slices.ContainsFunc(x.applies[m.Commit], complete)) {
			break
		}
		seen[m.Commit] = true
		if roots, known := rootstate.ChangedRoots(m); !known || slices.Contains(roots, root) || slices.Contains(rootstate.Readers(m), root) {
			merges = append(merges, m)
		}
	}
	return merges
}

// pullsOf returns the pull requests of the merges whose records say which roots they changed.
func pullsOf(merges []record.Merge) (numbers []int) {
	for _, m := range merges {
		if _, known := rootstate.ChangedRoots(m); known && m.PR != nil {
			numbers = append(numbers, *m.PR)
		}
	}
	return numbers
}

// originsOf returns where a change came from: a requested repair, the given pull requests, or else the direct pushes among
// merges. The result is never empty.
func (x *index) originsOf(root record.RootChanges, pulls []int, merges []record.Merge) (all []origin) {
	if by := x.Requesters[root.Op]; by != "" {
		from := origin{Source: Source{Requested: true}, merge: record.Merge{Authors: []string{by}}}
		if len(pulls) > 0 {
			from.Pull = pulls[0]
		}
		return []origin{from}
	}
	for _, number := range slices.Compact(slices.Sorted(slices.Values(pulls))) {
		all = append(all, origin{Source{Pull: number}, x.pulls[number]})
	}
	if len(all) > 0 {
		return all
	}
	var pushed origin
	for _, m := range slices.Backward(merges) {
		if m.Direct() {
			pushed.Push = m.Commit
			pushed.merge.Authors = lists.Union(pushed.merge.Authors, m.Authors)
		}
	}
	return []origin{pushed}
}

package rootstate

import (
	"slices"
	"strings"
	"unicode"

	"github.com/chant-bot/chant/engine/lists"
)

// TrialRoots returns the roots of an earlier environment that test a merge's change for root. earlier are the roots that
// the merge changed in that environment, and changed those in root's own.
//
// No declaration pairs roots, so their names do: dev-db tests the change of prod-db. If root has no such counterpart, all
// of earlier are returned.
func TrialRoots(earlier, changed []string, root string, upstream []string) []string {
	all := lists.Union([]string{root}, changed)
	if !slices.ContainsFunc(earlier, func(name string) bool {
		return sharedWords(name, root) > 0 && slices.Contains(mostAlike(name, all), root)
	}) {
		return earlier
	}
	return slices.DeleteFunc(slices.Clone(earlier), func(name string) bool {
		return len(lists.Among(mostAlike(name, all), append([]string{root}, upstream...))) == 0
	})
}

// mostAlike returns the roots whose names share the most words with a name. That is all of them if none shares a word.
func mostAlike(name string, roots []string) []string {
	most := 0
	for _, root := range roots {
		most = max(most, sharedWords(name, root))
	}
	return slices.DeleteFunc(slices.Clone(roots), func(root string) bool { return sharedWords(name, root) < most })
}

func sharedWords(a, b string) int {
	words := func(name string) []string {
		return strings.FieldsFunc(name, func(r rune) bool { return !unicode.IsLetter(r) && !unicode.IsDigit(r) })
	}
	return len(lists.Among(words(a), words(b)))
}

// TrialFiles returns the files whose edits test a merge for a root in an earlier environment. The arguments are the files
// that the merge edits for that environment, for the root, and for all roots of the root's environment.
func TrialFiles(earlier, root, allRoots []string) []string {
	if len(lists.Among(root, earlier)) == 0 {
		return earlier // any of them may be the counterpart of the root's edit
	}
	// The earlier environment shares an edited file with the root, so that edit is tested there. Files that it shares with
	// other roots test those roots instead.
	return lists.Without(earlier, lists.Union(slices.Clone(root), allRoots))
}

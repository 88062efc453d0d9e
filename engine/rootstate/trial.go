package rootstate

import (
	"slices"
	"strings"
	"unicode"

	"github.com/chant-bot/chant/engine/lists"
)

// TrialRoots returns those of the roots that a merge changed in an earlier environment which may try it for a root.
// changed are the ones that it changed in the root's own environment.
//
// No declaration pairs roots, so their names do: dev-db tries the change of prod-db. If the root has no such
// counterpart, any of them may be its trial.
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

// TrialFiles returns the files in which an earlier environment tries a merge for a root. It takes the files
// that the merge edits for that environment, for the root, and for all roots of the root's environment.
func TrialFiles(earlier, root, allRoots []string) []string {
	if len(lists.Among(root, earlier)) == 0 {
		return earlier // any of them may be the counterpart of the root's edit
	}
	// The root's own edit is tried there. What other roots share is their trial.
	return lists.Without(earlier, lists.Union(slices.Clone(root), allRoots))
}

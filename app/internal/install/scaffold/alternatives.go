package scaffold

import (
	"path"
	"slices"
	"strings"

	"github.com/chant-bot/chant/engine/lists"
)

// peers has, for each name that is assigned, the files that assign it. The files share one directory and extension.
type peers map[string][]string

func (co *checkout) peersOf(file string) peers {
	dir, ext := path.Dir(file), path.Ext(file)
	if known := co.peers[dir+"/"+ext]; known != nil {
		return known
	}
	found := peers{}
	alike := map[string]int{}
	for _, other := range co.filesIn(dir) {
		if path.Dir(other) != dir || path.Ext(other) != ext || sampleFile.MatchString(path.Base(other)) {
			continue
		}
		if stem := labelOf(path.Base(other)); stem == "" || envOfLabel(stem) != "" {
			continue
		}
		// Of the files that set the same names, two are enough to compare with.
		key := strings.Join(co.assigned(other), " ")
		if alike[key]++; alike[key] > 2 {
			continue
		}
		for _, name := range co.assigned(other) {
			found[name] = append(found[name], other)
		}
	}
	co.peers[dir+"/"+ext] = found
	return found
}

// hasAlternative reports whether a file beside this one sets most of the same names, so that they cannot be meant together.
func (co *checkout) hasAlternative(file string) bool {
	names, others := co.assigned(file), co.peersOf(file)
	return slices.ContainsFunc(names, func(name string) bool {
		return slices.ContainsFunc(others[name], func(other string) bool {
			theirs := co.assigned(other)
			return other != file && 2*len(lists.Among(names, theirs)) > min(len(names), len(theirs))
		})
	})
}

package changes

import (
	"slices"
	"strings"

	"github.com/chant-bot/chant/engine/changeset"
)

// Across lists how the plan of one environment differs from that of the first. Environments often have
// separate roots, so members are paired by name, then by name apart from the environment's, and then by
// the number of addresses that both change.
func Across(first, own *changeset.Document, firstEnv, ownEnv string) []Difference {
	paired, taken := map[string]string{}, map[string]bool{}
	ours, theirs := index(own), index(first)
	common := func(a, b string) (n int) {
		for _, e := range first.EntriesOf(a) {
			_, here := ours[key{b, e.Address, e.Deposed}]
			if _, there := theirs[key{a, e.Address, e.Deposed}]; here && there {
				n++
			}
		}
		return n
	}
	equal := func(a, b string) int {
		if a == b {
			return 1
		}
		return 0
	}
	for _, score := range []func(a, b string) int{equal, func(a, b string) int { return equal(strings.ReplaceAll(a, firstEnv, ownEnv), b) }, common} {
		for _, a := range first.Members {
			if paired[a.Member] != "" {
				continue
			}
			best, most := "", 0
			for _, b := range own.Members {
				if taken[b.Member] {
					continue
				}
				if n := score(a.Member, b.Member); n > most {
					best, most = b.Member, n
				}
			}
			paired[a.Member], taken[best] = best, true
		}
	}
	renamed := &changeset.Document{Entries: slices.Clone(first.Entries)}
	for i, e := range renamed.Entries {
		if name := paired[e.Member]; name != "" {
			renamed.Entries[i].Member = name
		}
	}
	return Since(renamed, own)
}

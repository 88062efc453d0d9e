package deployable

import (
	"fmt"
	"strings"
)

// unmatched returns a finding for each name or pattern in the declaration that selects nothing, up to 20 for each file.
func (f Facts) unmatched() (all []Finding) {
	const most = 20
	counts := map[string]int{}
	for _, p := range f.Unmatched {
		counts[p.File]++
		proj, _ := f.Declaration.ProjectOf(p.File)
		found := Finding{Check: unmatched, Project: proj.Name, File: p.File, Message: strings.TrimPrefix(p.Field+": ", ": ") + p.Message + "; " + p.Next}
		if p.Line > 0 {
			found.Message = fmt.Sprintf("line %d: %s", p.Line, found.Message)
		}
		switch n := counts[p.File]; {
		case n > most+1:
			continue
		case n > most:
			found.Message = "more entries match nothing, and are listed as these are corrected"
		}
		all = append(all, found)
	}
	return all
}

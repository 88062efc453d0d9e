package planning

import (
	"maps"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/chant-bot/chant/app/internal/failure"
)

// declares matches what makes a terraform root manage something.
var declares = regexp.MustCompile(`(?m)^\s*(resource|module)\s+"`)

// refuseDropped refuses a change that stops declaring a root with resources, since
// nothing would plan them any more. A root whose state is still declared was only renamed.
func (s *scope) refuseDropped(before *scanned) error {
	states := map[stateID]bool{}
	for name := range s.declared.roots {
		states[s.declared.stateOf(name)] = true
	}
	for _, name := range slices.Sorted(maps.Keys(before.project.Roots)) {
		root := before.project.Roots[name]
		dir := path.Join(before.project.Dir, root.Dir)
		empty := !manages(filepath.Join(before.checkout.Dir, dir))
		if unit := before.unitOf(name); unit != nil {
			empty = unit.Empty
		}
		if s.roots[name] != nil || states[before.stateOf(name)] || empty {
			continue
		}
		return failure.Refusef("%s:%d: root %q is no longer declared, and its resources would be orphaned; first merge a change that empties %s, let it apply, then remove the root",
			root.File, root.Line, name, dir)
	}
	return nil
}

// manages reports whether a root declares a resource or module.
func manages(dir string) bool {
	entries, err := os.ReadDir(dir)
	if err != nil {
		return false
	}
	for _, e := range entries {
		name := e.Name()
		if !e.Type().IsRegular() || !strings.HasSuffix(name, ".tf") && !strings.HasSuffix(name, ".tofu") && !strings.HasSuffix(name, ".json") {
			continue
		}
		text, err := os.ReadFile(filepath.Join(dir, name))
		if err != nil || declares.Match(text) || strings.HasSuffix(name, ".tf.json") {
			return true
		}
	}
	return false
}

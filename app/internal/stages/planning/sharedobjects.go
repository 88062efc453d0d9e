package planning

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"maps"
	"os"
	"path"
	"slices"
	"strings"

	"github.com/chant-bot/chant/app/internal/util/failure"
	"github.com/chant-bot/chant/app/internal/util/parallel"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/drivers/terraform/tffiles"
	"github.com/chant-bot/chant/engine/plans/terraform"
)

// readObjects reads the states of those of some roots whose objects are not known yet.
func (c *stateCheck) readObjects(ctx context.Context, roots []string) {
	type read struct {
		root  string
		found engine.Planned
	}
	var reads []*read
	for _, root := range roots {
		if _, known := c.found[root]; !known || c.unnamed[root] {
			reads = append(reads, &read{root: root})
		}
	}
	parallel.Each(c.Parallel(), reads, func(r *read) { r.found = c.inspect(ctx, r.root) })
	for _, r := range reads {
		c.found[r.root] = r.found
		c.unnamed[r.root] = false
	}
}

// checkTakenOver refuses to destroy a removed root's object that a new or importing root has. For any other root it is
// only denied, because the same ID can name two objects in different clusters or accounts.
func (c *stateCheck) checkTakenOver(m *member, other string, isNew bool) error {
	shared := c.sharedWith(other, cmp.Or(m.planned.Planned.Stored, &terraform.Stored{}).Objects)
	switch {
	case shared == "":
		return nil
	case isNew || len(c.in.scope.importFiles(other)) > 0:
		return failure.Refusef("root %s now manages its %s too", other, shared)
	}
	c.deny(m, terraform.SameObjectRule, fmt.Sprintf("it destroys %s, and root %s has an object with the same ID; if that is the same object, first forget it with a removed block that does not destroy", shared, other))
	return nil
}

// sharedWith returns the address of one of some objects that a root has or imports too, or "".
func (c *stateCheck) sharedWith(root string, objects map[string]string) string {
	theirs := cmp.Or(c.found[root].Stored, &terraform.Stored{})
	for _, id := range slices.Sorted(maps.Keys(objects)) {
		if theirs.Objects[id]+theirs.Imports[id] != "" {
			return objects[id]
		}
	}
	return ""
}

// denyShared denies the destroy of an object that another root imports, or has imported with a block that it still has.
// To read every state for each destroy would take too long.
func (c *stateCheck) denyShared(ctx context.Context, m *member) {
	own := m.planned.Planned.Stored
	if len(own.Destroys) == 0 {
		return
	}
	if c.imports == nil {
		c.imports = map[string]tffiles.Module{}
		for root := range c.in.scope.roots {
			c.imports[root] = c.in.scope.importFiles(root)
		}
	}
	destroyed := map[string]bool{}
	for _, address := range own.Destroys {
		kind, _, _ := strings.Cut(address, ".")
		destroyed[kind] = true
	}
	var others []string
	for _, root := range slices.Sorted(maps.Keys(c.imports)) {
		if root != m.name && namesType(c.imports[root], destroyed) {
			others = append(others, root)
		}
	}
	c.readObjects(ctx, others)
	for _, root := range others {
		if shared := own.DestroysFrom(cmp.Or(c.found[root].Stored, &terraform.Stored{})); shared != "" {
			c.deny(m, terraform.SameObjectRule, fmt.Sprintf("it destroys %s, which root %s manages too; forget it instead, with a removed block that does not destroy", shared, root))
		}
	}
}

func namesType(files tffiles.Module, types map[string]bool) bool {
	for kind := range types {
		if slices.ContainsFunc(files, func(f tffiles.File) bool { return bytes.Contains(f.Text, []byte(kind+".")) }) {
			return true
		}
	}
	return false
}

// importFiles returns the files of a root and its local modules that have an import block.
func (s *scanned) importFiles(root string) (found tffiles.Module) {
	tree, err := os.OpenRoot(s.checkout.Dir)
	if err != nil { // then it has no plan either
		return nil
	}
	defer tree.Close()
	own := path.Join(s.project.Dir, s.project.Roots[root].Dir)
	for _, dir := range append([]string{own}, s.roots[root].Uses...) {
		files, _ := tffiles.Load(tree.FS(), dir, tffiles.AnyPlanner) // its own plan reports a fault
		found = append(found, slices.DeleteFunc(files, lacksImport)...)
	}
	return found
}

func lacksImport(file tffiles.File) bool { return len(tffiles.Module{file}.Blocks("import")) == 0 }

package statecheck

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"maps"
	"os"
	"path"
	"slices"

	"github.com/chant-bot/chant/app/internal/stages/planning/scanning"
	"github.com/chant-bot/chant/app/internal/util/failure"
	"github.com/chant-bot/chant/app/internal/util/parallel"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/drivers/terraform/tffiles"
	"github.com/chant-bot/chant/engine/plans/terraform"
	"github.com/hashicorp/hcl/v2"
)

// readObjects reads the states of those of some roots whose objects are not known yet.
func (c *checker) readObjects(ctx context.Context, roots []string) {
	type read struct {
		root  string
		found engine.Planned
	}
	var reads []*read
	for _, root := range roots {
		if _, known := c.found[root]; !known || c.withoutObjects[root] {
			reads = append(reads, &read{root: root})
		}
	}
	parallel.Each(c.parallel, reads, func(r *read) { r.found = c.planner.Inspect(ctx, r.root) })
	for _, r := range reads {
		if plan := c.found[r.root].Stored; plan != nil && r.found.Stored != nil {
			r.found.Stored.Destroys = plan.Destroys
		}
		c.found[r.root] = r.found
		c.withoutObjects[r.root] = false
	}
}

// checkTakenOver refuses to destroy a removed root's object that a new or importing root has. For any other root it is
// only denied, because the same ID can name two objects in different clusters or accounts.
func (c *checker) checkTakenOver(m *Root, other string, isNew bool) error {
	shared := c.sharedWith(other, cmp.Or(m.Plan.Stored, &terraform.Stored{}).Objects)
	switch {
	case shared == "":
		return nil
	case isNew || len(c.codeOf(other).importing) > 0:
		return failure.Refusef("root %s now manages its %s too", other, shared)
	}
	c.denySameID(m, shared, other)
	return nil
}

// sharedWith returns the address of one of some objects that a root has or imports too, or "".
func (c *checker) sharedWith(root string, objects map[string]string) string {
	theirs := cmp.Or(c.found[root].Stored, &terraform.Stored{})
	for _, id := range slices.Sorted(maps.Keys(objects)) {
		if theirs.Objects[id]+theirs.Imports[id] != "" {
			return objects[id]
		}
	}
	return ""
}

// denyShared denies the destroy of an object that another root has too. Only its state can tell, because someone
// may have imported the object by hand.
func (c *checker) denyShared(ctx context.Context, m *Root) {
	own := m.Plan.Stored
	if len(own.Destroys) == 0 {
		return
	}
	suspects := map[string][]string{}
	for root := range c.scope.Roots {
		if types := c.codeOf(root).mayShare(own); root != m.Name && len(types) > 0 {
			suspects[root] = types
		}
	}
	others := slices.Sorted(maps.Keys(suspects))
	c.readObjects(ctx, others)
	for _, root := range others {
		theirs := cmp.Or(c.found[root].Stored, &terraform.Stored{})
		if shared := own.DestroysFrom(theirs, suspects[root]); shared != "" {
			c.denySameID(m, shared, root)
		}
	}
}

func (c *checker) denySameID(m *Root, address, other string) {
	c.planner.Deny(m.Name, terraform.SameObjectRule, fmt.Sprintf("it destroys %s, and root %s has an object with the same ID; if that is the same object, first forget it with a removed block that does not destroy", address, other))
}

// rootCode is the files of a root and its local modules.
type rootCode struct {
	files tffiles.Module
	// importing has those with an import block.
	importing tffiles.Module
	// partial says that more code is downloaded.
	partial bool
}

// mayShare returns the types that a plan destroys, and for which this root's state is worth reading. A replacement is
// routine and gives no object away, so only an import block is reason enough to look for it.
func (r rootCode) mayShare(plan *terraform.Stored) (types []string) {
	for _, kind := range plan.DestroyedTypes() {
		deleted := slices.Contains(plan.DeletedTypes, kind)
		if mentions(r.importing, kind+".") || deleted && r.mayDeclare(kind) {
			types = append(types, kind)
		}
	}
	return types
}

func (r rootCode) mayDeclare(kind string) bool {
	if r.partial {
		return true
	}
	return mentions(r.files, kind) && slices.ContainsFunc(r.files.Blocks("resource"), func(b *hcl.Block) bool { return b.Labels[0] == kind })
}

func mentions(files tffiles.Module, text string) bool {
	return slices.ContainsFunc(files, func(f tffiles.File) bool { return bytes.Contains(f.Text, []byte(text)) })
}

func (c *checker) codeOf(root string) rootCode {
	if _, known := c.code[root]; !known {
		c.code[root] = readCode(c.scope.Scan, root)
	}
	return c.code[root]
}

func readCode(s *scanning.Scan, root string) (code rootCode) {
	tree, err := os.OpenRoot(s.Checkout.Dir)
	if err != nil { // then it has no plan either
		return code
	}
	defer tree.Close()
	scan := s.Roots[root]
	own := path.Join(s.Project.Dir, s.Project.Roots[root].Dir)
	for _, dir := range append([]string{own}, scan.Uses...) {
		files, _ := tffiles.Load(tree.FS(), dir, tffiles.AnyPlanner) // its own plan reports a fault
		code.files = append(code.files, files...)
	}
	code.importing = slices.DeleteFunc(slices.Clone(code.files), lacksImport)
	code.partial = slices.ContainsFunc(code.files.Blocks("module"), tffiles.IsRemote)
	if scan.Unit != nil && scan.Unit.Remote {
		code.partial = true
	}
	return code
}

func lacksImport(file tffiles.File) bool { return len(tffiles.Module{file}.Blocks("import")) == 0 }

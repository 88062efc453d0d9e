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

	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/app/internal/stages/planning/scanning"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/drivers/parallel"
	"github.com/chant-bot/chant/engine/drivers/terraform/tffiles"
	"github.com/chant-bot/chant/engine/plans/terraform"
	"github.com/hashicorp/hcl/v2"
)

// readObjects reads the states of the given roots, unless the IDs of their resources are known already.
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

// checkTakenOver refuses to destroy a resource of a removed root if a new or importing root manages it too. If any
// other root does, it only adds an objection that can be waived, because equal IDs may be in different clusters or
// accounts.
func (c *checker) checkTakenOver(checked *Root, other string, isNew bool) error {
	shared := c.sharedWith(other, cmp.Or(checked.Plan.Stored, &terraform.Stored{}).Objects)
	switch {
	case shared == "":
		return nil
	case isNew || len(c.codeOf(other).importing) > 0:
		return repository.Refusef("root %s now manages its %s too", other, shared)
	}
	c.denySameID(checked, shared, other)
	return nil
}

// sharedWith returns the address of one of the objects that a root manages or imports too, or "". objects maps IDs to
// addresses.
func (c *checker) sharedWith(root string, objects map[string]string) string {
	theirs := cmp.Or(c.found[root].Stored, &terraform.Stored{})
	for _, id := range slices.Sorted(maps.Keys(objects)) {
		if theirs.Objects[id]+theirs.Imports[id] != "" {
			return objects[id]
		}
	}
	return ""
}

// denyShared objects to the destroy of a resource that another root manages too. It reads the states of other roots,
// because someone may have imported the resource by hand.
func (c *checker) denyShared(ctx context.Context, checked *Root) {
	own := checked.Plan.Stored
	if len(own.Destroys) == 0 {
		return
	}
	suspects := map[string][]string{}
	for root := range c.scope.Roots {
		if types := c.codeOf(root).mayShare(own); root != checked.Name && len(types) > 0 {
			suspects[root] = types
		}
	}
	others := slices.Sorted(maps.Keys(suspects))
	c.readObjects(ctx, others)
	for _, root := range others {
		theirs := cmp.Or(c.found[root].Stored, &terraform.Stored{})
		if shared := own.DestroysFrom(theirs, suspects[root]); shared != "" {
			c.denySameID(checked, shared, root)
		}
	}
}

func (c *checker) denySameID(checked *Root, address, other string) {
	c.planner.Deny(checked.Name, terraform.SameObjectRule, fmt.Sprintf("it destroys %s, and root %s has an object with the same ID; if that is the same object, first forget it with a removed block that does not destroy", address, other))
}

// rootCode is the files of a root and its local modules.
type rootCode struct {
	files tffiles.Module
	// importing has the files with an import block.
	importing tffiles.Module
	// partial says that the root also uses remote modules, which are not among the files.
	partial bool
}

// mayShare returns the resource types that a plan destroys and that this root may manage too. If the plan only replaces
// resources of a type, which is routine, that type counts only if this root has an import block for it.
func (r rootCode) mayShare(plan *terraform.Stored) (types []string) {
	for _, kind := range plan.DestroyedTypes() {
		mayImport := mentions(r.importing, kind+".")
		mayHaveDeleted := slices.Contains(plan.DeletedTypes, kind) && r.mayDeclare(kind)
		if mayImport || mayHaveDeleted {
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
	if err != nil { // the root's plan fails for the same reason
		return code
	}
	defer tree.Close()
	scan := s.Roots[root]
	own := path.Join(s.Project.Dir, s.Project.Roots[root].Dir)
	for _, dir := range append([]string{own}, scan.Uses...) {
		files, _ := tffiles.Load(tree.FS(), dir, tffiles.AnyPlanner) // the root's own plan reports an error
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

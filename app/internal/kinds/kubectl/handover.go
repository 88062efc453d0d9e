package kubectl

import (
	"context"
	"fmt"
	"slices"
	"strings"
)

// stackManager is the start of each stack's field manager.
const stackManager = "chant:"

// handover describes the field managers of other stacks that an object still has after an apply.
type handover struct {
	redundant []string // own only what this step owns too
	holding   []string // own fields that the manifest does not have
	// blocksRemoval says that a manager in holding owns a field that has just left the manifest.
	blocksRemoval bool
}

func (s step) handoverOf(live, dryRun object) (h handover) {
	after := s.ownersOf(dryRun)
	had, has := fieldsOwnedBy(s.ownersOf(live).own...), fieldsOwnedBy(after.own...)
	for _, entry := range after.others {
		manager := text(entry, "manager")
		if !strings.HasPrefix(manager, stackManager) || manager == s.manager() {
			continue
		}
		extra := slices.DeleteFunc(fieldsOwnedBy(entry).paths(), has.contains)
		if len(extra) == 0 {
			h.redundant = append(h.redundant, manager)
			continue
		}
		h.holding = append(h.holding, manager)
		h.blocksRemoval = h.blocksRemoval || slices.ContainsFunc(extra, had.contains)
	}
	return h
}

// dropManagers removes entries of an object's managedFields, and changes no value.
func (c *client) dropManagers(ctx context.Context, o object, managers []string) error {
	if len(managers) == 0 {
		return nil
	}
	live, err := c.get(ctx, o)
	var patch []string
	for i, entry := range slices.Backward(items(live[o.address()].Get("metadata").Get("managedFields"))) {
		if slices.Contains(managers, text(entry, "manager")) {
			patch = append(patch,
				fmt.Sprintf(`{"op": "test", "path": "/metadata/managedFields/%d/manager", "value": %s}`, i, entry.Get("manager")),
				fmt.Sprintf(`{"op": "remove", "path": "/metadata/managedFields/%d"}`, i))
		}
	}
	if err != nil || len(patch) == 0 {
		return err
	}
	_, err = c.run(ctx, []object{o}, "patch", "--filename=-", "--field-manager="+rewriteManager, "--type=json", "--patch=["+strings.Join(patch, ",")+"]")
	return err
}

package kubectl

import (
	"context"

	"github.com/chant-bot/chant/engine/digest"
)

// markManager is a field manager that marks the objects that an unfinished apply wrote although their files had not
// changed, as in a first deployment or a repair of drift. The next plan could not learn of those writes from the files.
// It only co-owns the stack's label, so it changes no value and starts no rollout.
const markManager = "chant-unfinished"

// setMarks adds or removes the marks of those objects that the step owns.
func (c *client) setMarks(ctx context.Context, s step, objects []object, marked bool) error {
	live, err := c.get(ctx, objects...)
	var patches []object
	for _, o := range live {
		meta := fields{"uid": o.Get("metadata").Get("uid")} // with a UID, the write cannot create an object
		if marked {
			meta["labels"] = digest.ObjectOf(fields{stackLabel: digest.StringOf(s.Stack)})
		}
		if s.owns(o) && o.appliedBy(markManager) != marked {
			patches = append(patches, o.reference().withMeta(meta))
		}
	}
	if err != nil || len(patches) == 0 {
		return err
	}
	_, err = c.run(ctx, patches, "apply", "--server-side", "--field-manager="+markManager, "--filename=-")
	return err
}

package kubectl

import (
	"context"
	"maps"
	"slices"

	"github.com/chant-bot/chant/engine"
)

// history has the objects, by address, of the versions of a step that were deployed to its present cluster.
type history struct {
	applied    map[string]object
	unfinished []map[string]object // oldest first
	steps      []step              // their fields
}

func (d driver) readHistory(ctx context.Context, earlier []engine.EarlierStep, now declaration) (h history, err error) {
	for _, version := range earlier {
		then := now
		if !version.Same {
			if then, err = d.declaration(ctx, version.Target); err != nil {
				return h, err
			}
		}
		h.steps = append(h.steps, then.step)
		switch {
		case clusterID(then.server) != clusterID(now.server):
		case version.Unfinished:
			h.unfinished = append(h.unfinished, byAddress(then.objects))
		default:
			h.applied = byAddress(then.objects)
		}
	}
	return h, nil
}

func (h history) versions() []map[string]object {
	return append([]map[string]object{h.applied}, h.unfinished...)
}

// former returns references to the objects of any version that are not among those declared.
func (h history) former(declared []object) (references []object) {
	all := map[string]object{}
	for _, version := range h.versions() {
		maps.Copy(all, version)
	}
	for _, o := range declared {
		delete(all, o.address())
	}
	for _, address := range slices.Sorted(maps.Keys(all)) {
		references = append(references, all[address].reference())
	}
	return references
}

// otherVersion returns the oldest version of an object that differs from it, if there is one.
func (h history) otherVersion(o object) object {
	for _, version := range h.versions() {
		if then := version[o.address()]; !then.IsAbsent() && !then.Equal(o.Value) {
			return then
		}
	}
	return object{}
}

// edited reports whether an object is new, or has changed in the files since the last successful apply.
func (h history) edited(o object) bool {
	return h.applied[o.address()].IsAbsent() || !h.otherVersion(o).IsAbsent()
}

// marked reports whether an unfinished apply has written a live object, as shown by the field manager markManager.
func (h history) marked(live object) bool {
	return len(h.unfinished) > 0 && live.appliedBy(markManager)
}

// unconfirmed reports whether an unfinished apply may have changed an object.
func (h history) unconfirmed(ch change) bool {
	return len(h.unfinished) > 0 && h.edited(ch.written) || h.marked(ch.live)
}

// has reports whether any version declares an object.
func (h history) has(o object) bool {
	return slices.ContainsFunc(h.versions(), func(version map[string]object) bool { return !version[o.address()].IsAbsent() })
}

package git

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
)

// Each merge leaves a tag, so a list of them all soon costs more than the rest of a job. An owned clone
// with many refs therefore leaves the ci tags out of a fetch, and updates each one when it is read.

// manyTags is the number of tags from which it is cheaper to list them all.
const manyTags = 1024

// deferredTags records which ci tags have been updated since a fetch last left them out.
type deferredTags struct {
	mu      sync.Mutex
	fetches int             // counts the fetches that left the tags out
	allAt   int             // the value of fetches when all were last fetched
	current map[string]bool // by ref
}

func (d *deferredTags) leftOut() {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.fetches++
	d.current = map[string]bool{}
}

// outdated returns the refs that may have changed on the remote. The result "as" is the number of the latest fetch that
// skipped the tags; pass it to [deferredTags.fetched].
func (d *deferredTags) outdated(refs []string) (_ []string, as int) {
	d.mu.Lock()
	defer d.mu.Unlock()
	return slices.DeleteFunc(slices.Clone(refs), func(ref string) bool { return d.allAt == d.fetches || d.current[ref] }), d.fetches
}

func (d *deferredTags) fetched(refs []string, as int) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if as != d.fetches {
		return
	}
	for _, ref := range refs {
		d.current[ref] = true
	}
	if d.current[ciTags] {
		d.allAt = as
	}
}

// deferTags returns the refspecs to fetch now. It leaves out the ci tags if they can be updated when they are read.
func (f *fetcher) deferTags(refspecs []string) []string {
	if len(refspecs) == 1 || !slices.Contains(refspecs, ciTagRefspec) || !f.http.canList() || !f.repo.hasManyRefs() {
		return refspecs
	}
	f.deferred.leftOut()
	return slices.DeleteFunc(slices.Clone(refspecs), func(spec string) bool { return spec == ciTagRefspec })
}

// UpdateTags makes some ci tags at least as new as the last fetch that named the ci tags.
func (c *Clone) UpdateTags(ctx context.Context, names ...string) error {
	refs, as := c.fetcher.deferred.outdated(tagRefs(names))
	if len(refs) == 0 {
		return nil
	}
	if len(refs) >= manyTags {
		return c.updateAllTags(ctx)
	}
	// Read the local refs before the remote's, so that a tag that is pushed meanwhile is never taken for a deleted one.
	here, err := c.refs.namedRefs(ctx, refs)
	if err != nil {
		return err
	}
	there, listed := c.http.listRefs(ctx, refs)
	if !listed {
		return c.updateAllTags(ctx)
	}
	if err := c.followTags(ctx, here, there, refs); err != nil {
		return fmt.Errorf("updating ci tags: %w", err)
	}
	c.fetcher.deferred.fetched(refs, as)
	return nil
}

// followTags updates local tags to match the remote's listing.
func (c *Clone) followTags(ctx context.Context, here, there map[string]string, refs []string) error {
	var changed []string
	var gone []Move
	for _, ref := range refs {
		switch {
		case here[ref] == there[ref]:
		case there[ref] == "":
			gone = append(gone, Move{Ref: ref, Old: here[ref]})
		default:
			changed = append(changed, "+"+ref+":"+ref)
		}
	}
	if len(changed)+len(gone) == 0 {
		return nil
	}
	err := c.fetcher.queue.do(ctx, fmt.Sprint(there, gone), func(ctx context.Context) error {
		defer c.http.listed.forget()
		if err := c.MoveRefs(ctx, gone...); err != nil || len(changed) == 0 {
			return err
		}
		return c.fetcher.fetch(ctx, changed)
	})
	if err != nil && ctx.Err() == nil { // a tag may have changed again
		return c.updateAllTags(ctx)
	}
	return err
}

func (c *Clone) updateAllTags(ctx context.Context) error {
	refs, as := c.fetcher.deferred.outdated([]string{ciTags})
	if len(refs) == 0 {
		return nil
	}
	if err := c.Fetch(ctx, ciTagRefspec); err != nil {
		return err
	}
	c.fetcher.deferred.fetched(refs, as)
	return nil
}

// listRefs returns the objects of those refs that the remote has.
func (h *httpRemote) listRefs(ctx context.Context, refs []string) (objects map[string]string, listed bool) {
	lines, listed := h.listLines(ctx, refs)
	objects = map[string]string{}
	for _, line := range lines {
		if fields := strings.Fields(line); len(fields) > 1 {
			objects[fields[1]] = fields[0]
		}
	}
	return objects, listed
}

func tagRefs(names []string) []string {
	refs := make([]string, len(names))
	for i, name := range names {
		refs[i] = "refs/tags/" + name
	}
	return refs
}

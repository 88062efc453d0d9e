package git

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"
)

// maxTagDepth bounds tags of tags.
const maxTagDepth = 8

// CITags lists the tags under ci/, sorted by name. They are at least as new as the last fetch that named them.
// A tag that peels to no commit is listed with an empty Commit.
func (c *Clone) CITags(ctx context.Context) ([]TagRef, error) {
	if err := c.updateAllTags(ctx); err != nil {
		return nil, err
	}
	refs, err := c.refs.localRefs(ctx, "refs/tags/ci/")
	if err != nil {
		return nil, fmt.Errorf("listing ci tags: %w", err)
	}
	return c.objects.readTags(ctx, refs)
}

// Tags returns those of the named ci tags that the clone has, sorted by name. Call [Clone.UpdateTags] first.
func (c *Clone) Tags(ctx context.Context, names ...string) ([]TagRef, error) {
	objects, err := c.refs.namedRefs(ctx, tagRefs(names))
	if err != nil {
		return nil, fmt.Errorf("listing ci tags: %w", err)
	}
	return c.objects.readTags(ctx, overlaid(nil, objects))
}

func (s *objectStore) readTags(ctx context.Context, refs []namedRef) ([]TagRef, error) {
	var tags []TagRef
	for _, ref := range refs {
		tag, err := s.tagAt(ctx, ref.oid)
		tag.Name = strings.TrimPrefix(ref.name, "refs/tags/")
		if err != nil {
			return nil, fmt.Errorf("reading tag %s: %w", tag.Name, err)
		}
		tags = append(tags, tag)
	}
	return tags, nil
}

// tagAt returns the tag of a ref that points at an object, without its name.
func (s *objectStore) tagAt(ctx context.Context, oid string) (TagRef, error) {
	s.cat.mu.Lock()
	tag, found := s.cat.tags[oid]
	s.cat.mu.Unlock()
	if found {
		return tag, nil
	}
	tag.Object = oid
	o, err := s.cat.info(ctx, oid)
	if err == nil {
		err = s.peel(ctx, &tag, o.kind)
	}
	s.cat.mu.Lock()
	defer s.cat.mu.Unlock()
	if err == nil && len(s.cat.tags) < maxParsed {
		s.cat.tags[oid] = tag
	}
	return tag, err
}

// peel sets a tag's annotation and commit from its object.
func (s *objectStore) peel(ctx context.Context, tag *TagRef, kind string) error {
	at := tag.Object
	for depth := 0; kind == "tag" && depth < maxTagDepth; depth++ {
		o, err := s.cat.contents(ctx, at)
		if err != nil {
			return err
		}
		t, err := parseTag(string(o.data))
		if err != nil {
			return err
		}
		if depth == 0 {
			tag.Annotated, tag.Message, tag.At = true, t.message, t.at
		}
		at, kind = t.object, t.kind
	}
	if kind == "commit" {
		tag.Commit = at
	}
	return nil
}

type tagObject struct {
	object, kind, message string
	at                    time.Time
}

func parseTag(text string) (tagObject, error) {
	head, message, _ := strings.Cut(text, "\n\n")
	t := tagObject{message: message}
	for line := range strings.SplitSeq(head, "\n") {
		key, value, _ := strings.Cut(line, " ")
		switch key {
		case "object":
			t.object = value
		case "type":
			t.kind = value
		case "tagger":
			t.at = signatureTime(value)
		}
	}
	if t.object == "" || t.kind == "" {
		return tagObject{}, errors.New("tag object is malformed")
	}
	return t, nil
}

// signatureTime reads the time of "Name <email> seconds zone", zero when it
// can't be read.
func signatureTime(signature string) time.Time {
	fields := strings.Fields(signature[strings.LastIndexByte(signature, '>')+1:])
	if len(fields) == 0 {
		return time.Time{}
	}
	seconds, err := strconv.ParseInt(fields[0], 10, 64)
	if err != nil {
		return time.Time{}
	}
	return time.Unix(seconds, 0).UTC()
}

// PushTag creates an annotated tag on the remote, and only then in the clone, so that readers never see a tag
// that the remote refuses. It returns ErrTagExists if the name is taken. option is a push option, such as
// GitLab's ci.skip, or empty.
func (c *Clone) PushTag(ctx context.Context, name, commit, message string, at time.Time, option string) error {
	oid, err := c.tagObject(ctx, name, commit, message, at)
	if err != nil {
		return fmt.Errorf("tagging %s: %w", name, err)
	}
	ref := "refs/tags/" + name
	// With this refspec, git push also writes the tag here.
	err = c.pusher.push(ctx, []Move{{Ref: ref, New: oid}}, option, setting{"remote." + c.cmd.remote + ".fetch", ref + ":" + ref})
	if refused, ok := errors.AsType[*Rejected](err); ok && refused.Stale {
		return fmt.Errorf("tagging %s: %w", name, ErrTagExists)
	}
	if err != nil {
		return err
	}
	if here, err := c.Ref(ctx, ref); err != nil || here != "" { // git push has usually written it
		return err
	}
	err = c.MoveRefs(ctx, Move{Ref: ref, New: oid})
	if errors.Is(err, ErrRefMoved) {
		return nil // a concurrent fetch has written it
	}
	return err
}

// tagObject stores an annotated tag's object, without a ref.
func (c *Clone) tagObject(ctx context.Context, name, commit, message string, at time.Time) (oid string, err error) {
	sha, err := c.Resolve(ctx, commit)
	if err != nil {
		return "", err
	}
	if !validRef("refs/tags/" + name) {
		return "", fmt.Errorf("not a tag name: %q", name)
	}
	who, err := c.Identity(ctx)
	if err != nil {
		return "", err
	}
	return c.objects.writeObject("tag", fmt.Appendf(nil, "object %s\ntype commit\ntag %s\ntagger %s\n\n%s",
		sha, name, Signature{Person: who, At: at}.line(), message))
}

// fewRefs is the lowest limit on the refs of one push that a GitHub repository can have.
const fewRefs = 2

// DeleteTags deletes tags on the remote, each only if it is still the same. If the remote
// refuses to delete them together, it deletes a few at a time.
func (c *Clone) DeleteTags(ctx context.Context, tags []TagRef) error {
	if len(tags) == 0 {
		return nil
	}
	defer c.http.listed.forget()
	err := c.pusher.pushDeletions(ctx, tags)
	if _, refused := errors.AsType[*Rejected](err); !refused || len(tags) <= fewRefs {
		return err
	}
	for batch := range slices.Chunk(tags, fewRefs) {
		if err := c.pusher.pushDeletions(ctx, batch); err != nil {
			return err
		}
	}
	return nil
}

func (p *pusher) pushDeletions(ctx context.Context, tags []TagRef) error {
	deletions := make([]Move, len(tags))
	for i, t := range tags {
		deletions[i] = Move{Ref: "refs/tags/" + t.Name, Old: t.Object}
	}
	res, err := p.cmd.run(ctx, call{remote: true, args: p.cmd.pushArgs(deletions)})
	if err != nil {
		return err
	}
	reason, refused := rejection(string(res.Stdout))
	switch {
	case refused && isStale(reason): // another writer was faster
		return nil
	case refused:
		return &Rejected{Ref: "refs/tags/" + tags[0].Name, Reason: printable(reason), Remote: remoteLines(string(res.Stderr))}
	}
	return failure("git push", res)
}

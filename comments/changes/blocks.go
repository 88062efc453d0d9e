package changes

import (
	"regexp"
	"slices"
	"strings"

	"github.com/chant-bot/chant/comments/redact"
	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/plans/terraform"
)

// manyResources is the number of resources from which an identical change is shown once.
const manyResources = 3

// Block is one changing resource, or several of one member that change identically. It is never empty.
type Block []changeset.Entry

// Name is the resource's name, or else the number of resources.
func (b Block) Name() string {
	if len(b) == 1 {
		return Name(b[0])
	}
	return plural(len(b), "resource") + " with the same change"
}

// Title is the symbol and the name.
func (b Block) Title() string {
	return Title(changeset.Entry{Action: b[0].Action, Importing: b[0].Importing, Address: b.Name()})
}

// Blocks groups the entries that change something, in their order. Many resources with an identical change form one block,
// at the position of the first.
func (r Renderer) Blocks(entries []changeset.Entry) (blocks []Block) {
	prints := make([]hash, len(entries))
	alike := map[hash]Block{}
	for i, e := range entries {
		if r.canShare(e) {
			prints[i] = r.fingerprint(e)
			alike[prints[i]] = append(alike[prints[i]], e)
		}
	}
	shown := map[hash]bool{}
	for i, e := range entries {
		switch same := alike[prints[i]]; {
		case !Changing(e), shown[prints[i]]:
		case len(same) < manyResources:
			blocks = append(blocks, Block{e})
		default:
			blocks = append(blocks, same)
			shown[prints[i]] = true
		}
	}
	return blocks
}

// canShare reports whether a change may share a block with identical changes. It may not if an object is lost, or if
// hidden values may differ.
func (r Renderer) canShare(e changeset.Entry) bool {
	can := (e.Action == changeset.Create || e.Action == changeset.Update) && len(e.Attributes) > 0 && !e.Importing
	r.eachSide(e, func(_ string, own Renderer, e changeset.Entry) {
		can = can && !own.resource(e).Recreated && !slices.ContainsFunc(e.Attributes, func(a changeset.Attribute) bool { return a.Sensitive })
	})
	return can
}

// fingerprint returns a hash that is equal for identical changes. It avoids rendering the change, because a note shows
// only a few changes of a large plan.
func (r Renderer) fingerprint(e changeset.Entry) hash {
	parts := []string{e.Member, string(e.Action)}
	if e.Action == changeset.Create {
		parts = append(parts, e.Type)
	}
	r.eachSide(e, func(env string, own Renderer, e changeset.Entry) {
		parts = append(parts, env)
		for _, a := range byTag(own.attributes(e)) {
			parts = append(parts, a.path, a.remark, a.Before.String(), a.After.String(), a.Unknown.String())
		}
	})
	return (&node{keys: parts}).hashed().hash
}

// byTag gives each changed tag an attribute of its own, because resources that get the same tag have different other tags.
func byTag(attributes []attribute) (all []attribute) {
	for _, a := range attributes {
		tags := changedTags(a)
		if len(tags) == 0 {
			all = append(all, a)
		}
		for _, tag := range tags {
			value := terraform.MaskedValue{Before: a.Before.Get(tag), After: a.After.Get(tag)}
			all = append(all, attribute{MaskedValue: value, path: a.path + "[" + quoteJSON(redact.Text(tag)) + "]", remark: a.remark})
		}
	}
	return all
}

var tagsName = regexp.MustCompile(`^(tags(_all)?|(\w+_)?labels)$`)

func changedTags(a attribute) []string {
	isMap := func(v digest.Value) bool { return v.IsNull() || v.Kind() == digest.Object }
	if !tagsName.MatchString(a.path) || !isMap(a.Before) || !isMap(a.After) || !a.Unknown.Equal(digest.BoolOf(false)) {
		return nil
	}
	tags := slices.Concat(a.Before.Keys(), a.After.Keys())
	slices.Sort(tags)
	tags = slices.DeleteFunc(slices.Compact(tags), func(tag string) bool { return a.Before.Get(tag).Equal(a.After.Get(tag)) })
	if slices.ContainsFunc(tags, func(tag string) bool { return strings.Contains(strings.ToLower(tag), "value") }) {
		return nil // do not split name and value pairs: the name may mark a secret
	}
	return tags
}

// addresses lists the resources of a block, each with the values that identify it, such as the port of a rule. It omits
// those values if only tags change.
func (r Renderer) addresses(b Block) (lines []Line) {
	onlyTags := !slices.ContainsFunc(b[0].Attributes, func(a changeset.Attribute) bool { return !tagsName.MatchString(a.Path) })
	for i, e := range b {
		if i == r.limit() {
			return append(lines, Line{Hidden, "… " + plural(len(b)-i, "more resource")})
		}
		lines = append(lines, Line{Same, "in " + Name(e)})
		if onlyTags {
			continue
		}
		for _, l := range r.identity(e) {
			lines = append(lines, Line{l.Op, "     " + l.Text})
		}
	}
	return lines
}

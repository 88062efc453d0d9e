package summary

import (
	"slices"
	"strings"

	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/digest"
)

// change is a normalised entry. Equal changes share one pointer.
type change struct {
	place
	number     int    // unique in the catalogue
	key        string // canonical JSON, which the group's id hashes
	line       string
	attributes []attribute // sorted by path
}

type place struct {
	address string
	action  changeset.Action
}

// attribute locates a normalised value in the change's key.
type attribute struct {
	path     string
	from, to int
}

// catalogue holds the distinct changes of a document.
type catalogue struct {
	byKey map[string]*change

	// key and attributes are buffers that are reused for every entry.
	key        []byte
	attributes []attribute
}

func newCatalogue() *catalogue { return &catalogue{byKey: map[string]*change{}} }

func (c *catalogue) of(n normaliser, e *changeset.Entry) *change {
	address := n.address(e.Address)
	if e.Deposed != "" {
		address += " (deposed)"
	}
	key := appendString(append(c.key[:0], `{"action":`...), string(e.Action))
	key = appendString(append(key, `,"address":`...), address)
	key = append(key, `,"attrs":{`...)
	c.attributes = c.attributes[:0]
	written := attributesOf(e)
	for i := range written {
		key = append(appendString(key, written[i].Path), ':')
		from := len(key)
		key = append(n.appendAttribute(key, &written[i], e.Address), ',')
		c.attributes = append(c.attributes, attribute{written[i].Path, from, len(key) - 1})
	}
	key = closeWith(key, '}')
	if e.Importing {
		key = append(key, `,"importing":true`...)
	}
	key = append(appendString(append(key, `,"type":`...), e.Type), '}')
	c.key = key
	if known := c.byKey[string(key)]; known != nil {
		return known
	}
	added := &change{
		place: place{address, e.Action}, number: len(c.byKey), key: string(key),
		line: lineOf(e, address, c.attributes), attributes: slices.Clone(c.attributes),
	}
	c.byKey[added.key] = added
	return added
}

func attributesOf(e *changeset.Entry) []changeset.Attribute {
	if e.Action == changeset.Delete || e.Action == changeset.Forget {
		return nil
	}
	byPath := func(a, b changeset.Attribute) int { return digest.Compare(a.Path, b.Path) }
	if slices.IsSortedFunc(e.Attributes, byPath) {
		return e.Attributes
	}
	return slices.SortedStableFunc(slices.Values(e.Attributes), byPath)
}

var symbols = map[changeset.Action]string{
	changeset.Create: "+", changeset.Update: "~", changeset.Replace: "-/+", changeset.Delete: "-",
	changeset.Read: "<=", changeset.Forget: "forget", changeset.NoOp: "import",
}

func lineOf(e *changeset.Entry, address string, attributes []attribute) string {
	parts := append(make([]string, 0, 16), symbols[e.Action], " ", address)
	if e.Importing && e.Action != changeset.NoOp {
		parts = append(parts, " (import)")
	}
	if e.Action != changeset.Create && e.Action != changeset.Read {
		separator := ": "
		for _, a := range attributes {
			parts, separator = append(parts, separator, a.path), ", "
		}
	}
	return strings.Join(parts, "")
}

// differing lists the attributes that have other values in the two changes, or are in only one.
func differing(a, b *change) []string {
	var paths []string
	for i, j := 0, 0; i < len(a.attributes) || j < len(b.attributes); {
		switch {
		case j == len(b.attributes) || i < len(a.attributes) && digest.Compare(a.attributes[i].path, b.attributes[j].path) < 0:
			paths, i = append(paths, a.attributes[i].path), i+1
		case i == len(a.attributes) || a.attributes[i].path != b.attributes[j].path:
			paths, j = append(paths, b.attributes[j].path), j+1
		default:
			if x, y := a.attributes[i], b.attributes[j]; a.key[x.from:x.to] != b.key[y.from:y.to] {
				paths = append(paths, x.path)
			}
			i, j = i+1, j+1
		}
	}
	return paths
}

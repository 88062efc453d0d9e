package changes

import (
	"cmp"
	"crypto/sha256"
	"encoding/binary"
	"slices"
	"strings"

	"github.com/chant-bot/chant/comments/internal/align"
	"github.com/chant-bot/chant/comments/redact"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/plans/terraform"
)

type kind byte

const (
	scalar kind = iota
	unset       // a null outside a JSON string
	object
	list
	multiline // its items are its lines
)

// hash is equal for equal values. It includes hidden parts, so that their changes are noticed.
type hash [sha256.Size]byte

// node is a value as it may be shown.
type node struct {
	kind  kind
	text  string // of a value without items
	keys  []string
	items []*node
	// source is the string that the value came from. It may hold secrets, and is never printed.
	source string
	hash   hash
}

func (n *node) hashed() *node {
	data := []byte{byte(n.kind)}
	for _, s := range append([]string{n.text, n.source}, n.keys...) {
		data = binary.AppendUvarint(data, uint64(len(s)))
		data = append(data, s...)
	}
	for _, item := range n.items {
		data = append(data, item.hash[:]...)
	}
	n.hash = sha256.Sum256(data)
	return n
}

func leaf(text, source string) *node { return (&node{text: text, source: source}).hashed() }

func (n *node) isJSON() bool { return n.source != "" && (n.kind == object || n.kind == list) }

func (n *node) isEmpty() bool {
	return len(n.items) == 0 && (n.kind != scalar || n.text == `""`)
}

// field returns an object's value for a key, or nil if there is no such key.
func (n *node) field(key string) *node {
	if i, found := slices.BinarySearchFunc(n.keys, key, digest.Compare); found {
		return n.items[i]
	}
	return nil
}

func (n *node) leaves() int {
	total := 0
	for _, item := range n.items {
		total += item.leaves()
	}
	return max(total, 1)
}

func (n *node) redacted() bool {
	masked := func(key string) bool { return strings.Contains(label(key), redact.Mark) }
	return strings.Contains(n.text, redact.Mark) || slices.ContainsFunc(n.keys, masked) || slices.ContainsFunc(n.items, (*node).redacted)
}

// parse converts a value to a node, with its secrets hidden. unknown has true wherever the value is known only after
// apply.
func parse(v, unknown digest.Value) *node {
	return input{raw: v, masked: redact.Value(v), unknown: unknown}.node()
}

// input is one position in a value.
type input struct {
	raw, masked, unknown digest.Value
	inJSON               bool
}

func (in input) node() *node {
	switch {
	case isTrue(in.unknown):
		return leaf(knownLater, "")
	case terraform.IsPlaceholder(in.raw):
		return leaf(sensitive, in.raw.String())
	case in.raw.IsNull() && !in.inJSON:
		return (&node{kind: unset, text: "null"}).hashed()
	case in.raw.Kind() == digest.Object:
		return in.object()
	case in.raw.Kind() == digest.Array:
		n := &node{kind: list}
		for i := range in.raw.Len() {
			n.items = append(n.items, input{in.raw.At(i), in.masked.At(i), in.unknown.At(i), in.inJSON}.node())
		}
		return n.hashed()
	case in.raw.Kind() == digest.String:
		return in.text()
	}
	return leaf(in.raw.String(), "")
}

func (in input) object() *node {
	n := &node{kind: object, keys: in.raw.Keys()}
	for i, key := range n.keys {
		field := input{in.raw.At(i), in.masked.At(i), in.unknown.Get(key), in.inJSON}
		// Decoding a string must not reveal what is hidden in its text, such as an Authorization header.
		header := in.inJSON && field.raw.Kind() == digest.String && strings.HasSuffix(redact.Text(key+": x"), redact.Mark)
		if header || hides(in.raw, in.unknown, key) {
			n.items = append(n.items, leaf(quoteJSON(redact.Mark), field.raw.String()))
		} else {
			n.items = append(n.items, field.node())
		}
	}
	return n.hashed()
}

func (in input) text() *node {
	raw, _ := in.raw.Text()
	masked, _ := in.masked.Text()
	if inner := embedded(masked); !inner.IsAbsent() {
		n := input{raw: embedded(raw), masked: inner, inJSON: true}.node()
		n.source = raw
		return n.hashed()
	}
	shown := redact.Text(masked)
	if !strings.Contains(strings.TrimRight(shown, "\n"), "\n") {
		return leaf(quoteJSON(shown), raw)
	}
	return (&node{kind: multiline, source: raw, items: lineNodes(splitLines(shown), splitLines(raw))}).hashed()
}

func splitLines(s string) []string { return strings.Split(strings.TrimSuffix(s, "\n"), "\n") }

// lineNodes returns a node for each line of a redacted text, with the raw text that it came from. One redaction mark can
// replace many lines, as of a private key.
func lineNodes(shown, raw []string) []*node {
	sources := raw
	if len(shown) != len(raw) {
		sources = make([]string, len(shown))
		next := align.Match{}
		for _, m := range append(align.Common(raw, shown), align.Match{Old: len(raw), New: len(shown)}) {
			for i := next.New; i < m.New; i++ {
				sources[i] = strings.Join(raw[next.Old:m.Old], "\n")
			}
			next = align.Match{Old: m.Old + 1, New: m.New + 1}
		}
	}
	nodes := make([]*node, len(shown))
	for i, line := range shown {
		nodes[i] = leaf(line, cmp.Or(sources[i], line))
	}
	return nodes
}

// embedded returns the JSON object or array in a string, or else an absent value.
func embedded(text string) digest.Value {
	text = strings.TrimSpace(text)
	if !strings.HasPrefix(text, "{") && !strings.HasPrefix(text, "[") {
		return digest.Value{}
	}
	v, err := digest.Decode([]byte(text))
	if err != nil {
		return digest.Value{}
	}
	return v
}

func isTrue(v digest.Value) bool {
	b, _ := v.Bool()
	return b
}

func quoteJSON(s string) string {
	raw, err := digest.StringOf(s).MarshalJSON()
	if err != nil {
		return `""`
	}
	return string(raw)
}

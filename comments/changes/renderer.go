package changes

import (
	"cmp"
	"maps"
	"math"
	"slices"
	"strings"

	"github.com/chant-bot/chant/comments/redact"
	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/plans/terraform"
	"github.com/chant-bot/chant/engine/report"
)

// Renderer shows the resource changes of one plan, for notes, pages and the terminal.
type Renderer struct {
	// Complete lifts the limit on the lines of one attribute, and shows the old values that only a provider has set.
	Complete bool

	partials Partials
	details  map[string]report.Details
	entries  map[key]int
	// sides has the environments of a [Part], if it has several.
	sides []side
}

// NewRenderer returns the renderer of a plan. Both arguments may be nil.
func NewRenderer(doc *changeset.Document, details map[string]report.Details) Renderer {
	r := Renderer{partials: PartialsOf(doc, details), details: details, entries: map[key]int{}}
	for _, e := range cmp.Or(doc, &changeset.Document{}).Entries {
		if _, described := details[e.Member].Resources[e.Address]; described {
			r.entries[key{e.Member, e.Address, e.Deposed}]++
		}
	}
	return r
}

// resource returns the plan's details for an entry, or the zero value if they may describe another run's change. A
// document that sums up several runs has the details of only one.
func (r Renderer) resource(e changeset.Entry) terraform.Resource {
	found := r.details[e.Member].Resources[e.Address]
	if e.Deposed != "" || found.Action != e.Action || r.entries[key{member: e.Member, address: e.Address}] > 1 {
		return terraform.Resource{}
	}
	return found
}

func (r Renderer) limit() int {
	if r.Complete {
		return math.MaxInt
	}
	return maxLines
}

// HasValues reports whether the lines of a change show any value.
func (r Renderer) HasValues(e changeset.Entry) bool {
	n := 0
	r.eachSide(e, func(_ string, own Renderer, e changeset.Entry) {
		resource := own.resource(e)
		n += len(e.Attributes) + len(resource.Identity) + len(resource.Values)
	})
	return Changing(e) && n > 0
}

// UndoesDrift reports whether a change undoes something that was done outside Terraform.
func (r Renderer) UndoesDrift(e changeset.Entry) bool { return r.resource(e).UndoesDrift() }

// Forcing is like the function Forcing, with the paths inside attributes where the plan has them.
func (r Renderer) Forcing(e changeset.Entry) (paths []string) {
	for _, path := range Forcing(e) {
		if nested := r.resource(e).Forcing[path]; len(nested) > 0 {
			paths = append(paths, nested...)
		} else {
			paths = append(paths, path)
		}
	}
	return paths
}

// Text returns the title of a block, and its indented lines.
func (r Renderer) Text(b Block) []string {
	return append([]string{b.Title()}, Indented(r.Lines(b))...)
}

// Indented returns lines as they are printed below a title.
func Indented(lines []Line) []string {
	texts := make([]string, len(lines))
	for i, l := range lines {
		texts[i] = Line{l.Op, "    " + l.Text}.String()
	}
	return texts
}

// Lines returns what is shown below the title of a block.
func (r Renderer) Lines(b Block) []Line {
	var remarks []Line
	var versions []version
	r.eachSide(b[0], func(env string, own Renderer, e changeset.Entry) {
		remarks = own.remarks(e)
		attributes := own.attributes(e)
		if len(b) > 1 {
			attributes = byTag(attributes)
		}
		versions = append(versions, version{env, own.values(e, attributes)})
	})
	if len(b) > 1 {
		return slices.Concat(remarks, merged(versions, r.limit()), r.addresses(b))
	}
	return slices.Concat(remarks, r.identity(b[0]), merged(versions, r.limit()))
}

func (r Renderer) attributes(e changeset.Entry) (all []attribute) {
	resource := r.resource(e)
	if e.Action == changeset.Read {
		for _, path := range slices.Sorted(maps.Keys(resource.Values)) {
			all = append(all, attribute{MaskedValue: resource.Values[path], path: path})
		}
	}
	for _, a := range e.Attributes {
		shown := r.partials.attribute(e, a)
		if masked, ok := resource.Values[a.Path]; ok {
			shown.MaskedValue = masked
			shown.sensitive = false
		}
		if nested := resource.Forcing[a.Path]; len(nested) > 0 {
			shown.remark = "  (" + strings.Join(nested, ", ") + " forces replacement)"
		}
		if slices.Contains(resource.Undone, a.Path) {
			shown.remark += "  (" + undoes + ")"
		}
		all = append(all, shown)
	}
	return all
}

func (r Renderer) values(e changeset.Entry, attributes []attribute) (items []item) {
	var computed []string
	emptied := 0
	for _, a := range attributes {
		switch {
		case r.isComputed(e, a):
			computed = append(computed, a.path)
		case r.repeatsTags(a, attributes):
		case r.isEmptied(e, a):
			emptied++
		default:
			items = append(items, a.item(r.limit()))
		}
	}
	var rest item
	for names := range slices.Chunk(computed, 6) {
		rest.lines = append(rest.lines, Line{Added, "known after apply: " + strings.Join(names, ", ")})
	}
	if emptied > 0 {
		rest.lines = append(rest.lines, Line{Same, "… " + plural(emptied, "empty attribute")})
	}
	if len(rest.lines) > 0 {
		rest.shown = rest.lines
		items = append(items, rest)
	}
	return items
}

// identityLines shows some values of an object. Short ones share lines.
func (r Renderer) identityLines(e changeset.Entry, values map[string]digest.Value, omitted int) []Line {
	op := Same
	if e.Action == changeset.Delete {
		op = Removed
	}
	var short []Line
	long := printer{limit: r.limit()}
	for _, path := range slices.Sorted(maps.Keys(values)) {
		v := values[path]
		if hiddenByName(path, v) || path == "id" && redact.SecretName(e.Type) {
			v = digest.StringOf(redact.Mark)
		}
		n := parse(v, digest.Value{})
		text, fits := n.inline(oneLine)
		text = path + ": " + text
		switch last := len(short) - 1; {
		case !fits:
			long.whole(op, place{label: path + ": "}, n)
		case last >= 0 && len(short[last].Text+text) <= oneLine:
			short[last].Text += ", " + text
		default:
			short = append(short, Line{op, text})
		}
	}
	long.count(op, place{}, omitted, "other attribute")
	return append(short, long.result()...)
}

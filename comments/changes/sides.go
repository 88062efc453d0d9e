package changes

import (
	"maps"
	"slices"

	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/plans/terraform"
)

// side is one environment of a renderer that shows several as one.
type side struct {
	Renderer

	env string
	// roots and changes map the combined members and changes of a Part to this environment's own.
	roots   map[string]string
	changes map[sideKey]changeset.Entry
}

type sideKey struct {
	key

	action changeset.Action
}

func keyOf(e changeset.Entry) sideKey { return sideKey{key{e.Member, e.Address, e.Deposed}, e.Action} }

// eachSide calls f with each environment's own renderer and entry, or once with r if it shows only one.
func (r Renderer) eachSide(e changeset.Entry, f func(env string, own Renderer, e changeset.Entry)) {
	if len(r.sides) == 0 {
		f("", r, e)
	}
	for _, s := range r.sides {
		f(s.env, s.Renderer, s.changes[keyOf(e)])
	}
}

func indented(lines []Line) (all []Line) {
	for _, l := range lines {
		all = append(all, Line{l.Op, "  " + l.Text})
	}
	return all
}

// identity returns the lines that say which object changes. Values that differ between environments are shown only if the
// object is destroyed or forgotten.
func (r Renderer) identity(e changeset.Entry) []Line {
	var envs []string
	var all []map[string]digest.Value
	var omitted []int
	r.eachSide(e, func(env string, own Renderer, e changeset.Entry) {
		values, n := own.identifying(e)
		envs = append(envs, env)
		all = append(all, values)
		omitted = append(omitted, n)
	})
	common := maps.Clone(all[0])
	maps.DeleteFunc(common, func(path string, v digest.Value) bool {
		return slices.ContainsFunc(all, func(other map[string]digest.Value) bool { return !other[path].Equal(v) })
	})
	var lines []Line
	for i, values := range all {
		own := maps.Clone(values)
		maps.DeleteFunc(own, func(path string, _ digest.Value) bool { return !common[path].IsAbsent() })
		if len(own) == 0 || !e.Destroys() && !e.Forgets() {
			continue
		}
		shown := r.identityLines(e, own, 0)
		shown[0].Text = "in " + envs[i] + ", " + shown[0].Text
		lines = slices.Concat(lines, shown[:1], indented(shown[1:]))
	}
	return append(lines, r.identityLines(e, common, slices.Min(omitted))...)
}

// Output shows what happens to an output of a member.
func (r Renderer) Output(member string, o terraform.OutputChange) []Line {
	if len(r.sides) == 0 {
		return r.partials.Output(member, o)
	}
	var versions []version
	for _, s := range r.sides {
		versions = append(versions, version{s.env, s.output(s.roots[member], o.Name)})
	}
	return merged(versions, r.limit())
}

func (r Renderer) output(root, name string) []item {
	outputs := r.details[root].Outputs
	i := slices.IndexFunc(outputs, func(o terraform.OutputChange) bool { return o.Name == name })
	a := r.partials.attribute(changeset.Entry{Member: root, Address: "output." + name}, outputs[i].Attribute())
	return []item{a.item(r.limit())}
}

package changes

import (
	"maps"
	"slices"
	"strings"

	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/plans/terraform"
)

// side is one environment of a renderer that shows several as one.
type side struct {
	Renderer

	env string
	// roots and changes have its own, by those that stand for them.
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

// item is the lines of one attribute. brief replaces them if their old value is all that differs between environments.
type item struct {
	path         string
	lines, brief []Line
}

// version is what one environment shows of a change.
type version struct {
	env   string
	items []item
}

// variant is the lines that some environments have for an attribute.
type variant struct {
	envs  []string
	lines []Line
}

// merged returns the lines that all versions have, and then the others below the names of their environments.
func merged(versions []version) (lines []Line) {
	var paths []string
	for _, v := range versions {
		for _, it := range v.items {
			if !slices.Contains(paths, it.path) {
				paths = append(paths, it.path)
			}
		}
	}
	var headers []string
	differing := map[string][]Line{}
	for _, path := range paths {
		variants := variantsOf(versions, path, func(it item) []Line { return it.lines })
		if brief := variantsOf(versions, path, func(it item) []Line { return it.brief }); len(variants) > 1 && len(brief) == 1 && len(brief[0].lines) > 0 {
			variants = brief
		}
		for _, v := range variants {
			if len(v.envs) == len(versions) {
				lines = append(lines, v.lines...)
				continue
			}
			header := "in " + strings.Join(v.envs, ", ") + ":"
			if differing[header] == nil {
				headers = append(headers, header)
			}
			differing[header] = append(differing[header], indented(v.lines)...)
		}
	}
	for _, header := range headers {
		lines = slices.Concat(lines, []Line{{Hidden, header}}, differing[header])
	}
	return lines
}

func indented(lines []Line) (all []Line) {
	for _, l := range lines {
		all = append(all, Line{l.Op, "  " + l.Text})
	}
	return all
}

func variantsOf(versions []version, path string, linesOf func(item) []Line) (variants []variant) {
	for _, v := range versions {
		i := slices.IndexFunc(v.items, func(it item) bool { return it.path == path })
		if i < 0 {
			continue
		}
		lines := linesOf(v.items[i])
		j := slices.IndexFunc(variants, func(known variant) bool { return sameChange(known.lines, lines, known.envs[0], v.env) })
		if j < 0 {
			variants = append(variants, variant{[]string{v.env}, lines})
			continue
		}
		variants[j].envs = append(variants[j].envs, v.env)
		variants[j].lines = generalized(variants[j].lines, lines, variants[j].envs[0])
	}
	return variants
}

// anyEnv stands for the name of each environment in a line that does not change.
const anyEnv = "<env>"

// sameChange reports whether two lists differ only in the name of their environment, and only in lines that do not change.
func sameChange(a, b []Line, aEnv, bEnv string) bool {
	return slices.EqualFunc(a, b, func(x, y Line) bool {
		return x == y || x.Op == Same && y.Op == Same && (isCount(x) && isCount(y) || named(x.Text, aEnv) == named(y.Text, bEnv))
	})
}

func named(text, env string) string {
	pieces := strings.Split(text, anyEnv)
	for i := range pieces {
		pieces[i] = strings.ReplaceAll(pieces[i], env, anyEnv)
	}
	return strings.Join(pieces, anyEnv)
}

func isCount(l Line) bool { return strings.HasPrefix(strings.TrimSpace(l.Text), "… ") }

// generalized returns lines of an environment that are also true of another one's.
func generalized(lines, others []Line, env string) []Line {
	lines = slices.Clone(lines)
	for i, l := range lines {
		switch {
		case l == others[i]:
		case isCount(l):
			indent, _, _ := strings.Cut(l.Text, "…")
			lines[i].Text = indent + "… the rest is unchanged"
		default:
			lines[i].Text = named(l.Text, env)
		}
	}
	return lines
}

// identity shows which object changes. Environments have their own objects, which are named only if they are lost.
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
		root := s.roots[member]
		i := slices.IndexFunc(s.details[root].Outputs, func(own terraform.OutputChange) bool { return own.Name == o.Name })
		a := s.partials.attribute(changeset.Entry{Member: root, Address: "output." + o.Name}, s.details[root].Outputs[i].Attribute())
		versions = append(versions, version{s.env, []item{a.item(maxLines)}})
	}
	return merged(versions)
}

package changes

import (
	"slices"
	"strings"

	"github.com/chant-bot/chant/comments/redact"
)

// item is one attribute of a change. lines are all of its lines, and shown are the lines within the renderer's limit.
// brief is shown instead if only the attribute's old value differs between environments.
type item struct {
	path                string
	lines, shown, brief []Line
}

// version has the attributes of a change in one environment.
type version struct {
	env   string
	items []item
}

// variant has the diff lines of an attribute, or of a part of one, with the environments that have exactly those lines.
type variant struct {
	envs  []string
	lines []Line
}

// attributeVariants is an attribute in several environments. shown is set if it is the same in all.
type attributeVariants struct {
	variants []variant
	same     bool
	shown    []Line
}

// compared returns each attribute's variants across the environments. It compares all lines of an attribute, because
// environments can differ in lines that are not shown.
func compared(versions []version) (all []attributeVariants) {
	var paths []string
	for _, v := range versions {
		for _, it := range v.items {
			if !slices.Contains(paths, it.path) {
				paths = append(paths, it.path)
			}
		}
	}
	for _, path := range paths {
		a := attributeVariants{variants: variantsOf(versions, path, func(it item) []Line { return it.lines })}
		inAll := func(variants []variant) bool {
			return len(variants[0].envs) == len(versions) && len(variants[0].lines) > 0
		}
		if inAll(a.variants) {
			a.same = true
			a.shown = variantsOf(versions, path, func(it item) []Line { return it.shown })[0].lines
		} else if brief := variantsOf(versions, path, func(it item) []Line { return it.brief }); inAll(brief) {
			a.same = true
			a.shown = brief[0].lines
		}
		all = append(all, a)
	}
	return all
}

func differ(versions []version) bool {
	return slices.ContainsFunc(compared(versions), func(a attributeVariants) bool { return !a.same })
}

// merged returns the lines of one change in several environments: first the attributes that are the same in all, and then
// the others.
func merged(versions []version, limit int) (lines []Line) {
	if len(versions) == 1 {
		for _, it := range versions[0].items {
			lines = append(lines, it.shown...)
		}
		return lines
	}
	var differing []Line
	hidden := false
	for _, a := range compared(versions) {
		if a.same {
			lines = append(lines, a.shown...)
		} else {
			differing = append(differing, interleaved(a.variants, len(versions), limit)...)
		}
		hidden = hidden || slices.ContainsFunc(a.variants[0].lines, hidesNewValue)
	}
	lines = append(lines, differing...)
	if hidden {
		lines = append(lines, Line{Same, "# hidden values may differ between the environments"})
	}
	return lines
}

func hidesNewValue(l Line) bool {
	return (l.Op == Added || l.Op == Hidden) && (strings.Contains(l.Text, "(sensitive") || strings.Contains(l.Text, redact.Mark))
}

func variantsOf(versions []version, path string, linesOf func(item) []Line) (variants []variant) {
	for _, v := range versions {
		if i := slices.IndexFunc(v.items, func(it item) bool { return it.path == path }); i >= 0 {
			variants = withVariant(variants, variant{[]string{v.env}, linesOf(v.items[i])})
		}
	}
	return variants
}

func withVariant(variants []variant, v variant) []variant {
	i := slices.IndexFunc(variants, func(known variant) bool { return sameChange(known.lines, v.lines, known.envs[0], v.envs[0]) })
	if i < 0 {
		return append(variants, v)
	}
	variants[i] = variant{slices.Concat(variants[i].envs, v.envs), generalized(variants[i].lines, v.lines, variants[i].envs[0])}
	return variants
}

// stretches splits the variants of an attribute into consecutive parts. A part that is equal in all has one variant.
func stretches(variants []variant) (all [][]variant) {
	shortest := len(variants[0].lines)
	aligned := true
	for _, v := range variants {
		shortest = min(shortest, len(v.lines))
		aligned = aligned && len(v.lines) == len(variants[0].lines)
	}
	// A negative position counts from the end.
	equalAt := func(i int) bool {
		at := func(v variant) Line { return v.lines[(i+len(v.lines))%len(v.lines)] }
		return !slices.ContainsFunc(variants, func(v variant) bool { return at(v) != at(variants[0]) })
	}
	add := func(part func(lines []Line) []Line) {
		var stretch []variant
		for _, v := range variants {
			stretch = withVariant(stretch, variant{v.envs, part(v.lines)})
		}
		all = append(all, stretch)
	}
	if aligned {
		for from, to := 0, 1; to <= shortest; to++ {
			if to == shortest || equalAt(to) != equalAt(from) {
				add(func(lines []Line) []Line { return lines[from:to] })
				from = to
			}
		}
		return all
	}
	head, tail := 0, 0
	for head < shortest && equalAt(head) {
		head++
	}
	for head+tail < shortest && equalAt(-tail-1) {
		tail++
	}
	add(func(lines []Line) []Line { return lines[:head] })
	add(func(lines []Line) []Line { return lines[head : len(lines)-tail] })
	add(func(lines []Line) []Line { return lines[len(lines)-tail:] })
	return all
}

// interleaved shows a line once if every environment has it, and otherwise after the names of those that do. The names come
// first, where no value can be. Above the limit, the shared lines are left out before the others.
func interleaved(variants []variant, envs, limit int) (lines []Line) {
	const before, after = 4, 8 // shown around a gap in shared lines
	parts := slices.Concat(stretches(variants)...)
	total := 0
	for _, v := range parts {
		total += len(v.lines)
	}
	for _, v := range parts {
		switch n := len(v.lines); {
		case len(v.envs) < envs:
			lines = append(lines, v.labelled(limit)...)
		case total > limit && n > before+after+1:
			gap := Line{Hidden, "… " + plural(n-before-after, "more line") + ", the same in each environment"}
			lines = slices.Concat(lines, v.lines[:before], []Line{gap}, v.lines[n-after:])
		default:
			lines = append(lines, v.lines...)
		}
	}
	if rest := len(lines)/envs - limit; rest > 0 {
		return append(lines[:limit*envs], Line{Hidden, "… " + plural(len(lines)-limit*envs, "more line") + ", which differ between the environments"})
	}
	return lines
}

func (v variant) labelled(limit int) (lines []Line) {
	label := "[" + strings.Join(v.envs, ", ") + "] "
	for _, l := range v.lines[:min(len(v.lines), limit)] {
		lines = append(lines, Line{l.Op, label + l.Text})
	}
	if rest := len(v.lines) - limit; rest > 0 {
		lines = append(lines, Line{Hidden, label + "… " + plural(rest, "more line")})
	}
	return lines
}

// anyEnv stands for the name of each environment in a line that does not change.
const anyEnv = "<env>"

// sameChange reports whether two environments show the same diff. Unchanged lines may differ in the environment's name,
// and in the count of what is left out.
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

// generalized rewrites the lines of env that differ from others so that they are true of both environments: it replaces
// the environment's name, and drops counts.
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

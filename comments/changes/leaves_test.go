package changes

import (
	"fmt"
	"maps"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/chant-bot/chant/engine/digest"
)

// versions draws two versions of a value. Each changed leaf has a text of its own.
type versions struct {
	t       *rapid.T
	next    int
	changed map[string]Op
}

func (v *versions) word(op Op) string {
	v.next++
	word := fmt.Sprintf("<%d>", v.next)
	if op != Same {
		v.changed[word] = op
	}
	return word
}

func (v *versions) words() (before, after string) {
	switch rapid.IntRange(0, 2).Draw(v.t, "leaf") {
	case 0:
		return "repeated", "repeated"
	case 1:
		word := v.word(Same)
		return word, word
	}
	return v.word(Removed), v.word(Added)
}

// items returns lists of equal length. An item is absent where it was added or removed.
func (v *versions) items(depth int) (before, after []digest.Value) {
	for range rapid.IntRange(0, 7).Draw(v.t, "items") {
		var was, is digest.Value
		switch rapid.IntRange(0, 7).Draw(v.t, "edit") {
		case 5:
			was = digest.ArrayOf(digest.StringOf(v.word(Removed)))
		case 6:
			is = digest.StringOf(v.word(Added))
		default:
			was, is = v.value(depth - 1)
		}
		before, after = append(before, was), append(after, is)
	}
	return before, after
}

func objectOf(items []digest.Value) digest.Value {
	fields := map[string]digest.Value{}
	for i, item := range items {
		fields[[]string{"a", "port", "name", "b", "Action", "c", "d"}[i]] = item
	}
	return digest.ObjectOf(fields)
}

func (v *versions) value(depth int) (before, after digest.Value) {
	if depth == 0 {
		was, is := v.words()
		return digest.StringOf(was), digest.StringOf(is)
	}
	shape := rapid.SampledFrom([]string{"object", "list", "set", "json", "lines", "leaf", "new type"}).Draw(v.t, "shape")
	switch shape {
	case "leaf":
		return v.value(0)
	case "lines":
		var was, is strings.Builder
		for range rapid.IntRange(1, 9).Draw(v.t, "lines") {
			a, b := v.words()
			was.WriteString(a + "\n")
			is.WriteString(b + "\n")
		}
		return digest.StringOf(was.String()), digest.StringOf(is.String())
	}
	was, is := v.items(depth)
	switch shape {
	case "object":
		return objectOf(was), objectOf(is)
	case "json":
		return digest.StringOf(objectOf(was).String()), digest.StringOf(objectOf(is).String())
	case "new type":
		return objectOf(was), digest.ArrayOf(is...)
	case "set":
		is = rapid.Permutation(is).Draw(v.t, "order")
	}
	return digest.ArrayOf(was...), digest.ArrayOf(is...)
}

// plan draws resources that change differently or alike. Some have a sensitive value beside their leaves.
func (v *versions) plan() (plan string, addresses []string) {
	var all []string
	for range rapid.IntRange(1, 3).Draw(v.t, "changes") {
		before, after := v.value(5)
		change := fmt.Sprintf(`{"actions":%[1]s, "before":{%[2]q:{"v":%[3]s,"s":1}}, "after":{%[2]q:{"v":%[4]s,"s":2}}, "after_sensitive":{%[2]q:{"s":%[5]t}}}`,
			rapid.SampledFrom([]string{`["update"]`, `["delete","create"]`}).Draw(v.t, "action"),
			rapid.SampledFrom([]string{"x", "tags"}).Draw(v.t, "attribute"), before, after, rapid.Bool().Draw(v.t, "sensitive"))
		for range rapid.IntRange(1, manyResources).Draw(v.t, "copies") {
			address := fmt.Sprintf("t.r[%d]", len(all))
			addresses = append(addresses, address)
			all = append(all, `{"address":"`+address+`","change":`+change+`}`)
		}
	}
	return `{"resource_changes":[` + strings.Join(all, ",") + `]}`, addresses
}

// missing returns the changed leaves that a diff does not show with their signs, and how many it says that it omits.
func (v *versions) missing(diff string) (leaves map[string]Op, omitted int) {
	word, count := regexp.MustCompile(`<\d+>`), regexp.MustCompile(`with (\d+) changed value`)
	leaves = maps.Clone(v.changed)
	for line := range strings.Lines(diff) {
		for _, w := range word.FindAllString(line, -1) {
			if leaves[w] == Op(line[0]) {
				delete(leaves, w)
			}
		}
		if m := count.FindStringSubmatch(line); m != nil {
			n, _ := strconv.Atoi(m[1])
			omitted += n
		}
	}
	return leaves, omitted
}

func TestEveryChangedLeafIsShownOrCounted(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(rt *rapid.T) {
		v := versions{t: rt, changed: map[string]Op{}}
		plan, addresses := v.plan()
		for _, complete := range []bool{false, true} {
			diff := rendered(t, plan, complete)
			if missing, omitted := v.missing(diff); len(missing) > omitted || complete && omitted > 0 {
				rt.Fatalf("%v are missing from:\n%s", missing, diff)
			}
			for _, address := range addresses {
				if strings.Count(diff, address) != 1 {
					rt.Fatalf("%s is not named once in:\n%s", address, diff)
				}
			}
		}
	})
}

package changes

import (
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/chant-bot/chant/engine/changeset"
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

func TestEveryChangedLeafIsShownOrCounted(t *testing.T) {
	t.Parallel()
	word, count := regexp.MustCompile(`<\d+>`), regexp.MustCompile(`with (\d+) changed value`)
	rapid.Check(t, func(t *rapid.T) {
		v := versions{t: t, changed: map[string]Op{}}
		before, after := v.value(5)
		lines := Attribute(changeset.Attribute{Path: "x", Before: before, After: after})
		for _, line := range lines {
			for _, w := range word.FindAllString(line.Text, -1) {
				if v.changed[w] == line.Op {
					delete(v.changed, w)
				}
			}
		}
		omitted := 0
		if m := count.FindStringSubmatch(lines[len(lines)-1].Text); m != nil {
			omitted, _ = strconv.Atoi(m[1])
		}
		if len(v.changed) > omitted {
			t.Fatalf("%v are missing from:\n%s", v.changed, text(lines))
		}
	})
}

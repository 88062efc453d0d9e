package scanning

import (
	"strings"
	"testing"
)

func TestWhichFilesHaveMoved(t *testing.T) {
	t.Parallel()
	files := func(text string) map[string]string {
		all := map[string]string{}
		for file := range strings.FieldsSeq(text) {
			name, id, _ := strings.Cut(file, "=")
			all[name] = id
		}
		return all
	}
	for name, tc := range map[string]struct {
		before, after string
		want          bool
	}{
		"a directory":                 {"a/x=1 a/y=2", "b/x=1 b/y=2", true},
		"an overlay, with one edit":   {"base=0 a/k=1 a/patch=2", "base=0 b/c/k=3 b/c/patch=2", true},
		"another overlay of the base": {"base1=8 base2=9 a/k=1", "base1=8 base2=9 b/k=2", false},
		"one file in common":          {"a/x=1 a/y=2 a/z=3", "b/x=1 b/y=4 b/z=5", false},
		"a step with more files":      {"a/x=1", "a/x=1 b/y=2", false},
		"files of submodules":         {"a/x=", "b/x=", false},
	} {
		if got := hasMoved(files(tc.before), files(tc.after)); got != tc.want {
			t.Errorf("%s: got %t", name, got)
		}
	}
}

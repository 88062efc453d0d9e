package project

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"
)

func compileRegexp(expr string) (func(string) bool, error) {
	re, err := regexp.Compile(expr)
	return re.MatchString, err
}

func TestRepetitionsInCodeOwnersAreLimited(t *testing.T) {
	t.Parallel()
	c := CodeOwners{File: "CODEOWNERS", Regexp: true}
	if err := c.Parse(strings.Repeat("[0-9]{12}/.* @a\n", 1000), compileRegexp); err != nil {
		t.Error(err)
	}
	if err := c.Parse("("+strings.Repeat("ab", 2000)+"){1000} @a\n", compileRegexp); err == nil || !strings.Contains(err.Error(), "CODEOWNERS:1") {
		t.Errorf("got %v", err)
	}
}

func FuzzCodeOwners(f *testing.F) {
	f.Add("* @a\n/db/ @b @org/c # d\ndocs/*\n", "db/main.tf", false)
	f.Add("^[Docs][2] @a\n!a\\ b/**/c?\r\n[docs]\n\ufeff/x\u00a0@y", "a b/c1", false)
	f.Add("db/.*\\.tf @a\n!(x|y){2,3} @b\n", "db/main.tf", true)
	f.Fuzz(func(t *testing.T, text, file string, expressions bool) {
		c := &CodeOwners{File: "CODEOWNERS", Regexp: expressions}
		if err := c.Parse(text, compileRegexp); err != nil {
			if !errors.As(err, new(Problems)) {
				t.Fatalf("the error has no position: %v", err)
			}
			return
		}
		for _, e := range append(c.of(file), c.OnGitLab().of(file)...) {
			if len(e.Owners) == 0 || e.advisory {
				t.Errorf("%+v is required", e)
			}
		}
		for i, e := range c.entries {
			if c.OnGitLab().matches(e, file) && !slices.Contains(c.candidates(file), i) {
				t.Errorf("the index misses %q", e.pattern)
			}
		}
		// A last line for all files gives every file an owner, unless a section or an exclusion says otherwise.
		if all := (&CodeOwners{File: c.File}); !strings.ContainsAny(text, "[!\x00") && (all.Parse(text+"\n* @last", compileRegexp) != nil || len(all.of(file)) != 1) {
			t.Errorf("%q has the owners %+v", file, all.of(file))
		}
	})
}

// Ten times the roots should take about ten times as long.
func BenchmarkALineForEachRoot(b *testing.B) {
	for _, roots := range []int{300, 3000} {
		c := &CodeOwners{File: "CODEOWNERS"}
		set := RuleSet{Rules: []Rule{{Name: "teams", CodeOwners: c}}, Members: map[string]Location{}}
		var text strings.Builder
		for i := range roots {
			fmt.Fprintf(&text, "/r/a%d/ @owner%[1]d\n", i)
			set.Members[fmt.Sprint("a", i)] = Location{Dir: fmt.Sprint("r/a", i)}
		}
		if err := c.Parse(text.String(), compileRegexp); err != nil {
			b.Fatal(err)
		}
		b.Run(fmt.Sprint(roots), func(b *testing.B) {
			for b.Loop() {
				Rulebook{set}.For(set)
				Rulebook{set}.Changes(set)
			}
		})
	}
}

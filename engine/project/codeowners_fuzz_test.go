package project

import (
	"errors"
	"strings"
	"testing"
)

func TestRepetitionsInCodeOwnersAreLimited(t *testing.T) {
	t.Parallel()
	c := CodeOwners{File: "CODEOWNERS", Regexp: true}
	if err := c.Parse(strings.Repeat("[0-9]{12}/.* @a\n", 1000)); err != nil {
		t.Error(err)
	}
	if err := c.Parse("(" + strings.Repeat("ab", 2000) + "){1000} @a\n"); err == nil || !strings.Contains(err.Error(), "CODEOWNERS:1") {
		t.Errorf("got %v", err)
	}
}

func FuzzCodeOwners(f *testing.F) {
	f.Add("* @a\n/db/ @b @org/c # d\ndocs/*\n", "db/main.tf", false)
	f.Add("^[Docs][2] @a\n!a\\ b/**/c?\r\n[docs]\n\ufeff/x\u00a0@y", "a b/c1", false)
	f.Add("db/.*\\.tf @a\n!(x|y){2,3} @b\n", "db/main.tf", true)
	f.Fuzz(func(t *testing.T, text, file string, expressions bool) {
		c := &CodeOwners{File: "CODEOWNERS", Regexp: expressions}
		if err := c.Parse(text); err != nil {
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
		// A last line for all files gives every file an owner, unless a section or an exclusion says otherwise.
		if all := (&CodeOwners{File: c.File}); !strings.ContainsAny(text, "[!\x00") && (all.Parse(text+"\n* @last") != nil || len(all.of(file)) != 1) {
			t.Errorf("%q has the owners %+v", file, all.of(file))
		}
	})
}

package tfscan

import (
	"path"
	"regexp"
	"slices"
	"strings"
)

var (
	gitQuestion = regexp.MustCompile(`(?s)(^|[^\w.-])git["',\s].{0,80}?\b(remote|rev-parse|config|branch|symbolic-ref)\b`)
	nameFromGit = regexp.MustCompile(`(?s)basename.{0,120}--show-toplevel|--show-toplevel.{0,120}basename`)
)

// gitUse is what one file asks git.
type gitUse struct{ asks, name bool }

// findGitUse searches the inputs of a root that can run programs.
func (t *Tree) findGitUse(root *Root) {
	if root.Unit == nil && !root.Inputs.runsPrograms {
		return
	}
	for file := range root.Inputs.files {
		use, cached := t.gitUses[file]
		if !cached && !isDoc(file) {
			if code := t.code(file); strings.Contains(code, "git") && gitQuestion.MatchString(code) {
				use = gitUse{true, nameFromGit.MatchString(code)}
			}
			t.gitUses[file] = use
		}
		root.UsesGit, root.UsesName = root.UsesGit || use.asks, root.UsesName || use.name
	}
}

// noteName is called with a value that a function takes apart.
func (s *scan) noteName(v value) {
	s.usesName = s.usesName || slices.ContainsFunc(v, func(t *term) bool { return path.Clean(t.text) == checkoutDir })
}

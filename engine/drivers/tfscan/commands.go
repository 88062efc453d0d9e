package tfscan

import (
	"path"
	"regexp"
	"slices"
	"strings"
)

var (
	gitQuestion = regexp.MustCompile(`(?s)(^|[^\w.-])git["',\s].{0,80}?\b(remote|rev-parse|config|branch|symbolic-ref)\b`)
	selection   = regexp.MustCompile(`workspace["',\s]+(select|new)\b`)
	nameFromGit = regexp.MustCompile(`(?s)basename.{0,120}--show-toplevel|--show-toplevel.{0,120}basename`)
)

// commandUse says whether the commands in a file query git, read the name of the clone's directory, and select a
// workspace.
type commandUse struct{ asks, name, selects bool }

// findCommands searches the inputs of a root that can run programs.
func (t *Tree) findCommands(root *Root) {
	if root.Unit == nil && !root.Inputs.runsPrograms {
		return
	}
	for file := range root.Inputs.files {
		use := t.commandsIn(file)
		root.UsesGit, root.UsesName = root.UsesGit || use.asks, root.UsesName || use.name
		root.SelectsWorkspace = root.SelectsWorkspace || use.selects
	}
}

func (t *Tree) commandsIn(file string) commandUse {
	t.note(readText, file)
	use, cached := t.commands[file]
	if !cached && !isDoc(file) {
		code := t.code(file)
		use.asks = strings.Contains(code, "git") && gitQuestion.MatchString(code)
		use.name = use.asks && nameFromGit.MatchString(code)
		use.selects = selection.MatchString(code)
		t.commands[file] = use
	}
	return use
}

// noteName records that the root uses the name of the clone's directory if v, which a function takes apart, may be the
// checkout's path.
func (s *scan) noteName(v value) {
	s.usesName = s.usesName || slices.ContainsFunc(v, func(t *term) bool { return path.Clean(t.text) == checkoutDir })
}

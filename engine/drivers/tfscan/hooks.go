package tfscan

import (
	"cmp"
	"path"
	"regexp"
	"strings"
)

var shellVariable = regexp.MustCompile(`\$(\w+|\{\w+\})`)

// scanHooks adds the paths that a root's hooks name to its inputs. Hooks may write configuration, so the root no longer
// counts as empty, and its state is unknown if no file declares a backend.
func (s *scan) scanHooks(root *Root) {
	in := s.inputs
	if !s.req.Root.Hooks.Any() {
		return
	}
	in.runsPrograms, root.Empty = true, false
	if root.BackendFile == "" && root.State.Backend() == "local" && (root.Unit == nil || root.State.InCheckout()) { // a hook has to write the backend
		root.State, root.computedState = Location{wild, wild, wild}, true
	}
	for _, command := range s.req.Root.Hooks.BeforeInit {
		command = shellVariable.ReplaceAllStringFunc(command, func(reference string) string {
			return cmp.Or(s.req.Root.EnvVars[strings.Trim(reference, "${}")], reference)
		})
		for _, m := range findMentions(command) {
			in.addMention(m, in.rootDir)
		}
		for _, word := range pathToken.FindAllStringSubmatch(command, -1) {
			if word[1] == ".." {
				in.add(path.Dir(in.rootDir), withoutDocs)
			}
			// The text before the slash may expand to the top of the checkout, as with git rev-parse --show-toplevel.
			if _, name, _ := strings.Cut(word[1], "/"); strings.Contains(command, "--show-toplevel") && strings.Trim(name, "./") != "" {
				in.addMention(mention{name: name, maybePartial: word[2] != ""}, ".")
			}
		}
		if gitQuestion.MatchString(command) {
			root.UsesGit, s.usesName = true, s.usesName || nameFromGit.MatchString(command)
		}
	}
}

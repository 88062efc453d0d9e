package scaffold

import (
	"path"
	"slices"

	"github.com/chant-bot/chant/app/internal/source/tfscan"
)

const stackTemplate = "template of a Terragrunt stack"

// addStackUnits adds the directories that stack files generate, and marks those that they copy.
func (s *scanner) addStackUnits() error {
	var stacks []*tfscan.Stack
	var sources []string
	for _, file := range s.Survey.Files {
		if path.Base(file) != tfscan.StackFile || cacheDir.MatchString(file) {
			continue
		}
		stack, err := s.tree.Stack(path.Dir(file))
		if err != nil {
			return err
		}
		stacks, sources = append(stacks, stack), append(sources, stack.Sources...)
	}
	for dir, d := range s.dirs {
		d.copied = slices.Contains(sources, dir)
	}
	for _, stack := range stacks {
		if stack.Problem != "" && !stack.Template {
			s.unlistedStacks = append(s.unlistedStacks, stack.Dir)
		}
		switch {
		case stack.Template || slices.Contains(sources, stack.Dir):
			s.skip(stack.Dir, stackTemplate)
			continue
		case stack.Problem != "":
			s.warn("terragrunt", "Some units of these stacks are not declared: "+stack.Problem+".", stack.Dir)
		case len(stack.Units) == 0:
			s.skip(stack.Dir, "a stack without units")
		}
		for _, dir := range stack.Units {
			s.dirs[dir] = &directory{path: dir}
		}
	}
	return nil
}

package scanning

import (
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/chant-bot/chant/app/internal/source/tfscan"
	"github.com/chant-bot/chant/app/internal/stages/planning/stepref"
	"github.com/chant-bot/chant/engine/project"
)

var (
	shellWord = regexp.MustCompile(`[\pL\pN_.@+/-]+`)
	// ownScript matches a command that starts with a file of the repository.
	OwnScript = regexp.MustCompile(`^(\.\.?/[\w./-]+)(\s|$)`)
)

// watchedBy returns the globs of commands, and each of their words that could be a relative path.
// Like any input, such a path need not exist.
func watchedBy(commands ...project.Step) (globs []string) {
	for _, step := range commands {
		c, _ := step.Command() // see checkCommands
		globs = slices.Concat(globs, c.Watch, slices.DeleteFunc(shellWord.FindAllString(c.Run, -1), func(word string) bool {
			return path.IsAbs(word) || strings.Trim(word, "./") == ""
		}))
	}
	return globs
}

// CommandFiles finds the files of commands, and those that these files mention. They are the
// inputs of a root that has no directory and watches them.
func (s *Scan) CommandFiles(commands ...project.Step) (*tfscan.Inputs, error) {
	root, err := s.Tree.Scan(tfscan.Request{ProjectDir: s.Project.Dir, Root: project.Root{Dir: ".chant-command", Watch: watchedBy(commands...)}})
	if err != nil {
		return nil, err
	}
	return root.Inputs, nil
}

// failureFiles returns the files of a component's FailureCommands. Those are not members, so the
// source of each step that can set them off includes them.
func (s *Scan) failureFiles(c *project.Component) ([]string, error) {
	commands := c.FailureCommands()
	if len(commands) == 0 {
		return nil, nil
	}
	inputs, err := s.CommandFiles(commands...)
	if err != nil {
		return nil, err
	}
	return inputs.Files(), nil
}

// watchFailures makes the roots of each component watch its failureFiles.
func (s *Scan) watchFailures() error {
	s.watched = map[string][]string{}
	for _, c := range s.Project.Components {
		if c.Plain { // it has no commands
			continue
		}
		files, err := s.failureFiles(c)
		if err != nil {
			return err
		}
		globs := watchedBy(c.FailureCommands()...)
		for _, file := range files {
			relative, _ := filepath.Rel(path.Clean(s.Project.Dir), file) // both are inside the checkout
			globs = append(globs, filepath.ToSlash(relative))
		}
		for _, name := range c.Roots() {
			s.watched[name] = globs
		}
	}
	return nil
}

// filesOf returns the inputs of a step without a root. paths are those that its kind lists.
func (s *Scan) filesOf(ref stepref.Ref, paths []string) (*tfscan.Inputs, error) {
	if ref.Step().IsCommand() {
		return s.CommandFiles(append(ref.Component.FailureCommands(), ref.Step())...)
	}
	files, err := s.failureFiles(ref.Component)
	if err != nil {
		return nil, err
	}
	return s.Tree.Paths(slices.Concat(paths, files)...)
}

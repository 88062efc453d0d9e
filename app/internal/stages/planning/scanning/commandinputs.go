package scanning

import (
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/chant-bot/chant/app/internal/stages/planning/stepref"
	"github.com/chant-bot/chant/engine/drivers/tfscan"
	"github.com/chant-bot/chant/engine/project"
)

var (
	shellWord = regexp.MustCompile(`[\pL\pN_.@+/-]+`)
	// OwnScript matches a command that starts with a file of the repository.
	OwnScript = regexp.MustCompile(`^(\.\.?/[\w./-]+)(\s|$)`)
)

// watchedBy returns the "watch" globs of commands, and each word of their command lines that could be a relative path.
// Such a path need not exist.
func watchedBy(commands ...project.Step) (globs []string) {
	for _, step := range commands {
		c, _ := step.Command() // planning the step reports an invalid command
		globs = slices.Concat(globs, c.Watch, slices.DeleteFunc(shellWord.FindAllString(c.Run, -1), func(word string) bool {
			return path.IsAbs(word) || strings.Trim(word, "./") == ""
		}))
	}
	return globs
}

// CommandFiles returns the files that commands use, and the files that those mention in turn. It finds them by scanning
// an empty root that watches them.
func (s *Scan) CommandFiles(commands ...project.Step) (*tfscan.Inputs, error) {
	root, err := s.Tree.Scan(tfscan.Request{ProjectDir: s.Project.Dir, Root: project.Root{Dir: ".chant-command", Watch: watchedBy(commands...)}})
	if err != nil {
		return nil, err
	}
	return root.Inputs, nil
}

// failureFiles returns the files of a component's onFailure commands. Those commands have no plan of their own, so
// their files count as inputs of the steps whose failure would run them.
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
		if c.Plain { // a component that was generated for a root has no commands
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

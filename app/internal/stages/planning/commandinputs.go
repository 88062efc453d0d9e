package planning

import (
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/chant-bot/chant/app/internal/source/tfscan"
	"github.com/chant-bot/chant/app/internal/util/failure"
	"github.com/chant-bot/chant/engine/project"
)

var (
	shellWord = regexp.MustCompile(`[\pL\pN_.@+/-]+`)
	// ownScript matches a command that starts with a file of the repository.
	ownScript = regexp.MustCompile(`^(\.\.?/[\w./-]+)(\s|$)`)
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

// commandFiles finds the files of commands, and those that these files mention. They are the
// inputs of a root that has no directory and watches them.
func (s *scanned) commandFiles(commands ...project.Step) (*tfscan.Inputs, error) {
	root, err := s.tree.Scan(tfscan.Request{ProjectDir: s.project.Dir, Root: project.Root{Dir: ".chant-command", Watch: watchedBy(commands...)}})
	if err != nil {
		return nil, err
	}
	return root.Inputs, nil
}

// failureFiles returns the files of a component's FailureCommands. Those are not members, so the
// source of each step that can set them off includes them.
func (s *scanned) failureFiles(c *project.Component) ([]string, error) {
	commands := c.FailureCommands()
	if len(commands) == 0 {
		return nil, nil
	}
	inputs, err := s.commandFiles(commands...)
	if err != nil {
		return nil, err
	}
	return inputs.Files(), nil
}

// watchFailures makes the roots of each component watch its failureFiles.
func (s *scanned) watchFailures() error {
	s.watched = map[string][]string{}
	for _, c := range s.project.Components {
		if c.Plain { // it has no commands
			continue
		}
		files, err := s.failureFiles(c)
		if err != nil {
			return err
		}
		globs := watchedBy(c.FailureCommands()...)
		for _, file := range files {
			relative, _ := filepath.Rel(path.Clean(s.project.Dir), file) // both are inside the checkout
			globs = append(globs, filepath.ToSlash(relative))
		}
		for _, name := range c.Roots() {
			s.watched[name] = globs
		}
	}
	return nil
}

// root returns a root as declared, with what watchFailures added.
func (s *scanned) root(name string) project.Root {
	root := s.project.Roots[name]
	root.Watch = append(slices.Clip(root.Watch), s.watched[name]...)
	return root
}

// filesOf returns the inputs of a step without a root. paths are those that its kind lists.
func (s *scanned) filesOf(ref StepRef, paths []string) (*tfscan.Inputs, error) {
	if ref.Step().IsCommand() {
		return s.commandFiles(append(ref.Component.FailureCommands(), ref.Step())...)
	}
	files, err := s.failureFiles(ref.Component)
	if err != nil {
		return nil, err
	}
	return s.tree.Paths(slices.Concat(paths, files)...)
}

// checkCommands refuses a step if it, or what follows its failure, is a command that cannot start.
func (s *Session) checkCommands(ref StepRef) error {
	for _, step := range append(ref.Component.OnFailure(ref.Step()), ref.Step()) {
		if !step.IsCommand() {
			continue
		}
		c, err := step.Command()
		if err != nil {
			return &failure.Refusal{Message: err.Error()}
		}
		_, reads, _ := upstream{}.resolve(step, s.in.Env)
		if i := slices.IndexFunc(reads, func(r project.Read) bool { return r.Source == project.FromEnv }); i >= 0 {
			return s.missingVar(step, reads[i])
		}
		if script := ownScript.FindStringSubmatch(c.Run); script != nil {
			info, err := fs.Stat(os.DirFS(s.in.Checkout.Dir), path.Join(s.in.Project.Dir, script[1]))
			if err != nil || info.Mode()&0o100 == 0 {
				return failure.Refusef("%s:%d: command.run: %s is missing or not executable; give its path from the project's directory, and commit it after chmod +x", step.File, step.Line, script[1])
			}
		}
	}
	return nil
}

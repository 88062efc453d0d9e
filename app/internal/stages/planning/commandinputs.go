package planning

import (
	"io/fs"
	"os"
	"path"
	"slices"

	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/app/internal/stages/planning/scanning"
	"github.com/chant-bot/chant/app/internal/stages/planning/stepref"
	"github.com/chant-bot/chant/engine/project"
)

// checkCommands refuses a step if it is a command that cannot start, or if one of its onFailure commands cannot.
func (s *Session) checkCommands(ref stepref.Ref) error {
	for _, step := range append(ref.Component.OnFailure(ref.Step()), ref.Step()) {
		if !step.IsCommand() {
			continue
		}
		c, err := step.Command()
		if err != nil {
			return &repository.Refusal{Message: err.Error()}
		}
		_, reads, _ := stepref.ResolveEnv(step, s.in.Env)
		if i := slices.IndexFunc(reads, func(r project.Read) bool { return r.Source == project.FromEnv }); i >= 0 {
			return s.missingVar(step, reads[i])
		}
		if script := scanning.OwnScript.FindStringSubmatch(c.Run); script != nil {
			info, err := fs.Stat(os.DirFS(s.in.Checkout.Dir), path.Join(s.in.Project.Dir, script[1]))
			if err != nil || info.Mode()&0o100 == 0 {
				return repository.Refusef("%s:%d: command.run: %s is missing or not executable; give its path from the project's directory, and commit it after chmod +x", step.File, step.Line, script[1])
			}
		}
	}
	return nil
}

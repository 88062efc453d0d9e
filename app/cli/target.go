package cli

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/chant-bot/chant/engine/drivers/git"
	"github.com/chant-bot/chant/engine/project"
)

// CommonOptions are those of every stage.
type CommonOptions struct {
	Env     string `env:"CHANT_ENV" placeholder:"ENV" help:"Environment. Default: the only one declared, else local."`
	Branch  string `placeholder:"BRANCH" help:"Target branch. Default: the one the environment is declared for."`
	Gate    string `placeholder:"GATE" help:"Use this gate instead of the declared one."`
	Project string `name:"member" placeholder:"MEMBER" help:"Workspace member; it must be the one the working directory is in."`
	Forge   string `placeholder:"FORGE" help:"Forge to read from and to post the note and statuses to: github, gitlab or forgejo. Its address and token come from environment variables."`
	Output  string `placeholder:"DIR" default:".chant/pr" help:"Directory of the report files. Default: .chant/pr."`
	JSON    bool   `name:"json" help:"Print the report as JSON."`

	Run RunOptions `embed:""`
}

// defaultEnv is the environment of a repository that declares none.
const defaultEnv = "local"

// target is what a stage works on.
type target struct {
	env, branch, projectName string
	declaration              *project.Declaration // nil when none could be read
}

// target finds the environment, branch and project from the options and the declaration at a commit. It ignores a
// missing or invalid declaration, which the stage reports later.
func (h *Host) target(ctx context.Context, c *checkout, o CommonOptions, commit string) (target, error) {
	t := target{env: o.Env, branch: o.Branch}
	d, err := c.client.Declaration(ctx, commit)
	var problems project.Problems
	switch {
	case err == nil:
		t.declaration = d
	case !errors.As(err, &problems) && !errors.Is(err, project.ErrNoDeclaration):
		return t, err
	}
	t.projectName, err = c.projectName(t.declaration, o.Project)
	if err != nil {
		return t, err
	}
	if err := t.pickEnv(); err != nil {
		return t, err
	}
	return t, t.pickBranch(ctx, c)
}

// envs returns the declared environments, or the default one if the declaration lists none.
func (t *target) envs() []project.Env {
	if t.declaration == nil {
		return nil
	}
	name := t.env
	if name == "" {
		name = defaultEnv
	}
	return t.declaration.Envs(name)
}

func (t *target) pickEnv() error {
	envs, named := t.envs(), t.env != ""
	if !named {
		t.env = defaultEnv
		if len(envs) == 1 {
			t.env = envs[0].Name
		}
	}
	if len(envs) == 0 {
		return nil
	}
	var names []string
	for _, e := range envs {
		if e.Name == t.env {
			if t.branch == "" {
				t.branch = e.Branch
			}
			return nil
		}
		names = append(names, e.Name)
	}
	if !named {
		return Misuse("%s declares several environments; choose one with --env: %s", t.declaration.File, strings.Join(names, ", "))
	}
	return Misuse("--env %s is not declared; %s declares %s", t.env, t.declaration.File, strings.Join(names, ", "))
}

// pickBranch sets t.branch if it is empty. It tries the CI job's base branch, the remote's default branch, and then the
// branch that is checked out.
func (t *target) pickBranch(ctx context.Context, c *checkout) error {
	if t.branch != "" {
		return nil
	}
	t.branch = c.job.base
	if t.branch != "" {
		return nil
	}
	candidates := []string{"main", "master"}
	prefix := "refs/heads/"
	if remote := c.client.Clone.Remote(); remote != "" {
		prefix = "refs/remotes/" + remote + "/"
	}
	for _, name := range candidates {
		_, err := c.client.Clone.Resolve(ctx, prefix+name)
		if err == nil {
			t.branch = name
			return nil
		}
		if !errors.Is(err, git.ErrUnknownRevision) {
			return err
		}
	}
	return fmt.Errorf("cannot determine the branch; add --branch, or declare ci.green.branch")
}

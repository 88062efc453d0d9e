package gather

import (
	"context"
	"errors"
	"fmt"
	"path"
	"slices"

	"go.yaml.in/yaml/v3"

	"github.com/chant-bot/chant/app/internal/loop/hosting"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/drivers/git"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/forges"
)

// PipelineName names the generated workflow of an environment and project.
func PipelineName(at place) string {
	if at.Project == "" {
		return "chant-pr-" + at.Env.Name
	}
	return "chant-pr-" + at.Project + "-" + at.Env.Name
}

// ErrNoWorkflow means that the branch lacks the generated workflow.
var ErrNoWorkflow = fmt.Errorf("the generated workflow: %w", forges.ErrNotFound)

// NoWorkflow is the status for ErrNoWorkflow.
func NoWorkflow(at place) string {
	return note.Description(at.Env.Branch + " has no workflow " + PipelineName(at) + ": generate it with `chant build`")
}

// WorkflowFile finds a workflow by its name. GitLab has no such files, so none is missing there.
func WorkflowFile(ctx context.Context, client *repository.Client, commit, name string) (file string, missing bool, err error) {
	dirs := map[engine.ForgeKind][]string{engine.GitHub: {".github"}, engine.Forgejo: {".forgejo", ".gitea", ".github"}}[client.Repo.Instance.Kind]
	for _, dir := range dirs {
		entries, err := client.Clone.ListTree(ctx, commit, dir+"/workflows")
		if err != nil && !errors.Is(err, git.ErrUnknownRevision) {
			return "", false, err
		}
		for _, entry := range slices.DeleteFunc(entries, notYAML) {
			data, err := client.Clone.ReadBlob(ctx, entry.OID)
			if err != nil {
				return "", false, err
			}
			var workflow struct {
				Name string `yaml:"name"`
			}
			if len(data) <= maxWorkflow && yaml.Unmarshal(data, &workflow) == nil && workflow.Name == name {
				return path.Base(entry.Path), false, nil
			}
		}
	}
	return "", len(dirs) > 0, nil
}

func notYAML(entry git.TreeEntry) bool {
	return entry.Type != "blob" || path.Ext(entry.Path) != ".yml" && path.Ext(entry.Path) != ".yaml"
}

// whyNoPlanJob says why no job will report a plan, unless one has.
func whyNoPlanJob(ctx context.Context, client *repository.Client, change engine.Change, baseTip string, at place) (string, error) {
	_, missing, err := WorkflowFile(ctx, client, baseTip, PipelineName(at))
	if err != nil || !missing && !change.Fork {
		return "", err
	}
	problem := "a fork's CI job cannot report a plan: push the change to a branch of this repository"
	if missing {
		problem = NoWorkflow(at)
	}
	left, err := client.Forge.Status(ctx, client.Repo, change.Head, note.Context(at.Context(project.StagePlan)))
	if hosting.IsRejection(err) || left.Description == problem {
		return problem, nil
	}
	return "", err
}

// maxWorkflow is the size of the largest workflow file that is parsed, in bytes.
const maxWorkflow = 1 << 20

package settle

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path"
	"slices"

	"go.yaml.in/yaml/v3"

	"github.com/chant-bot/chant/app/usecase"
	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/drivers/git"
	"github.com/chant-bot/chant/forges"
)

// inCI returns the places that a generated pipeline plans and applies.
func inCI(places []usecase.StatusPlace) []usecase.StatusPlace {
	return slices.DeleteFunc(slices.Clone(places), func(at usecase.StatusPlace) bool { return !at.Env.InCI() })
}

// onServer returns the other places.
func onServer(places []usecase.StatusPlace) []usecase.StatusPlace {
	return slices.DeleteFunc(slices.Clone(places), func(at usecase.StatusPlace) bool { return at.Env.InCI() })
}

// placesOf returns the places of a branch's tip; "" is the default branch.
func (s *Settler) placesOf(ctx context.Context, site *usecase.Site, branch string) ([]usecase.StatusPlace, error) {
	branch = cmp.Or(branch, site.DefaultBranch)
	b, _, err := site.BoundNow(ctx, branch)
	if err != nil {
		return nil, unlessGone(err)
	}
	return b.Places(branch, s.DefaultEnv), nil
}

func pipelineName(at usecase.StatusPlace) string {
	if at.Member == "" {
		return "chant-pr-" + at.Env.Name
	}
	return "chant-pr-" + at.Member + "-" + at.Env.Name
}

var errNoWorkflow = fmt.Errorf("the generated workflow: %w", forges.ErrNotFound)

func noWorkflow(at usecase.StatusPlace) string {
	return note.Description(at.Env.Branch + " has no workflow " + pipelineName(at) + ": generate it with `chant build`")
}

// workflowFile finds a workflow by its name. GitLab has no such files, so none is missing there.
func workflowFile(ctx context.Context, site *usecase.Site, commit, name string) (file string, missing bool, err error) {
	dirs := map[engine.ForgeKind][]string{engine.GitHub: {".github"}, engine.Forgejo: {".forgejo", ".gitea", ".github"}}[site.Repo.Instance.Kind]
	for _, dir := range dirs {
		entries, err := site.Clone.ListTree(ctx, commit, dir+"/workflows")
		if err != nil && !errors.Is(err, git.ErrUnknownRevision) {
			return "", false, err
		}
		for _, entry := range slices.DeleteFunc(entries, notYAML) {
			data, err := site.Clone.ReadBlob(ctx, entry.OID)
			if err != nil {
				return "", false, err
			}
			var workflow struct {
				Name string `yaml:"name"`
			}
			if yaml.Unmarshal(data, &workflow) == nil && workflow.Name == name {
				return path.Base(entry.Path), false, nil
			}
		}
	}
	return "", len(dirs) > 0, nil
}

func notYAML(entry git.TreeEntry) bool {
	return entry.Type != "blob" || path.Ext(entry.Path) != ".yml" && path.Ext(entry.Path) != ".yaml"
}

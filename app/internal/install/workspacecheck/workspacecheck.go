// Package workspacecheck finds what would keep a working tree from deploying, for `chant workspace check`.
// It reads the facts that package deployable judges, and runs none of the tree's code.
package workspacecheck

import (
	"context"
	"io/fs"
	"os"
	"regexp"
	"slices"
	"strings"

	"github.com/chant-bot/chant/app/internal/kinds"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/engine/deployable"
	"github.com/chant-bot/chant/engine/drivers/git"
	"github.com/chant-bot/chant/engine/project"
)

// Search is a working tree, with what its host knows.
type Search struct {
	Checkout *repository.Checkout
	Envs     []project.Env
	Kinds    kinds.Registry
	// Pipelines has the environments with a generated pipeline, and is true if it applies.
	Pipelines map[string]bool
	// Environ is the environment of git.
	Environ []string
}

var hostedForge = regexp.MustCompile(`[/@](github|gitlab)\.com[:/]`)

// Find returns what can never deploy.
func (s Search) Find(ctx context.Context) ([]deployable.Finding, error) {
	survey, err := s.survey(ctx)
	if err != nil {
		return nil, err
	}
	projects, err := s.readProjects(survey.Files)
	if err != nil {
		return nil, err
	}
	d := s.Checkout.Workspace.Declaration
	facts := deployable.Facts{
		Declaration: d, Envs: s.Envs, Projects: projects, Pipelines: s.Pipelines,
		Unlisted: s.unlisted(survey.Files), Unreported: unreported(os.DirFS(s.Checkout.Dir), d.Green),
		Unmatched: project.Unmatched(s.Checkout.Workspace, survey.Files),
	}
	if survey.Remote != "" && !survey.BranchGuessed { // a CI job's checkout may have no branches
		facts.Branches = append([]string{survey.Branch}, survey.Branches...)
	}
	if host := hostedForge.FindStringSubmatch(survey.Remote); host != nil {
		facts.Forge = host[1]
	}
	return deployable.Check(facts), nil
}

// survey lists the files that a commit would have. Outside a clone, that is all but the tools' downloads.
func (s Search) survey(ctx context.Context) (git.Survey, error) {
	survey, err := git.SurveyOf(ctx, s.Checkout.Dir, s.Environ)
	if err != nil {
		err = fs.WalkDir(os.DirFS(s.Checkout.Dir), ".", func(name string, entry fs.DirEntry, err error) error {
			if err == nil && !entry.IsDir() {
				survey.Files = append(survey.Files, name)
			}
			return err
		})
	}
	survey.Files = slices.DeleteFunc(survey.Files, downloaded.MatchString)
	return survey, err
}

var downloaded = regexp.MustCompile(`(^|/)\.(terraform|terragrunt-cache|terragrunt-stack)/`)

func (s Search) unlisted(files []string) []string {
	w := s.Checkout.Workspace
	return slices.DeleteFunc(slices.Clone(w.Others), func(dir string) bool {
		owner := s.projectOf(dir)
		return owner < 0 && s.inProject(dir) || owner >= 0 && w.Projects[owner].Excludes(dir) ||
			!slices.ContainsFunc(files, func(file string) bool { return within(dir, file) })
	})
}

func (s Search) inProject(dir string) bool {
	_, found := s.Checkout.Workspace.Declaration.ProjectOf(dir)
	return found
}

// projectOf returns the index of the project that has a directory, or -1.
func (s Search) projectOf(dir string) int {
	w := s.Checkout.Workspace
	proj, found := w.Declaration.ProjectOf(dir)
	return slices.IndexFunc(w.Projects, func(p project.Project) bool { return p.Dir == proj.Dir || !found && p.Dir == "." })
}

func within(dir, name string) bool { return strings.HasPrefix(name+"/", dir+"/") }

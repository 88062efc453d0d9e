// Package pipeline generates the CI pipelines that plan, record and apply. It writes no files.
//
// The forges force some choices:
//   - GitHub's tick dispatches the apply workflows, because only a dispatched run can write the cache.
//   - chant-review.yml has no permissions or secrets, because GitHub runs the pull request's copy of it.
//   - github.com fails any job that names upload-artifact v3, so github-enterprise pipelines fail there.
//   - Gitea 1.25 cancels a dispatched run when the next starts, so the comment job does not dispatch
//     during an apply.
package pipeline

import (
	"cmp"
	"fmt"
	"io/fs"
	"path"
	"slices"

	"github.com/chant-bot/chant/engine/project"
)

// Input is what a pipeline is generated from. Options.Output is relative to the project.
type Input struct {
	Options    Options
	Repository fs.FS
	Workspace  *project.Workspace
	Project    project.Project
	CountWaves func(project.Env) (int, error)
}

// File is a file's text and its path in the repository.
type File struct{ Path, Text string }

// Result is a generated pipeline.
type Result struct {
	Files    []File // the pipeline, then the workflows that it shares with others
	Env      string
	Summary  string
	Setup    string // what the user has to configure
	Warnings []string
}

// pipeline is the data of the templates.
type pipeline struct {
	Input

	Env  project.Env
	Path string
	Jobs []job
	// Watched are the workflows whose completion starts the job that tags green commits on GitHub.
	Watched []string
	// Needs are the jobs that the tick, which tags green commits, waits for on GitLab. If nil, it waits for all stages.
	Needs []string

	others   []workflow
	settings map[string]settings
	warnings []string
}

// Generate returns the files of one project's pipeline for one environment.
func Generate(in Input) (*Result, error) {
	if err := in.Options.Check(); err != nil {
		return nil, err
	}
	p := &pipeline{Input: in}
	for _, step := range []func() error{p.resolve, p.locate, p.readOthers, p.readSettings, p.addJobs, p.checkNames} {
		if err := step(); err != nil {
			return nil, err
		}
	}
	text, err := p.render(cmp.Or(when(p.GitLab(), gitlab), "actions"))
	if err != nil {
		return nil, err
	}
	tick, err := p.tickWorkflow()
	if err != nil {
		return nil, err
	}
	reviews, err := p.reviewWorkflow()
	if err != nil {
		return nil, err
	}
	setup, err := p.render("setup")
	return &Result{
		Files: slices.Concat([]File{{p.Path, text}}, tick, reviews), Env: p.Env.Name, Setup: setup, Warnings: p.warnings,
		Summary: fmt.Sprintf("%s plans and records changes to %s, and applies %s.", p.Name(),
			cmp.Or(p.Env.Branch, "the default branch"), cmp.Or(when(p.Env.ApplyOnMerge, "every green commit"), "nothing")),
	}, err
}

func (p *pipeline) locate() error {
	forge := p.Options.Generate
	p.Path = path.Join(p.defaultDir(), p.Name()+".yml")
	if p.Options.Output != "" {
		p.Path = p.InProject(p.Options.Output)
	}
	switch ext := path.Ext(p.Path); {
	case ext != ".yml" && ext != ".yaml":
		return usage("--output must name a .yml or .yaml file")
	case path.Base(p.Path) == tickFile || path.Base(p.Path) == reviewFile:
		return usage("--output: %s is a workflow that all pipelines share; choose another name", path.Base(p.Path))
	case forge != gitlab && !isReadBy(forge, p.Path):
		p.warn("%s does not run where it is: workflows belong in %s at the top of the repository", p.Path, p.forge().dirs[0])
	}
	return nil
}

// defaultDir returns the directory for workflow files. It prefers one in use, because Forgejo and Gitea read only the
// first that exists.
func (p *pipeline) defaultDir() string {
	dirs := p.forge().dirs
	for _, dir := range dirs {
		if _, err := fs.Stat(p.Repository, dir); err == nil {
			return dir
		}
	}
	return dirs[0]
}

func (p *pipeline) warn(format string, args ...any) {
	p.warnings = append(p.warnings, fmt.Sprintf(format, args...))
}

// Server reports whether a server reads the comments and starts the applies.
func (p *pipeline) Server() bool { return p.Env.Execution == "ci" }

// Name is the workflow's name.
func (p *pipeline) Name() string {
	return "chant-pr-" + when(p.Project.ProjectName != "", p.Project.ProjectName+"-") + p.Env.Name
}

// Group names the apply's concurrency group and cache.
func (p *pipeline) Group() string {
	if p.Project.ProjectName == "" {
		return "chant-apply-" + p.Env.Name
	}
	return "chant-apply." + p.Project.ProjectName + "." + p.Env.Name
}

// InProject converts a path in the project to one in the repository.
func (p *pipeline) InProject(name string) string { return path.Join(p.Project.Dir, name) }

// Image is the jobs' container image, if any.
func (p *pipeline) Image() string {
	return cmp.Or(p.Options.Image, when(!p.GitHub() && p.Options.Install == "", "node:26"))
}

// Runner returns the labels that select the jobs' runner.
func (p *pipeline) Runner() []string {
	if len(p.Options.Runner) > 0 || p.GitLab() {
		return p.Options.Runner
	}
	return []string{p.forge().runner}
}

// Binary is the project's default Terraform program.
func (p *pipeline) Binary() string {
	if c := p.Project.Config; c != nil && c.Terraform != nil && c.Terraform.Binary == "tofu" {
		return "tofu"
	}
	return "terraform"
}

package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/chant-bot/chant/app/internal/install/pipeline"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/engine/drivers/declare"
	"github.com/chant-bot/chant/engine/project"
)

// WorkspaceOptions are those of `chant workspace`.
type WorkspaceOptions struct {
	Action    string `arg:"" enum:"check,ls" help:"check validates the workspace, warns of what can never deploy, and compares generated files with their commands' output; ls lists the members."`
	Generated bool   `help:"With check, also run the declared generators other than chant build. They run without a sandbox."`
	JSON      bool   `name:"json" help:"Print a JSON document."`
}

// Workspace checks or lists the workspace around the working directory. parseBuild parses the
// arguments that follow `chant build`.
func Workspace(ctx context.Context, h *Host, o WorkspaceOptions, parseBuild func(args []string) (BuildOptions, error)) error {
	if o.Generated && o.Action == "ls" {
		return Misuse("--generated is only for chant workspace check")
	}
	w := &generatedFiles{host: h, parseBuild: parseBuild}
	err := w.load()
	if problems, invalid := errors.AsType[project.Problems](err); invalid && o.Action != "ls" {
		return h.out().printFindings(problemFindings(problems), 0, o.JSON)
	}
	switch {
	case err != nil:
		return err
	case o.Action == "ls":
		return w.list(o.JSON)
	}
	c := &workspaceCheck{generatedFiles: w, runOthers: o.Generated, ticks: map[string]*tickCheck{}}
	c.findings, err = w.checkOps()
	if err != nil {
		return err
	}
	for _, warning := range declare.RuleWarnings(w.dir, w.Workspace) {
		c.findings = append(c.findings, finding{Check: "rules", Severity: "warning", Path: w.Declaration.File, Message: warning})
	}
	for _, gate := range declare.UndeclaredGates(w.dir, w.Workspace) {
		c.findings = append(c.findings, problemFindings(project.Problems{gate.Problem})...)
	}
	for _, warning := range declare.IdentityWarnings(w.Workspace) {
		c.findings = append(c.findings, finding{Check: "identity", Severity: "warning", Path: w.Declaration.File, Message: warning})
	}
	checkout := repository.Unpacked(w.dir, w.Workspace)
	ofRoots, err := rootFindings(checkout)
	if err != nil {
		return err
	}
	c.findings = slices.Concat(c.findings, ofRoots, w.obstacles(ctx, checkout))
	for _, env := range w.Declaration.Envs("") {
		if env.QuorumUnreachable() {
			message := fmt.Sprintf("env %s has minApprovals %d, but approvers lists only %d, so its gates cannot open; add approvers or lower minApprovals", env.Name, env.MinApprovals, len(env.Approvers))
			c.findings = append(c.findings, finding{Check: "quorum", Severity: "error", Path: w.Declaration.File, Message: message})
		}
	}
	c.run(ctx)
	return h.out().printFindings(c.findings, c.current, o.JSON)
}

// generatedFiles are a workspace's declared generated files, and the pipelines whose header names their command.
type generatedFiles struct {
	workingTree
	project.Checks

	host       *Host
	parseBuild func(args []string) (BuildOptions, error)
}

func (w *generatedFiles) load() (err error) {
	w.workingTree, err = loadWorkspace(w.host.Dir)
	if err != nil {
		return err
	}
	data, err := readRepositoryFile(below(w.dir, w.Declaration.File))
	if err != nil {
		return err
	}
	node, err := declare.Parse(data, w.Declaration.File)
	if err != nil {
		return err
	}
	w.Checks, err = project.ParseChecks(node)
	if err != nil {
		return err
	}
	files, err := pipeline.ForgeFiles(os.DirFS(w.dir))
	for _, f := range files {
		header, _ := pipeline.HeaderOf(f.Text)
		if header.Command != "" && !w.declares(f.Path) {
			w.Generated = append(w.Generated, project.GeneratedFile{Project: w.projectAt(header.Dir), Path: f.Path, Generator: header.Command})
		}
	}
	slices.SortStableFunc(w.Generated, func(a, b project.GeneratedFile) int { return strings.Compare(a.Path, b.Path) })
	return err
}

func (w *generatedFiles) declares(file string) bool {
	return slices.ContainsFunc(w.Generated, func(g project.GeneratedFile) bool { return g.Path == file })
}

func (w *generatedFiles) projectAt(dir string) project.WorkspaceProject {
	for _, m := range w.Declaration.ListedProjects {
		if m.Dir == dir {
			return m
		}
	}
	return project.WorkspaceProject{Dir: dir, Kind: "chant"}
}

func (w *generatedFiles) read(file string) (string, error) {
	data, err := readRepositoryFile(below(w.dir, file))
	return pipeline.Text(data), err
}

// rebuild returns what a file's command writes, or nil if the command is not `chant build`.
func (w *generatedFiles) rebuild(g project.GeneratedFile) (*pipeline.Result, error) {
	args, err := pipeline.Split(g.Generator)
	if err != nil || len(args) < 2 || filepath.Base(args[0]) != "chant" || args[1] != "build" {
		return nil, err
	}
	o, err := w.parseBuild(args[2:])
	if err != nil {
		return nil, err
	}
	return w.generate(below(w.dir, g.Project.Dir), o)
}

type listedWorkspace struct {
	Name     string          `json:"name"`
	Projects []listedProject `json:"members"`
}

type listedProject struct {
	Name      string       `json:"name"` // empty for an undeclared root project
	Dir       string       `json:"dir"`
	Kind      string       `json:"kind"`
	Generated []listedFile `json:"generated"`
}

type listedFile struct {
	Path    string   `json:"path"`
	Command string   `json:"command"`
	Env     *string  `json:"env"`
	Jobs    []string `json:"jobs"`
}

func (w *generatedFiles) list(asJSON bool) error {
	projects := w.Declaration.ListedProjects
	if root := w.projectAt("."); root.Name == "" && w.Projects[0].Dir == "." {
		projects = append([]project.WorkspaceProject{root}, projects...)
	}
	out := listedWorkspace{Name: w.Declaration.Name}
	for _, m := range projects {
		out.Projects = append(out.Projects, listedProject{m.Name, m.Dir, m.Kind, w.listFiles(m)})
	}
	if asJSON {
		return w.host.out().json(out)
	}
	for _, m := range out.Projects {
		w.host.out().sayf("%s  %s  %s", cmp.Or(m.Name, "(root)"), m.Kind, m.Dir)
		for _, f := range m.Generated {
			w.host.out().sayf("  %s", f.Path)
		}
	}
	return nil
}

func (w *generatedFiles) listFiles(m project.WorkspaceProject) []listedFile {
	files := []listedFile{}
	for _, g := range w.Generated {
		if g.Project != m || g.HandWritten != "" {
			continue
		}
		f := listedFile{Path: g.Path, Command: g.Generator}
		if result, err := w.rebuild(g); err == nil && result != nil {
			f.Env = &result.Env
		}
		if text, err := w.read(g.Path); err == nil && (f.Env != nil || pipeline.IsForgePath(g.Path)) {
			f.Jobs = pipeline.File{Path: g.Path, Text: text}.Jobs()
		}
		files = append(files, f)
	}
	return files
}

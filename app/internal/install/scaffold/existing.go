package scaffold

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"path"
	"slices"

	"github.com/chant-bot/chant/engine/drivers/declare"
	"github.com/chant-bot/chant/engine/drivers/declare/looseyaml"
	"github.com/chant-bot/chant/engine/drivers/tfscan"
	"github.com/chant-bot/chant/engine/project"
)

// initField has the exclusions that earlier releases wrote into chant.workspace.json.
const initField = "x-init"

// existing is what the checkout declares already.
type existing struct {
	workspaceFile, configFile string
	// present has the content of workspaceFile and configFile, if they exist.
	present map[string][]byte

	workspace  *project.Workspace // nil if there is none, or with Force
	project    project.Project
	byDir      map[string][]project.Root
	claims     map[string]string
	components map[string]*project.Component
	exclude    []string
}

func configNames() []string {
	return []string{"chant.config.json", "chant.config.jsonc", "chant.config.yaml", "chant.config.yml"}
}

func (s *scanner) readExisting() error {
	e := s.existing
	find := func(names ...string) string {
		for _, name := range names {
			if data, err := fs.ReadFile(s.checkout.fsys, name); err == nil {
				e.present[name] = data
				return name
			}
		}
		return names[0]
	}
	e.workspaceFile, e.configFile = find("chant.workspace.json", "chant.workspace.jsonc"), find(configNames()...)
	for _, name := range []string{"chant.workspace.yaml", "chant.workspace.yml"} {
		if s.checkout.has(name) {
			return fmt.Errorf("%s would be ignored, because the workspace file must be JSON; move its settings to chant.workspace.jsonc, and delete it", name)
		}
	}
	if s.force {
		return nil
	}
	w, err := s.loadExisting()
	if err != nil {
		return fmt.Errorf("the existing declaration does not load; correct it, or discard all its settings with --force\n%w", err)
	}
	if i := slices.IndexFunc(w.Projects, func(p project.Project) bool { return p.Dir == "." }); i >= 0 {
		e.project = w.Projects[i]
	}
	if c := e.project.Config; c != nil && c.Terraform != nil {
		e.exclude = append(e.exclude, c.Terraform.Exclude...)
	}
	e.claims = e.project.Claims()
	e.components = map[string]*project.Component{}
	for _, c := range e.project.Components {
		e.components[c.Name] = c
	}
	for _, name := range slices.Sorted(maps.Keys(e.project.Roots)) {
		root := e.project.Roots[name]
		e.byDir[root.Dir] = append(e.byDir[root.Dir], root)
	}
	return nil
}

// loadExisting also loads roots and components that have no workspace file, or whose environments it lacks.
func (s *scanner) loadExisting() (*project.Workspace, error) {
	e := s.existing
	doc := &document{name: e.workspaceFile, text: string(e.present[e.workspaceFile])}
	load := func() (*project.Workspace, error) {
		return tfscan.Load(s.checkout.dir, declare.Options{Pending: map[string][]byte{doc.name: []byte(doc.text)}})
	}
	w, err := tfscan.Load(s.checkout.dir, declare.Options{})
	isNew := errors.Is(err, project.ErrNoDeclaration)
	if isNew {
		doc.text = `{"name": "new", "schema": 1}`
		w, err = load()
	}
	for err != nil { // one load reports a limited number of problems
		problems, _ := errors.AsType[project.Problems](err)
		missing := problems.UndeclaredEnvs()
		for _, name := range missing {
			own := &envSettings{Branch: s.existing.branchOfFile(), ApplyBy: "root"}
			doc.addAt([]string{"x-bot", "envs"}, "[]", encode(envEntry{Name: name, envSettings: own, Gate: project.DefaultGate + "-" + name}))
		}
		if len(missing) == 0 || doc.err != nil {
			return nil, cmp.Or(doc.err, err)
		}
		w, err = load()
	}
	if isNew {
		return w, nil
	}
	n, _ := declare.Parse(e.present[e.workspaceFile], e.workspaceFile) // cannot fail: the file has just loaded
	e.workspace = w
	e.exclude = looseyaml.Texts(n.Get(initField).Get("exclude"))
	w.Declaration, err = project.ParseDeclaration(n) // without the environments that were added above
	return w, err
}

// branchOfFile returns the branch whose commits the workspace file makes green, or "".
func (e *existing) branchOfFile() string {
	n, _ := declare.Parse(e.present[e.workspaceFile], e.workspaceFile)
	if d, err := project.ParseDeclaration(n); err == nil && d.Green != nil {
		return d.Green.Branch
	}
	return ""
}

func (lay *layout) ofAnotherProject(dir string) bool {
	if w := lay.existing.workspace; w != nil {
		if _, projectName := w.Declaration.ProjectOf(dir); projectName {
			return true
		}
	}
	for ; dir != "."; dir = path.Dir(dir) {
		if slices.ContainsFunc(configNames(), func(name string) bool { return lay.checkout.has(path.Join(dir, name)) }) {
			return true
		}
	}
	return false
}

// names returns the names of the declared roots and components.
func (e *existing) names() map[string]bool {
	taken := map[string]bool{}
	for name := range e.project.Roots {
		taken[name] = true
	}
	for _, c := range e.project.Components {
		taken[c.Name] = true
	}
	return taken
}

func (e *existing) envs() []project.Env {
	if e.workspace == nil || e.workspace.Declaration.Bot == nil {
		return nil
	}
	return e.workspace.Declaration.Bot.Envs
}

func (e *existing) hasEnv(name string) bool {
	return slices.ContainsFunc(e.envs(), func(env project.Env) bool { return env.Name == name })
}

// inherits reports whether the workspace file has x-bot.defaults, or is about to be written with it.
func (e *existing) inherits() bool {
	return e.workspace == nil || len(e.envs()) > 0 && e.workspace.Declaration.Bot.HasDefaults
}

// hasOnlyEnv reports whether one environment has every component until another is added.
func (e *existing) hasOnlyEnv() bool {
	return e.inherits() && len(e.envs()) == 1 && e.envs()[0].Components == nil
}

// envOf returns the environment that a component names, or else the first that has it.
func (e *existing) envOf(component string) string {
	c := cmp.Or(e.components[component], &project.Component{Name: component})
	if c.Env != "" {
		return c.Env
	}
	for _, env := range e.envs() {
		if env.Deploys(c) {
			return env.Name
		}
	}
	return ""
}

// matchDeclared finds the inferred roots that are declared, under any name. In a directory
// that has roots, a variant is new only if each of those roots is one of the other variants.
// Otherwise the user has arranged the directory differently.
func (s *scanner) matchDeclared() {
	matched := map[string]bool{}
	s.matchProjects(matched)
	unmatched := map[string][]project.Root{}
	for dir, declared := range s.existing.byDir {
		unmatched[dir] = slices.DeleteFunc(slices.Clone(declared), func(d project.Root) bool { return matched[d.Name] })
	}
	for _, r := range s.result.added() {
		declared := unmatched[r.Dir]
		if i := slices.IndexFunc(declared, r.is); i >= 0 {
			r.Name = declared[i].Name
			r.Declared = true
			copy(declared[1:], declared[:i]) // both lists are sorted, so i is usually 0
			unmatched[r.Dir] = declared[1:]
		}
	}
	s.result.Roots = slices.DeleteFunc(s.result.Roots, func(r *Root) bool {
		return s.result.drops(r, !r.Declared && len(unmatched[r.Dir]) > 0, "its directory has a declared root that matches no project; correct that root, or declare this one by hand")
	})
}

func (r *Root) is(d project.Root) bool {
	hasLast := func(own, theirs []string) bool {
		return len(own) > 0 && slices.ContainsFunc(theirs, func(file string) bool { return path.Clean(file) == own[len(own)-1] })
	}
	switch {
	case r.label == "" && r.project == nil:
		return true
	case r.Workspace != "" && d.Workspace != "":
		return r.Workspace == d.Workspace
	case len(r.BackendFiles) > 0 && len(d.BackendFiles) > 0:
		return hasLast(r.BackendFiles, d.BackendFiles)
	case r.Workspace == "" && len(r.VarFiles)+len(r.BackendFiles) == 0:
		return d.Workspace == "" && maps.Equal(r.BackendConfig, d.BackendConfig)
	}
	return hasLast(r.VarFiles, d.VarFiles)
}

// placeInEnvs replaces each root's inferred environment with the one that it will belong to.
func (s *scanner) placeInEnvs() {
	e, renamed := s.existing, map[string]string{}
	unnamed := onlyEnv
	if s.namesEnvs {
		unnamed = sharedEnv
	}
	for _, r := range s.result.Roots {
		if r.Declared && !r.numbered {
			renamed[r.Env] = cmp.Or(renamed[r.Env], e.envOf(e.claims[r.Name]))
		}
	}
	for _, r := range s.result.Roots {
		inferred := r.Env
		switch {
		case r.Declared && e.workspace != nil:
			r.Env = e.envOf(e.claims[r.Name])
		case e.workspace != nil && len(e.envs()) == 0:
			r.Env = "" // the server's default environment
		case e.hasOnlyEnv() && s.namesEnvs, e.inherits() && e.hasEnv(inferred):
			r.Env = cmp.Or(renamed[inferred], inferred, unnamed)
		default:
			r.Env = cmp.Or(e.envOf(r.Name), renamed[inferred], inferred, unnamed)
		}
		if marked := slices.Contains(r.Guess, "env"); !r.Declared && (marked || inferred == "" && r.Env == unnamed) {
			s.guessEnv(r, marked || s.namesEnvs || r.tenant)
		}
		if !r.Declared && inferred != "" && r.Env != "" && r.Env != cmp.Or(renamed[inferred], inferred) {
			s.result.warn("environment", fmt.Sprintf(`These roots look like environment %s, but %s already matches them. Narrow its "components" to separate them.`, inferred, r.Env), r.Name)
		}
	}
}

// guessEnv warns that a root's environment is a guess. If mark is set, it also records that in r.Guess. Otherwise it
// does not warn about a repository's only root.
func (s *scanner) guessEnv(r *Root, mark bool) {
	if mark {
		r.Guess = sortedSet(append(r.Guess, "env"))
	}
	if mark || len(s.result.Roots) > 1 {
		s.result.warnAboutEntry("assumed-environment", fmt.Sprintf(`Nothing shows the environment of these directories for certain, so their roots are in %s. The environment decides who approves and which credentials run. In FILE, set "env" where it is wrong.`, r.Env), r.Dir)
	}
}

// envField returns the field "env" for a new root, or "" if it needs none. With x-bot.defaults it is always set, so that
// the root stays in place when environments are added.
func (e *existing) envField(r *Root) string {
	if e.inherits() || e.envOf(r.Name) != r.Env {
		return r.Env
	}
	return ""
}

// component returns the name of the component that deploys a root, or "" if none does.
func (e *existing) component(r *Root) string {
	if r.Declared {
		return e.claims[r.Name]
	}
	return r.Name
}

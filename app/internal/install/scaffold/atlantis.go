package scaffold

import (
	"cmp"
	"fmt"
	"io/fs"
	"maps"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/chant-bot/chant/app/internal/util/looseyaml"
	"github.com/chant-bot/chant/engine/project"
)

// atlantis is an imported atlantis.yaml.
type atlantis struct {
	*scanner

	top      *project.Node
	dirs     map[string]bool // of its projects
	discover bool
	ignored  []string
}

// atlantisProject is what a root takes from its project besides its entry.
type atlantisProject struct {
	name, shown string
	dependsOn   []string
	group       int
	unchecked   bool // by policies
}

func (a *atlantis) leavesOut(dir string) bool {
	return !a.discover || slices.ContainsFunc(a.ignored, func(glob string) bool { return project.MatchGlob(glob, dir) })
}

// lose records a setting that is not carried over.
func (s *scanner) lose(what, why string) {
	if f := (Finding{what, why}); !slices.Contains(s.result.NotCarried, f) {
		s.result.NotCarried = append(s.result.NotCarried, f)
	}
}

// loseField explains a field that chant has no setting for, unless it is switched off.
func (s *scanner) loseField(owner string, f project.Field) {
	if value := looseyaml.Text(f.Value); f.Value.Kind != project.Object && len(looseyaml.List(f.Value)) == 0 || value == "false" {
		return
	}
	s.lose(owner+f.Name, cmp.Or(map[string]string{
		"automerge":                     "chant applies after the merge; use the forge's auto-merge",
		"delete_source_branch_on_merge": "use the forge's setting",
		"parallel_plan":                 "chant runs independent roots in parallel, up to the server's limit",
		"parallel_apply":                "chant runs independent roots in parallel, up to the server's limit",
		"abort_on_execution_order_fail": "a failure blocks only the roots that depend on the failed one",
		"repo_locking":                  "pull requests lock nothing; a plan that changed needs a new approval",
		"repo_locks":                    "pull requests lock nothing; a plan that changed needs a new approval",
		"plan_requirements":             "plans need no approval; they run in a sandbox with plan credentials",
		"import_requirements":           "there is no import command; use import blocks",
		"custom_policy_check":           asCommandPolicy,
	}[f.Name], "chant has no such setting"))
}

func (s *scanner) importAtlantis() (*atlantis, error) {
	a := &atlantis{scanner: s, dirs: map[string]bool{}, discover: true}
	names := []string{"atlantis.yaml", "atlantis.yml"}
	i := slices.IndexFunc(names, s.has)
	if i < 0 {
		return a, nil
	}
	data, err := fs.ReadFile(s.fsys, names[i])
	if err == nil {
		a.top, err = looseyaml.Parse(data, names[i])
	}
	if list := a.top.Get("projects"); err == nil && list != nil && list.Kind != project.Array && list.Kind != project.Null {
		err = fmt.Errorf("%s:%d: projects must be a list", names[i], list.Line)
	}
	if err != nil { // a scan alone would declare other roots and other states
		return nil, fmt.Errorf("%w\ncorrect the file, or move it away to scan without it", err)
	}
	s.warn("atlantis", "Atlantis and chant would both plan each pull request, and both can apply. See docs/guides/atlantis.md for running them side by side.")
	projects, discovery := looseyaml.List(a.top.Get("projects")), a.top.Get("autodiscover")
	a.checkAllRead(data, names[i], len(projects))
	mode := cmp.Or(looseyaml.Text(discovery.Get("mode")), "auto")
	a.discover, a.ignored = mode == "enabled" || mode == "auto" && len(projects) == 0, looseyaml.Texts(discovery.Get("ignore_paths"))
	for _, f := range a.top.Fields {
		if !slices.Contains([]string{"version", "projects", "workflows", "autodiscover"}, f.Name) {
			s.loseField("", f)
		}
	}
	for _, n := range projects {
		for _, dir := range a.dirsOf(n) {
			if err := a.importProject(n, dir); err != nil {
				return nil, err
			}
		}
	}
	return a, nil
}

func (a *atlantis) dirsOf(n *project.Node) []string {
	dir := path.Join(".", looseyaml.Text(n.Get("dir")))
	if looseyaml.Text(n.Get("dir")) == "" {
		a.leaveOut(fmt.Sprintf("the project on line %d", n.Line), "it has no dir")
		return nil
	}
	if !strings.ContainsAny(dir, "*?") {
		return []string{dir}
	}
	matches := slices.DeleteFunc(slices.Sorted(maps.Keys(a.scanner.dirs)), func(other string) bool { return !project.MatchGlob(dir, other) })
	if len(matches) == 0 {
		return []string{dir}
	}
	return matches
}

var exactVersion = regexp.MustCompile(`^\d+\.\d+\.\d+(-[0-9A-Za-z.]+)?$`)

func (a *atlantis) importProject(n *project.Node, dir string) error {
	text := func(name string) string { return looseyaml.Text(n.Get(name)) }
	p := &atlantisProject{name: text("name"), shown: "project " + cmp.Or(text("name"), dir), dependsOn: looseyaml.Texts(n.Get("depends_on"))}
	p.group, _ = strconv.Atoi(text("execution_order_group"))
	r := &Root{Entry: Entry{Dir: dir}, project: p}
	if text("workspace") != "default" {
		r.Workspace, r.label = text("workspace"), text("workspace")
	}
	if p.name == "" && r.Workspace != "" {
		p.shown += " (workspace " + r.Workspace + ")"
	}
	d, known := a.scanner.dirs[dir], a.dirs[dir]
	a.dirs[dir] = true
	if why := a.excluded(dir); why != "" {
		if !known {
			a.skip(dir, why)
		}
		a.lose(p.shown, why)
		return nil
	}
	if why := a.unusable(r, d, text("branch")); why != "" {
		a.leaveOut(p.shown, why)
		return nil
	}
	if !a.parses(d.path, d.Problem) {
		return nil
	}
	for _, f := range n.Fields {
		a.importField(r, f)
	}
	if why := a.importWorkflow(r, d, text("workflow")); why != "" {
		a.leaveOut(p.shown, why)
		return nil
	}
	if err := a.scanRoot(r); err != nil {
		return err
	}
	if known && slices.ContainsFunc(a.result.Roots, func(o *Root) bool {
		return o.Dir == dir && o.state() == r.state() && slices.Equal(o.VarFiles, r.VarFiles)
	}) {
		a.leaveOut(p.shown, "as imported, it has the directory, state and var files of an earlier project; if they differ, declare its root by hand")
		return nil
	}
	a.result.Roots = append(a.result.Roots, r)
	return nil
}

func (a *atlantis) unusable(r *Root, d *directory, branch string) string {
	onBranch, _ := regexp.MatchString(strings.Trim(branch, "/"), a.result.Branch)
	switch {
	case d == nil:
		return r.Dir + " has no Terraform or Terragrunt files"
	case d.included:
		return r.Dir + " holds shared Terragrunt configuration; declare the units below it with --include"
	case !onBranch:
		return fmt.Sprintf("it is for branch %s, and only %s is deployed", branch, a.result.Branch)
	}
	return ""
}

func (a *atlantis) importField(r *Root, f project.Field) {
	value, what := looseyaml.Text(f.Value), r.project.shown+": "+f.Name
	switch f.Name {
	case "name", "dir", "workspace", "workflow", "branch", "depends_on", "execution_order_group":
	case "terraform_version":
		if version := strings.TrimPrefix(value, "v"); exactVersion.MatchString(version) {
			r.Version = version
		} else if value != "" {
			a.lose(what, "it is not an exact version; use required_version")
		}
	case "policy_check":
		r.project.unchecked, a.policies.used = value == "false", a.policies.used || value != "false"
	case "terraform_distribution":
		r.Binary = map[string]string{"opentofu": "tofu", "terraform": "terraform"}[value]
	case "apply_requirements": // review rules, and applying only what is merged, meet these
		for _, name := range looseyaml.Texts(f.Value) {
			if name == "policies_passed" {
				a.policies.used = true
			} else if !slices.Contains([]string{"approved", "mergeable", "undiverged"}, name) {
				a.lose(what+" "+name, "require a CI check in ci.green instead")
			}
		}
	case "autoplan":
		if looseyaml.Text(f.Value.Get("enabled")) == "false" {
			a.lose(what+".enabled", "chant plans every root that a change touches; use --exclude for one that it must not deploy")
		}
		for _, pattern := range looseyaml.Texts(f.Value.Get("when_modified")) {
			a.importPattern(r, pattern)
		}
	default:
		a.loseField(r.project.shown+": ", f)
	}
}

var partialGlobstar = regexp.MustCompile(`\*\*([^/*])`)

// importPattern turns a when_modified pattern into a watch glob. The root's own directory is an input anyway.
func (a *atlantis) importPattern(r *Root, pattern string) {
	glob, what := partialGlobstar.ReplaceAllString(path.Join(r.Dir, pattern), "**/*$1"), r.project.shown+": when_modified "+pattern
	switch {
	case strings.HasPrefix(pattern, "!"):
		a.lose(what, "a root's inputs cannot be excluded")
	case !fs.ValidPath(glob):
		a.lose(what, "it is outside the repository")
	case below(glob, r.Dir):
	case strings.ContainsAny(glob, `[]{}!\`) || strings.Count(glob, "**") != strings.Count("/"+strings.ReplaceAll(glob, "/", "//")+"/", "/**/"):
		a.lose(what, `"watch" allows only *, ? and ** as a whole segment`)
	case !slices.Contains(r.Watch, glob):
		r.Watch = append(r.Watch, glob)
	}
}

// atlantisOrder returns the roots that each root applies after. A root follows the nearest
// lower execution_order_group of its environment.
func (s *scanner) atlantisOrder() map[*Root][]*Root {
	after, byName, groups := map[*Root][]*Root{}, map[string][]*Root{}, map[string]map[int][]*Root{}
	roots := slices.DeleteFunc(slices.Clone(s.result.Roots), func(r *Root) bool { return r.project == nil })
	ordered := false
	for _, r := range roots {
		if groups[r.Env] == nil {
			groups[r.Env] = map[int][]*Root{}
		}
		byName[r.project.name] = append(byName[r.project.name], r)
		groups[r.Env][r.project.group] = append(groups[r.Env][r.project.group], r)
		ordered = ordered || r.project.group != roots[0].project.group
	}
	if ordered && len(groups) > 1 {
		s.lose("execution_order_group between environments", "environments apply independently; the order within each is kept")
	}
	for _, r := range roots {
		for _, name := range r.project.dependsOn {
			if byName[name] == nil {
				s.lose(r.project.shown+": depends_on "+name, "no such project was imported")
			}
			for _, other := range byName[name] {
				if other.Env == r.Env {
					after[r] = append(after[r], other)
				} else {
					s.lose(r.project.shown+": depends_on "+name, "environments apply independently")
				}
			}
		}
		// The groups of units with dependencies are generated from those dependencies.
		numbers := slices.Sorted(maps.Keys(groups[r.Env]))
		if i := slices.Index(numbers, r.project.group); i > 0 && (!r.Terragrunt || len(r.outline.Unit.Dependencies) == 0) {
			after[r] = append(after[r], groups[r.Env][numbers[i-1]]...)
		}
	}
	return after
}

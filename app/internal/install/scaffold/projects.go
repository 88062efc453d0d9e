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

	"github.com/chant-bot/chant/engine/drivers/declare/looseyaml"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/snippet"
)

// importer turns the projects of atlantis.yaml or digger.yml into roots.
type importer struct {
	checkout *checkout
	layout   *layout
	variants *variantFinder
	policies *policyImporter
	result   *findings
	imported map[string]bool // the directories of projects, shared by all importers

	top    *project.Node
	digger bool
	// discover says that directories without a project may be roots, except for the ignored globs.
	discover bool
	ignored  []string
}

// importProjects imports the files that the repository has.
func (s *scanner) importProjects() (all []*importer, err error) {
	s.imported = map[string]bool{}
	for _, names := range [][]string{{"atlantis.yaml", "atlantis.yml"}, {"digger.yml", "digger.yaml"}} {
		i := slices.IndexFunc(names, s.checkout.has)
		if i < 0 {
			continue
		}
		a := &importer{
			checkout: s.checkout, layout: s.layout, variants: s.variants, policies: s.policies, result: s.result,
			imported: s.imported, digger: names[0] == "digger.yml",
		}
		if err := a.read(names[i]); err != nil { // a scan alone would declare other roots and other states
			return nil, fmt.Errorf("%w\ncorrect the file, or move it away to scan without it", err)
		}
		importAll := a.importAtlantis
		if a.digger {
			importAll = a.importDigger
		}
		if err := importAll(); err != nil {
			return nil, err
		}
		all = append(all, a)
	}
	return all, nil
}

func (a *importer) read(file string) error {
	data, err := fs.ReadFile(a.checkout.fsys, file)
	if err != nil {
		return err
	}
	a.top, err = looseyaml.Parse(data, file)
	if err != nil {
		return err
	}
	list := a.top.Get("projects")
	if list != nil && list.Kind != project.Array && list.Kind != project.Null {
		return fmt.Errorf("%s:%d: projects must be a list", file, list.Line)
	}
	a.checkAllRead(data, file, len(looseyaml.List(list)))
	return nil
}

// importListed imports the projects, and reports the fields of the file that are not among those read.
func (a *importer) importListed(read ...string) error {
	a.result.loseOthers("", a.top, read...)
	for _, n := range looseyaml.List(a.top.Get("projects")) {
		for _, dir := range a.dirsOf(n) {
			if err := a.importProject(n, dir); err != nil {
				return err
			}
		}
	}
	return nil
}

func (a *importer) dirsOf(n *project.Node) []string {
	dir := path.Join(".", looseyaml.Text(n.Get("dir")))
	if looseyaml.Text(n.Get("dir")) == "" {
		a.result.leaveOut(fmt.Sprintf("the project on line %d", n.Line), "it has no dir")
		return nil
	}
	if !strings.ContainsAny(dir, "*?") {
		return []string{dir}
	}
	matches := slices.DeleteFunc(slices.Sorted(maps.Keys(a.layout.dirs)), func(other string) bool { return !project.MatchGlob(dir, other) })
	if len(matches) == 0 {
		return []string{dir}
	}
	return matches
}

// importedProject is what a root takes from its project besides its entry.
type importedProject struct {
	name, shown string
	dependsOn   []string
	unchecked   bool // the project turns policy checks off
}

func (a *importer) leavesOut(dir string) bool {
	return !a.discover || slices.ContainsFunc(a.ignored, func(glob string) bool { return project.MatchGlob(glob, dir) })
}

// lose records a setting that cannot be imported.
func (res *findings) lose(what, why string) {
	if f := (Finding{what, why}); !slices.Contains(res.NotCarried, f) {
		res.NotCarried = append(res.NotCarried, f)
	}
}

// loseOthers reports the fields of a mapping that are not among those read.
func (res *findings) loseOthers(owner string, n *project.Node, read ...string) {
	for _, f := range looseyaml.Fields(n) {
		if !slices.Contains(read, f.Name) {
			res.loseField(owner, f)
		}
	}
}

// loseField explains a field that chant has no setting for, unless it is switched off.
func (res *findings) loseField(owner string, f project.Field) {
	if value := looseyaml.Text(f.Value); f.Value.Kind != project.Object && len(looseyaml.List(f.Value)) == 0 || value == "false" {
		return
	}
	res.lose(owner+f.Name, cmp.Or(map[string]string{
		"automerge":                     "chant applies after the merge; use the forge's auto-merge",
		"delete_source_branch_on_merge": "use the forge's setting",
		"parallel_plan":                 "chant runs independent roots in parallel, up to the server's limit",
		"parallel_apply":                "chant runs independent roots in parallel, up to the server's limit",
		"abort_on_execution_order_fail": "a failure always blocks its dependents and the roots of a higher order",
		"repo_locking":                  "pull requests lock nothing; a plan that changed needs a new approval",
		"repo_locks":                    "pull requests lock nothing; a plan that changed needs a new approval",
		"plan_requirements":             "plans need no approval; they run in a sandbox with plan credentials",
		"import_requirements":           "there is no import command; use import blocks",
		"auto_merge":                    "chant applies after the merge; use the forge's auto-merge",
		"pr_locks":                      "pull requests lock nothing; a plan that changed needs a new approval",
		"allow_draft_prs":               snippet.In(res.existing.workspaceFile, snippet.On("x-bot.plan.drafts")).Add(),
		"aws_role_to_assume":            "put the roles in the environment's credentials",
		"aws_cognito_oidc":              "put the roles in the environment's credentials",
		"drift_detection":               "schedule drift checks on the server",
		"exclude_patterns":              "a root's inputs cannot be excluded",
		"filter_regex":                  "mark such values as sensitive in Terraform, or notes will show them",
		"workflow_configuration":        "chant plans each push, and applies after the merge",
		"custom_policy_check":           res.asCommandPolicy(),
	}[f.Name], "chant has no such setting"))
}

func (a *importer) importProject(n *project.Node, dir string) error {
	text := func(name string) string { return looseyaml.Text(n.Get(name)) }
	p := &importedProject{name: text("name"), shown: "project " + cmp.Or(text("name"), dir), dependsOn: looseyaml.Texts(n.Get("depends_on"))}
	r := &Root{Entry: Entry{Dir: dir}, project: p}
	if text("workspace") != "default" {
		r.Workspace, r.label = text("workspace"), text("workspace")
	}
	if p.name == "" && r.Workspace != "" {
		p.shown += " (workspace " + r.Workspace + ")"
	}
	d, known := a.layout.dirs[dir], a.imported[dir]
	a.imported[dir] = true
	if why := a.layout.excluded(dir); why != "" {
		if !known {
			a.result.skip(dir, why)
		}
		a.result.lose(p.shown, why)
		return nil
	}
	if why := a.unusable(r, d, text("branch")); why != "" {
		a.result.leaveOut(p.shown, why)
		return nil
	}
	if !a.result.parses(d.path, d.Problem) {
		return nil
	}
	for _, f := range n.Fields {
		if !a.digger || !a.importDiggerField(r, f) {
			a.importField(r, f)
		}
	}
	if why := a.importWorkflow(r, d, text("workflow")); why != "" {
		a.result.leaveOut(p.shown, why)
		return nil
	}
	if err := a.layout.scanRoot(r); err != nil {
		return err
	}
	if r.Terragrunt && len(r.outline.Unit.Dependencies) > 0 { // its order was generated from those dependencies
		r.Order = 0
	}
	if known && slices.ContainsFunc(a.result.Roots, func(o *Root) bool {
		return o.Dir == dir && o.state() == r.state() && slices.Equal(o.VarFiles, r.VarFiles)
	}) {
		a.result.leaveOut(p.shown, "as imported, it has the directory, state and var files of an earlier project; if they differ, declare its root by hand")
		return nil
	}
	a.result.Roots = append(a.result.Roots, r)
	return nil
}

func (a *importer) unusable(r *Root, d *directory, branch string) string {
	onBranch, _ := regexp.MatchString(strings.Trim(branch, "/"), a.result.Branch)
	if a.digger { // Digger's branch is a name, not a pattern
		onBranch = branch == "" || branch == a.result.Branch
	}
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

var partialGlobstar = regexp.MustCompile(`\*\*([^/*])`)

// importPattern turns a pattern that is relative to dir into a watch glob. The root's own directory is an input anyway.
func (a *importer) importPattern(r *Root, field, dir, pattern string) {
	glob, what := partialGlobstar.ReplaceAllString(path.Join(dir, pattern), "**/*$1"), r.project.shown+": "+field+" "+pattern
	switch {
	case strings.HasPrefix(pattern, "!"):
		a.result.lose(what, "a root's inputs cannot be excluded")
	case !fs.ValidPath(glob):
		a.result.lose(what, "it is outside the repository")
	case below(glob, r.Dir):
	case strings.ContainsAny(glob, `[]{}!\`) || strings.Count(glob, "**") != strings.Count("/"+strings.ReplaceAll(glob, "/", "//")+"/", "/**/"):
		a.result.lose(what, `"watch" allows only *, ? and ** as a whole segment`)
	case !slices.Contains(r.Watch, glob):
		r.Watch = append(r.Watch, glob)
	}
}

func (a *importer) importOrder(r *Root, f project.Field) {
	order, err := strconv.Atoi(cmp.Or(looseyaml.Text(f.Value), "0"))
	if err != nil {
		a.result.lose(r.project.shown+": "+f.Name, `it is not a whole number; set the root's "order"`)
		return
	}
	r.Order = order
}

// importedOrder returns the roots that each project depends on.
func (s *scanner) importedOrder() map[*Root][]*Root {
	const useAfter = `only "after" orders environments`
	after, byName := map[*Root][]*Root{}, map[string][]*Root{}
	envs, orders := map[string]bool{}, map[int]bool{}
	roots := slices.DeleteFunc(slices.Clone(s.result.Roots), func(r *Root) bool { return r.project == nil })
	for _, r := range roots {
		byName[r.project.name] = append(byName[r.project.name], r)
		envs[r.Env] = true
		orders[r.Order] = true
	}
	if len(orders) > 1 && len(envs) > 1 {
		s.result.lose("the order between environments", useAfter)
	}
	for _, r := range roots {
		for _, name := range r.project.dependsOn {
			if byName[name] == nil {
				s.result.lose(r.project.shown+": depends_on "+name, "no such project was imported")
			}
			for _, other := range byName[name] {
				if other.Env == r.Env {
					after[r] = append(after[r], other)
				} else {
					s.result.lose(r.project.shown+": depends_on "+name, useAfter)
				}
			}
		}
	}
	return after
}

package scaffold

import (
	"cmp"
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/chant-bot/chant/engine/drivers/declare"
	"github.com/chant-bot/chant/engine/drivers/tfscan"
	"github.com/chant-bot/chant/engine/lists"
	"github.com/chant-bot/chant/engine/project"
)

// ruleProposer replaces the roots that follow one pattern by a root rule.
type ruleProposer struct {
	checkout *checkout
	existing *existing
	layout   *layout
	result   *findings

	// rules and exclude are the new entries of the config file.
	rules   []ruleEntry
	exclude []string
}

// ruleEntry is an item of terraform.rules.
type ruleEntry struct {
	Match        string   `json:"match"`
	Exclude      []string `json:"exclude,omitempty"`
	Name         string   `json:"name,omitempty"`
	Env          string   `json:"env,omitempty"`
	Dir          string   `json:"dir,omitempty"`
	Workspace    string   `json:"workspace,omitempty"`
	VarFiles     []string `json:"varFiles,omitempty"`
	BackendFiles []string `json:"backendFiles,omitempty"`
	Binary       string   `json:"binary,omitempty"`
	Guess        []string `json:"guess,omitempty"`
}

// proposeRules replaces roots of one shape by a rule. It expands each rule as loading the declaration would, so that a
// rule declares nothing but what was inferred. Later runs leave the rules to the user.
func (rp *ruleProposer) proposeRules() {
	if rp.existing.project.Config != nil {
		return
	}
	rp.excludeNonRoots()
	groups := map[string][]shape{}
	for _, r := range rp.result.added() {
		if r.project == nil && !r.numbered {
			sh := rp.shapeOf(r)
			groups[encode(sh.rule)] = append(groups[encode(sh.rule)], sh)
		}
	}
	var candidates []candidate
	for _, key := range slices.Sorted(maps.Keys(groups)) {
		candidates = append(candidates, generalize(groups[key]))
	}
	// The first rule that matches a path declares it.
	slices.SortStableFunc(candidates, func(a, b candidate) int { return cmp.Compare(b.literals(), a.literals()) })
	tree := rp.ruleTree()
	for _, c := range candidates {
		for _, name := range c.names {
			c.rule.Name = name
			if rp.tryRule(c.rule, tree) {
				break
			}
		}
	}
	for i, rule := range rp.rules { // an explicit root overrides a rule's root, so it needs no exclusion
		rp.rules[i].Exclude = slices.DeleteFunc(rule.Exclude, func(excluded string) bool {
			return slices.ContainsFunc(rp.result.Roots, func(r *Root) bool {
				return r.Rule == "" && r.anchor() == excluded && !strings.HasPrefix(r.labelFile, "../")
			})
		})
	}
}

// excludeNonRoots lists the examples and modules that have a backend or a unit, which a plan would otherwise report.
// It also lists a folder such as _modules, whose later modules a rule would take for roots.
func (rp *ruleProposer) excludeNonRoots() {
	for _, f := range rp.result.Skipped {
		d := rp.layout.dirs[f.What]
		isSample := f.Why == sampleReason || strings.HasPrefix(f.Why, "module")
		if d == nil || !isSample || matchesDir(rp.exclude, d.path) {
			continue
		}
		top := ""
		for dir := d.path; dir != "." && !slices.ContainsFunc(rp.result.Roots, func(r *Root) bool { return below(r.Dir, dir) }); dir = path.Dir(dir) {
			if base := path.Base(dir); top == "" || sampleDir.MatchString(base) || testDir.MatchString(base) || modulesDir.MatchString(base) {
				top = dir
			}
		}
		reported := !d.called && d.Deployable()
		reachable := path.Base(top) != "modules" && modulesDir.MatchString(path.Base(top))
		if top != "" && isGlob(top) && (reported || reachable) {
			rp.exclude = append(rp.exclude, top)
		}
	}
}

// isGlob reports whether a path has no glob characters, so that as a glob it matches only itself.
func isGlob(name string) bool { return !strings.ContainsAny(name, `*?[]{}!\`) }

func (rp *ruleProposer) ruleTree() project.Tree {
	tree := project.Tree{Files: map[string]bool{}, Dirs: map[string]bool{}}
	for _, file := range rp.checkout.survey.Files {
		tree.Files[file] = true
		if path.Base(file) == unitFile || tfscan.IsConfig(file) {
			tree.Dirs[path.Dir(file)] = true
		}
	}
	for dir := range rp.layout.dirs {
		tree.Dirs[dir] = true
	}
	return tree
}

// expand returns the roots that a rule adds to the accepted ones. There are none if a load would refuse it.
func (rp *ruleProposer) expand(rule ruleEntry, tree project.Tree) (roots []project.Root) {
	n, err := declare.Parse([]byte(rp.configText(append(slices.Clip(rp.rules), rule), nil)), "chant.config.json")
	var config *project.Config
	if err == nil {
		config, err = project.ParseConfig(n)
	}
	if err != nil || config.Expand(".", tree, nil) != nil || slices.ContainsFunc(rp.layout.unlistedStacks, config.Terraform.Reaches) {
		return nil
	}
	for _, r := range rp.result.Roots {
		if r.Rule != "" {
			delete(config.Terraform.Roots, r.Name)
		}
	}
	for _, name := range slices.Sorted(maps.Keys(config.Terraform.Roots)) {
		roots = append(roots, config.Terraform.Roots[name])
	}
	return roots
}

// tryRule accepts a rule that declares enough roots, and needs no more exclusions than that.
func (rp *ruleProposer) tryRule(rule ruleEntry, tree project.Tree) bool {
	roots := rp.expand(rule, tree)
	open := rp.withoutRule()
	for _, root := range roots {
		if slices.ContainsFunc(rp.result.Unparsed, func(f Finding) bool { return f.What == root.Dir }) {
			return false // excluding the root would still hide it after its syntax error is fixed
		}
		if open[settingsKey(root)] == nil {
			rule.Exclude = append(rule.Exclude, root.Origin.Path)
		}
	}
	if len(rule.Exclude) > 0 {
		roots = rp.expand(rule, tree)
	}
	covered := map[*Root]string{}
	names := map[string]bool{}
	for _, root := range roots {
		covered[open[settingsKey(root)]] = root.Name
		names[root.Name] = true
	}
	nameTaken := func(r *Root) bool { return covered[r] == "" && names[r.Name] }
	if len(roots) < fewestRoots(rule) || len(roots) < len(rule.Exclude) || len(covered) < len(roots) || covered[nil] != "" || slices.ContainsFunc(rp.result.Roots, nameTaken) {
		return false
	}
	unnamed := rule
	unnamed.Name = ""
	if slices.EqualFunc(roots, rp.expand(unnamed, tree), func(a, b project.Root) bool { return a.Name == b.Name && a.Origin.Path == b.Origin.Path }) {
		rule = unnamed
	}
	for r, name := range covered {
		r.Name, r.Rule, rule.Guess = name, rule.Match, lists.Union(rule.Guess, r.Guess)
	}
	slices.Sort(rule.Guess)
	rp.rules = append(rp.rules, rule)
	return true
}

// withoutRule returns the roots that a rule may still declare, by settingsKey.
func (rp *ruleProposer) withoutRule() map[string]*Root {
	roots := map[string]*Root{}
	for _, r := range slices.Backward(rp.result.Roots) {
		if r.Rule == "" && r.project == nil {
			roots[settingsKey(project.Root{Dir: r.Dir, Env: rp.existing.envField(r), Workspace: r.Workspace, Binary: r.Binary, VarFiles: r.VarFiles, BackendFiles: r.BackendFiles})] = r
		}
	}
	return roots
}

func settingsKey(r project.Root) string {
	return strings.Join(slices.Concat([]string{r.Dir, r.Env, r.Workspace, r.Binary}, r.VarFiles, []string{""}, r.BackendFiles), "\x00")
}

// configText is a new chant.config.json.
func (rp *ruleProposer) configText(rules []ruleEntry, roots []string) string {
	fields := []string{member("plainRoots", "true")}
	if len(rp.exclude) > 0 {
		fields = append(fields, member("exclude", encode(rp.exclude)))
	}
	if len(rules) > 0 {
		items := make([]string, len(rules))
		for i, rule := range rules {
			items[i] = encode(rule)
		}
		fields = append(fields, member("rules", block("[]", "    ", items...)))
	}
	if len(roots) > 0 {
		fields = append(fields, member("roots", block("{}", "    ", roots...)))
	}
	return block("{}", "", member("terraform", block("{}", "  ", fields...))) + "\n"
}

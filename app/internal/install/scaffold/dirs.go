package scaffold

import (
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"
	"sync"

	"github.com/chant-bot/chant/engine/drivers/tfscan"
	"github.com/chant-bot/chant/engine/project"
)

// layout knows what each directory holds, and which environment its path names.
type layout struct {
	checkout *checkout
	existing *existing
	result   *findings
	// include and exclude are the globs of the Options.
	include, exclude []string

	dirs           map[string]*directory
	loose          map[string][]string // var and backend files, by the directory that may use them
	families       map[string]bool     // see family: directories that differ only in an environment's name
	wrappers       map[string]wrapping // by the directory that they serve
	unlistedStacks []string            // Terragrunt stacks whose units cannot be determined
}

const (
	unitFile     = "terragrunt.hcl"
	sampleReason = "example, template or test"
)

// directory holds Terraform or Terragrunt configuration.
type directory struct {
	*tfscan.Outline

	path string
	// called says that another directory calls it as a module, sourced that a unit uses it
	// as its source, and included that a unit includes its terragrunt.hcl.
	called, sourced, included bool
	copied                    bool // a Terragrunt stack copies it
	linked                    bool // another directory has a link to one of its .tf files
	usesTofu                  func() bool
}

var (
	cacheDir   = regexp.MustCompile(`(^|/)(\.terraform(\.d)?|\.terragrunt-(cache|stack)|\.external_modules|\.cache|\.?venv|node_modules|vendor|cdktf\.out)/`)
	sampleDir  = regexp.MustCompile(`(?i)(^|/)[._]*(examples?|samples?|fixtures?|test[-_]?(data|fixtures?)|templates?|skeleton|boilerplate|archived?|deprecated)(/|$)`)
	testDir    = regexp.MustCompile(`(?i)^((?:.*/)?[._]*(?:tests?|e2e|spec))(/|$)`)
	modulesDir = regexp.MustCompile(`(?i)(^|/)([._]*module|([^/]*[-_.])?modules)(/|$)`)
)

func (lay *layout) sortedDirs() []*directory {
	return slices.SortedFunc(maps.Values(lay.dirs), func(a, b *directory) int { return strings.Compare(a.path, b.path) })
}

func (lay *layout) scanDirs() error {
	lay.dirs = map[string]*directory{}
	for _, file := range lay.checkout.survey.Files {
		switch dir, name := path.Dir(file), path.Base(file); {
		case cacheDir.MatchString(file):
		case name == unitFile+".json":
			lay.result.skip(dir, name+" is not supported")
		case name == unitFile, tfscan.IsConfig(file):
			lay.dirs[dir] = &directory{path: dir}
		}
	}
	if err := lay.addStackUnits(); err != nil {
		return err
	}
	for _, d := range lay.sortedDirs() {
		var err error
		d.Outline, err = lay.checkout.tree.Outline(tfscan.Request{Root: project.Root{Dir: d.path}})
		if err != nil {
			return err
		}
		d.usesTofu = sync.OnceValue(func() bool { return lay.usesTofu(d.path) })
		lay.markUsed(d)
	}
	lay.markLinked()
	maps.DeleteFunc(lay.dirs, func(_ string, d *directory) bool { return lay.checkout.onlySettings(d) })
	lay.indexFamilies(maps.Keys(lay.dirs))
	lay.indexLooseFiles()
	return nil
}

func (lay *layout) markUsed(user *directory) {
	for _, dir := range user.Modules {
		if d := lay.dirs[dir]; d != nil {
			d.called, d.sourced = true, d.sourced || user.Unit != nil
		}
	}
	if user.Unit == nil {
		return
	}
	for _, file := range user.Inputs.Files() {
		if d := lay.dirs[path.Dir(file)]; d != nil && d != user && path.Base(file) == unitFile && (below(user.path, d.path) || slices.Contains(user.Unit.Includes, file)) {
			d.included = true
		}
	}
}

func (lay *layout) markLinked() {
	for _, file := range lay.checkout.survey.Files {
		from := path.Dir(file)
		if !tfscan.IsConfig(file) || lay.dirs[from] == nil {
			continue
		}
		target, err := fs.ReadLink(lay.checkout.fsys, file)
		if d := lay.dirs[path.Join(from, path.Dir(target))]; err == nil && !path.IsAbs(target) && d != nil && d.path != from {
			d.linked = true
		}
	}
}

// onlyShares reports whether a directory only holds files that others link to, and has no state of its own.
func (lay *layout) onlyShares(d *directory) bool {
	stateless := d.State.InCheckout() || len(d.BackendLacks) > 0
	return d.linked && (d.Backend == "" || stateless && len(lay.loose[d.path]) == 0 && envOfLabel(path.Base(d.path)) == "")
}

func below(dir, top string) bool { return top == "." || strings.HasPrefix(dir+"/", top+"/") }

func matchesDir(globs []string, dir string) bool {
	return slices.ContainsFunc(globs, func(glob string) bool { return project.MatchGlob(path.Join(glob, "**"), dir) })
}

// checkGlobs refuses a flag that would have no effect, which is usually mistyped.
func (s *scanner) checkGlobs() error {
	var errs []error
	for _, glob := range s.layout.include {
		matches := func(dir string) bool { return matchesDir([]string{glob}, dir) }
		if !slices.ContainsFunc(slices.Collect(maps.Keys(s.layout.dirs)), matches) && !s.includesManifests(matches) {
			errs = append(errs, fmt.Errorf("--include %q matches no directory with Terraform or Terragrunt files", glob))
		}
	}
	for _, glob := range s.layout.exclude {
		matches := func(file string) bool { return matchesDir([]string{glob}, path.Dir(file)) }
		if !slices.Contains(s.existing.exclude, glob) && !slices.ContainsFunc(s.checkout.survey.Files, matches) {
			errs = append(errs, fmt.Errorf("--exclude %q matches no directory", glob))
		}
	}
	if len(errs) > 0 {
		return fmt.Errorf("%w\nnothing was written; give paths from the top of the repository, to directories that git does not ignore", errors.Join(errs...))
	}
	return nil
}

func (lay *layout) matchesExclude(dir string) bool {
	return matchesDir(lay.exclude, dir) || (matchesDir(lay.existing.exclude, dir) || lay.existing.byDir[dir] == nil && lay.existing.project.Excludes(dir)) && !matchesDir(lay.include, dir)
}

// keepExcludedAsDeclared drops the new roots in excluded directories, and warns about the roots that are already
// declared there.
func (s *scanner) keepExcludedAsDeclared() {
	s.result.Roots = slices.DeleteFunc(s.result.Roots, func(r *Root) bool {
		return s.result.drops(r, !r.Declared && (s.layout.matchesExclude(r.Dir) || s.layout.matchesExclude(r.anchor())), "excluded")
	})
	roots := s.existing.project.Roots
	for _, name := range slices.Sorted(maps.Keys(roots)) {
		if s.layout.matchesExclude(roots[name].Dir) && roots[name].Origin.Rule == "" {
			s.result.warn("still-declared", "These roots match an exclusion but stay declared, so chant still plans and applies them. To drop them, delete their entries from "+s.existing.configFile+".", name)
		}
	}
}

// excluded says why a directory must not be declared, whatever it holds.
func (lay *layout) excluded(dir string) string {
	switch {
	case lay.matchesExclude(dir) && lay.existing.byDir[dir] == nil:
		return "excluded"
	case strings.ContainsAny(dir, `:\`) || strings.ContainsFunc(dir, func(r rune) bool { return r < ' ' }):
		return "its name has a character that a root's dir cannot have"
	case lay.ofAnotherProject(dir):
		return "part of another project of the workspace"
	}
	return ""
}

// isSample reports whether a directory holds examples or tests. It tells tests from an environment named "test" by the
// directories around them.
func (lay *layout) isSample(dir string) bool {
	if m := testDir.FindStringSubmatch(dir); m != nil {
		if key, _ := family(m[1]); !lay.families[key] && !isEnvParent(path.Base(path.Dir(m[1]))) {
			return true
		}
	}
	return sampleDir.MatchString(dir)
}

// isAccount reports whether a directory is a real environment although it has a name like "example".
func (lay *layout) isAccount(d *directory) bool {
	return isEnvParent(path.Base(path.Dir(d.path))) && !lay.isSample(path.Dir(d.path)) && d.State.Exact() && !d.State.InCheckout()
}

// deployable reports whether a directory is a root even if it is among modules.
func (lay *layout) deployable(d *directory) bool {
	return d.Backend != "" && (d.State.Resolved() || d.Configures) || d.Configures && lay.envOfPath(d.path) != ""
}

// notRoot says why a directory is not a root, or returns "".
func (lay *layout) notRoot(d *directory) string {
	forced := matchesDir(lay.include, d.path) || lay.existing.byDir[d.path] != nil
	switch why := lay.excluded(d.path); {
	case why != "":
		return why
	case slices.Contains(lay.include, d.path), lay.existing.byDir[d.path] != nil:
		return ""
	case !forced && lay.isSample(d.path) && !lay.isAccount(d):
		return sampleReason
	case d.copied, d.Unit != nil && d.Unit.Template:
		return stackTemplate
	case d.Unit != nil:
		if d.Problem == "" && (d.included || d.Unit.Empty && !d.Declares && len(d.Modules) == 0) {
			return "shared Terragrunt configuration"
		}
		return ""
	case d.sourced, d.called && d.Backend == "", modulesDir.MatchString(d.path) && !lay.deployable(d):
		return "module"
	case lay.onlyShares(d):
		return "module: other directories link to its files"
	case d.Problem != "":
		return ""
	case !d.Declares:
		return "declares no resource, module or output"
	case d.Backend == "" && !d.Configures && len(d.Unset) > 0 && len(lay.loose[d.path]) == 0:
		return "module: it needs variables, and has no backend or provider block"
	}
	return ""
}

package scanning

import (
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/engine/deployable"
	"github.com/chant-bot/chant/engine/drivers/tfscan"
)

// UsedDirs returns the directories of roots, and of the local modules that they use.
func (s *Scan) UsedDirs() map[string]bool {
	used := make(map[string]bool, len(s.Roots))
	for _, p := range s.Checkout.Workspace.Projects {
		for _, root := range p.Roots {
			used[path.Join(p.Dir, root.Dir)] = true
		}
	}
	for _, root := range s.Roots {
		for _, dir := range root.Uses {
			used[dir] = true
		}
	}
	return used
}

// AccountsFor returns a function that reports whether a directory is used by a root, is excluded, or belongs to another
// project.
func (s *Scan) AccountsFor() func(dir string) bool {
	w := s.Checkout.Workspace
	used := s.UsedDirs()
	return func(dir string) bool {
		owner, _ := w.Declaration.ProjectOf(dir)
		inOtherProject := owner.Dir != "" && owner.Dir != s.Project.Dir
		inOther := slices.ContainsFunc(w.Others, func(other string) bool { return strings.HasPrefix(dir+"/", other+"/") })
		return used[dir] || s.Project.Excludes(dir) || inOther || inOtherProject
	}
}

// UndeclaredDirs returns the directories of the files that have a backend or a Terragrunt unit, but that no project
// uses or excludes.
func (s *Scan) UndeclaredDirs(files []string) ([]string, error) {
	return s.DeployableDirs(files, s.AccountsFor())
}

// DeployableDirs returns the directories of the files that have a backend or a Terragrunt unit, except those for which
// accounted is true.
func (s *Scan) DeployableDirs(files []string, accounted func(dir string) bool) ([]string, error) {
	found := map[string]bool{}
	seen := map[string]bool{}
	for _, file := range files {
		known := seen[path.Dir(file)] || accounted(path.Dir(file))
		if known && path.Base(file) != tfscan.StackFile { // a stack generates units in other directories
			continue
		}
		dirs, err := s.Tree.Deployable(file)
		if err != nil {
			return nil, err
		}
		seen[path.Dir(file)] = seen[path.Dir(file)] || len(dirs) > 0 || tfscan.IsConfig(file)
		for _, dir := range slices.DeleteFunc(dirs, accounted) {
			found[dir] = true
		}
	}
	return slices.Sorted(maps.Keys(found)), nil
}

// AllUndeclaredDirs is UndeclaredDirs for every file of the project.
func (s *Scan) AllUndeclaredDirs() ([]string, error) {
	all, err := s.Tree.Paths(s.Project.Dir)
	if err != nil {
		return nil, err
	}
	return s.UndeclaredDirs(all.Files())
}

// UndeclaredMessage names directories that should be roots, and tells how to declare them.
func (s *Scan) UndeclaredMessage(dirs []string) string {
	const shown = 20
	names := strings.Join(dirs[:min(len(dirs), shown)], ", ")
	if len(dirs) > shown {
		names += fmt.Sprintf(" and %d more", len(dirs)-shown)
	}
	block := deployable.NewRoots(s.Checkout.Workspace.Declaration, s.Project, dirs[:min(len(dirs), shown)])
	advice := block.Add()
	if note.Text(block.JSON()) != "`"+block.JSON()+"`" { // a pull request comment would shorten or mask the block
		advice = "add the block that `chant workspace check` prints to " + block.File
	}
	return fmt.Sprintf("no root is declared for %s, where there is a backend or a Terragrunt unit, so nothing plans or applies it; "+
		"declare it with a rule, list it in terraform.exclude, or %s", names, advice)
}

// UnusedVarFileWarnings warns about the var and backend files that no root uses, although a root rule matches a file in
// the same directory. Their names probably have a typo.
func (s *Scan) UnusedVarFileWarnings(files []string) (warnings []string) {
	p := s.Project
	passed := map[string]bool{}
	matchedIn := map[string]bool{}
	files = slices.DeleteFunc(slices.Clone(files), func(file string) bool { return !tfscan.IsVariantFile(file) })
	if len(files) == 0 {
		return nil
	}
	for name, root := range p.Roots {
		for _, file := range slices.Concat(root.VarFiles, root.BackendFiles) {
			passed[path.Join(p.Dir, root.Dir, file)] = true
		}
		if tfscan.IsVariantFile(root.Origin.Path) && s.UnitOf(name) == nil && !root.Hooks.Any() { // Terragrunt and hooks can pass a var file by themselves
			matchedIn[path.Dir(AnchorOf(p, root))] = true
		}
	}
	for _, file := range files {
		if matchedIn[path.Dir(file)] && !passed[file] && !p.Excludes(file) && exists(s.Checkout, file) {
			warnings = append(warnings, fmt.Sprintf(`no root passes %s to Terraform; correct its name or the rule's "varFiles" or "backendFiles", or list it in terraform.exclude`, file))
		}
	}
	return warnings
}

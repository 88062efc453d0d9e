package scanning

import (
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/chant-bot/chant/app/internal/rules/deployable"
	"github.com/chant-bot/chant/app/internal/source/tfscan"
	"github.com/chant-bot/chant/comments/note"
)

// UsedDirs are those of roots, and those that they use.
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

// AccountsFor reports whether a directory is used, is excluded, or is another project's.
func (s *Scan) AccountsFor() func(dir string) bool {
	w, used := s.Checkout.Workspace, s.UsedDirs()
	return func(dir string) bool {
		member, _ := w.Declaration.MemberOf(dir)
		inOther := slices.ContainsFunc(w.Others, func(other string) bool { return strings.HasPrefix(dir+"/", other+"/") })
		return used[dir] || s.Project.Excludes(dir) || inOther || member.Dir != "" && member.Dir != s.Project.Dir
	}
}

// UndeclaredDirs returns the directories of some files that have a backend or a unit, and that nothing accounts for.
func (s *Scan) UndeclaredDirs(files []string) ([]string, error) {
	return s.DeployableDirs(files, s.AccountsFor())
}

func (s *Scan) DeployableDirs(files []string, accounted func(dir string) bool) ([]string, error) {
	found, seen := map[string]bool{}, map[string]bool{}
	for _, file := range files {
		if dir := path.Dir(file); path.Base(file) != tfscan.StackFile && (seen[dir] || accounted(dir)) {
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

func (s *Scan) AllUndeclaredDirs() ([]string, error) {
	all, err := s.Tree.Paths(s.Project.Dir)
	if err != nil {
		return nil, err
	}
	return s.UndeclaredDirs(all.Files())
}

func (s *Scan) UndeclaredMessage(dirs []string) string {
	const shown = 20
	names := strings.Join(dirs[:min(len(dirs), shown)], ", ")
	if len(dirs) > shown {
		names += fmt.Sprintf(" and %d more", len(dirs)-shown)
	}
	block := deployable.NewRoots(s.Checkout.Workspace.Declaration, s.Project, dirs[:min(len(dirs), shown)])
	advice := block.Add()
	if note.Text(block.JSON()) != "`"+block.JSON()+"`" { // a note would shorten it, or hide a part
		advice = "add the block that `chant workspace check` prints to " + block.File
	}
	return fmt.Sprintf("no root is declared for %s, where there is a backend or a Terragrunt unit, so nothing plans or applies it; "+
		"declare it with a rule, list it in terraform.exclude, or %s", names, advice)
}

// UnusedVarFileWarnings warns about the var and backend files among some that a rule was probably meant to pass: it matches
// them or a file beside them, and no root has them.
func (s *Scan) UnusedVarFileWarnings(files []string) (warnings []string) {
	p, passed, matchedIn := s.Project, map[string]bool{}, map[string]bool{}
	files = slices.DeleteFunc(slices.Clone(files), func(file string) bool { return !tfscan.IsVariantFile(file) })
	if len(files) == 0 {
		return nil
	}
	for name, root := range p.Roots {
		for _, file := range slices.Concat(root.VarFiles, root.BackendFiles) {
			passed[path.Join(p.Dir, root.Dir, file)] = true
		}
		if tfscan.IsVariantFile(root.Origin.Path) && s.UnitOf(name) == nil && !root.Hooks.Any() { // those can pass it themselves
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

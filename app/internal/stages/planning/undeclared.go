package planning

import (
	"context"
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/chant-bot/chant/app/internal/rules/deployable"
	"github.com/chant-bot/chant/app/internal/source/repository"
	"github.com/chant-bot/chant/app/internal/source/tfscan"
	"github.com/chant-bot/chant/app/internal/util/failure"
	"github.com/chant-bot/chant/comments/note"
)

// usedDirs are those of roots, and those that they use.
func (s *scanned) usedDirs() map[string]bool {
	used := make(map[string]bool, len(s.roots))
	for _, p := range s.checkout.Workspace.Projects {
		for _, root := range p.Roots {
			used[path.Join(p.Dir, root.Dir)] = true
		}
	}
	for _, root := range s.roots {
		for _, dir := range root.Uses {
			used[dir] = true
		}
	}
	return used
}

// accountsFor reports whether a directory is used, is excluded, or is another project's.
func (s *scanned) accountsFor() func(dir string) bool {
	w, used := s.checkout.Workspace, s.usedDirs()
	return func(dir string) bool {
		member, _ := w.Declaration.MemberOf(dir)
		inOther := slices.ContainsFunc(w.Others, func(other string) bool { return strings.HasPrefix(dir+"/", other+"/") })
		return used[dir] || s.project.Excludes(dir) || inOther || member.Dir != "" && member.Dir != s.project.Dir
	}
}

// undeclared returns the directories of some files that have a backend or a unit, and that nothing accounts for.
func (s *scanned) undeclared(files []string) ([]string, error) {
	return s.deployable(files, s.accountsFor())
}

func (s *scanned) deployable(files []string, accounted func(dir string) bool) ([]string, error) {
	found, seen := map[string]bool{}, map[string]bool{}
	for _, file := range files {
		if dir := path.Dir(file); path.Base(file) != tfscan.StackFile && (seen[dir] || accounted(dir)) {
			continue
		}
		dirs, err := s.tree.Deployable(file)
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

// checkUndeclared finds the signed gates and the roots that lack a declaration.
func (in PlanInput) checkUndeclared(ctx context.Context) ([]string, error) {
	ofGates, err := in.checkSignedGates(ctx)
	if err != nil {
		return nil, err
	}
	ofRoots, err := in.checkUndeclaredRoots(ctx)
	return append(ofRoots, ofGates...), err
}

// checkUndeclaredRoots names the roots that a change has and the project lacks. With rules, that fails a pull request.
// An apply warns, and leaves the rest to RefuseLeftOut.
func (in PlanInput) checkUndeclaredRoots(ctx context.Context) (warnings []string, err error) {
	if !in.tracksStates() || in.Only != nil {
		return nil, nil
	}
	files, err := in.changedFiles(ctx, in.Base)
	if err != nil || !touchesAny(in.Paths, files) {
		return nil, err
	}
	s := in.scope
	warnings = s.unpassed(files)
	files = s.withLeftDirs(files)
	dirs, err := s.undeclared(files)
	if len(dirs) > 0 && s.project.HasRootRules() && in.Onto != "" {
		return nil, failure.Refusef("%s", s.undeclaredMessage(dirs))
	}
	if err == nil && in.isFirstDeclaration(ctx) { // roots may have been merged since it was written
		dirs, err = s.allUndeclared()
	}
	if len(dirs) > 0 {
		warnings = append(warnings, s.undeclaredMessage(dirs))
	}
	if s.project.Config != nil && slices.Contains(files, s.project.Config.File) {
		warnings = append(warnings, s.project.RootRuleWarnings()...)
	}
	return warnings, err
}

// withLeftDirs adds files that stand for the roots which an edit of the rules leaves in place.
func (s *scope) withLeftDirs(files []string) []string {
	for _, dir := range s.leftDirs {
		files = append(files, path.Join(dir, "main.tf"), path.Join(dir, tfscan.StackFile))
	}
	return files
}

// isFirstDeclaration reports whether the plan is of a pull request into a branch that has none.
func (in PlanInput) isFirstDeclaration(ctx context.Context) bool {
	if in.Onto == "" {
		return false
	}
	declared, err := repository.Declared(ctx, in.Site.Clone, in.Onto)
	return err == nil && !declared
}

func (s *scanned) allUndeclared() ([]string, error) {
	all, err := s.tree.Paths(s.project.Dir)
	if err != nil {
		return nil, err
	}
	return s.undeclared(all.Files())
}

func (s *scanned) undeclaredMessage(dirs []string) string {
	const shown = 20
	names := strings.Join(dirs[:min(len(dirs), shown)], ", ")
	if len(dirs) > shown {
		names += fmt.Sprintf(" and %d more", len(dirs)-shown)
	}
	block := deployable.NewRoots(s.checkout.Workspace.Declaration, s.project, dirs[:min(len(dirs), shown)])
	advice := block.Add()
	if note.Text(block.JSON()) != "`"+block.JSON()+"`" { // a note would shorten it, or hide a part
		advice = "add the block that `chant workspace check` prints to " + block.File
	}
	return fmt.Sprintf("no root is declared for %s, where there is a backend or a Terragrunt unit, so nothing plans or applies it; "+
		"declare it with a rule, list it in terraform.exclude, or %s", names, advice)
}

// mayAddRoot judges a change by the text of its files, for a caller that has only the earlier checkout.
func (in PlanInput) mayAddRoot(ctx context.Context, files []string) bool {
	accounted := in.scope.accountsFor()
	return slices.ContainsFunc(files, func(file string) bool {
		switch {
		case accounted(path.Dir(file)):
			return false
		case !tfscan.IsConfig(file):
			return path.Base(file) == "terragrunt.hcl" || path.Base(file) == tfscan.StackFile
		}
		text, _, err := in.Site.Clone.ReadFile(ctx, in.Head, file)
		return err != nil || tfscan.MayHaveBackend(text) // a link may lead to one
	})
}

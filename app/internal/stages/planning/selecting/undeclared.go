package selecting

import (
	"context"
	"path"
	"slices"

	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/app/internal/stages/planning/scanning"
	"github.com/chant-bot/chant/engine/drivers/declare"
	"github.com/chant-bot/chant/engine/drivers/tfscan"
	"github.com/chant-bot/chant/engine/project"
)

// CheckUndeclared finds the roots that a change touches and the gates that identity.gates names, where those are not
// declared.
func (sel Selector) CheckUndeclared(ctx context.Context) ([]string, error) {
	ofGates, err := sel.checkSignedGates(ctx)
	if err != nil {
		return nil, err
	}
	ofRoots, err := sel.checkUndeclaredRoots(ctx)
	return append(ofRoots, ofGates...), err
}

// checkUndeclaredRoots warns about changed directories that have a backend but are not declared as roots. If the
// project has root rules, that fails a pull request instead. An apply refuses such a merge in RefuseLeftOut.
func (sel Selector) checkUndeclaredRoots(ctx context.Context) (warnings []string, err error) {
	if !sel.Scope.History.TracksStates() || sel.Partial {
		return nil, nil
	}
	files, err := sel.changedFiles(ctx, sel.Base)
	if err != nil || !scanning.TouchesAny(sel.Paths, files) {
		return nil, err
	}
	s := sel.Scope
	warnings = s.UnusedVarFileWarnings(files)
	files = sel.Left.WithDirs(files)
	dirs, err := s.UndeclaredDirs(files)
	if len(dirs) > 0 && s.Project.HasRootRules() && sel.Scope.Onto != "" {
		return nil, repository.Refusef("%s", s.UndeclaredMessage(dirs))
	}
	if err == nil && sel.isFirstDeclaration(ctx) { // check all directories: the base may have gained roots
		dirs, err = s.AllUndeclaredDirs()
	}
	if len(dirs) > 0 {
		warnings = append(warnings, s.UndeclaredMessage(dirs))
	}
	if s.Project.Config != nil && slices.Contains(files, s.Project.Config.File) {
		warnings = append(warnings, s.Project.RootRuleWarnings()...)
	}
	return warnings, err
}

// isFirstDeclaration reports whether the plan is of a pull request into a branch that has no declaration yet.
func (sel Selector) isFirstDeclaration(ctx context.Context) bool {
	if sel.Scope.Onto == "" {
		return false
	}
	declared, err := repository.Declared(ctx, sel.Scope.Client.Clone, sel.Scope.Onto)
	return err == nil && !declared
}

// MayAddRoot reports whether changed files may add a root. It reads them from git, for a caller that has checked out
// only the earlier commit.
func (sel Selector) MayAddRoot(ctx context.Context, files []string) bool {
	accounted := sel.Scope.AccountsFor()
	return slices.ContainsFunc(files, func(file string) bool {
		switch {
		case accounted(path.Dir(file)):
			return false
		case !tfscan.IsConfig(file):
			return path.Base(file) == "terragrunt.hcl" || path.Base(file) == tfscan.StackFile
		}
		text, _, err := sel.Scope.Client.Clone.ReadFile(ctx, sel.Head, file)
		return err != nil || tfscan.MayHaveBackend(text) // an unreadable file may be a link to a backend
	})
}

// checkSignedGates refuses an entry of identity.gates that names no gate, because it would protect nothing. A pull
// request is judged by its merge result, and an apply by the branch's tip, so that a correction takes effect at once.
// An entry that does not look like a typo may name a gate that a flag creates, so it fails only pull requests that edit
// a declaration or an Op.
func (sel Selector) checkSignedGates(ctx context.Context) (warnings []string, err error) {
	if sel.Scope.Checkout == nil || sel.Scope.Checkout.Workspace == nil || !sel.Scope.Checkout.Workspace.Declaration.Identity.NeedsSigners() {
		return nil, nil
	}
	w := *sel.Scope.Checkout.Workspace
	applies := sel.Scope.Onto == "" && sel.Scope.ForApply && sel.Scope.Env.DeclaredAt != ""
	if applies {
		w.Declaration, err = sel.Scope.Client.Declaration(ctx, sel.Scope.Env.DeclaredAt)
		if err != nil {
			return nil, err
		}
	}
	gates := declare.UndeclaredGates(sel.Scope.Checkout.Dir, &w, sel.Scope.Env.Gate, sel.Scope.Env.WaveGate)
	var edited []string
	if len(gates) > 0 && sel.Scope.Onto != "" {
		edited, err = sel.Scope.Client.Clone.ChangedFiles(ctx, sel.Scope.Onto, sel.Scope.Checkout.Commit)
		if err != nil {
			return nil, err
		}
	}
	declares := slices.ContainsFunc(edited, project.IsDeclaration) || scanning.TouchesAny([]string{"**/*.op.*"}, edited)
	strict := applies || sel.Scope.Onto != ""
	for _, gate := range gates {
		typo := gate.Misspelt && strict
		if declares || typo {
			return nil, repository.Refusef("%s", gate.Problem)
		}
		warnings = append(warnings, gate.String())
	}
	return warnings, nil
}

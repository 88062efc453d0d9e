package planning

import (
	"context"

	"github.com/chant-bot/chant/app/internal/host/stage"
)

// Survey is NewSession for looking at a project. It reads neither the ledger nor another branch.
func Survey(ctx context.Context, st *stage.Stage, in PlanInput) (*Session, error) {
	in.survey = true
	return NewSession(ctx, st, in, nil)
}

// StateOf describes where a root's state is, as far as its files tell.
func (s *Session) StateOf(root string) string { return s.Scope.Roots[root].ShownState() }

// SyntaxErrorOf returns the first one in a root's own Terraform files, or "".
func (s *Session) SyntaxErrorOf(root string) string { return s.Scope.Roots[root].Unparsed }

// Undeclared returns every directory of the project that has a backend or a unit and is neither a root nor
// excluded, and warnings about the files that no root passes.
func (s *Session) Undeclared() (dirs, warnings []string, err error) {
	all, err := s.Scope.Tree.Paths(s.in.Project.Dir)
	if err != nil {
		return nil, nil, err
	}
	dirs, err = s.Scope.UndeclaredDirs(all.Files())
	return dirs, s.Scope.UnusedVarFileWarnings(all.Files()), err
}

package planning

import (
	"context"

	"github.com/chant-bot/chant/app/internal/host/stage"
)

// Survey is like NewSession, for commands that only list a project. It reads neither the ledger nor another branch.
func Survey(ctx context.Context, st *stage.Stage, in PlanInput) (*Session, error) {
	in.survey = true
	return NewSession(ctx, st, in, nil)
}

// StateOf describes where a root's state is, as far as its files tell.
func (s *Session) StateOf(root string) string { return s.Scope.Roots[root].ShownState() }

// SyntaxErrorOf returns the first syntax error in a root's own Terraform files, or "".
func (s *Session) SyntaxErrorOf(root string) string { return s.Scope.Roots[root].Unparsed }

// Undeclared returns the directories that have a backend or a Terragrunt unit, but are neither declared as roots nor
// excluded. It also warns about var files that no root uses.
func (s *Session) Undeclared() (dirs, warnings []string, err error) {
	all, err := s.Scope.Tree.Paths(s.in.Project.Dir)
	if err != nil {
		return nil, nil, err
	}
	dirs, err = s.Scope.UndeclaredDirs(all.Files())
	return dirs, s.Scope.UnusedVarFileWarnings(all.Files()), err
}

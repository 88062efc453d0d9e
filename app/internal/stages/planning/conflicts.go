package planning

import (
	"context"
	"fmt"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/chant-bot/chant/app/internal/host/stage"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/app/internal/stages/planning/scanning"
	"github.com/chant-bot/chant/engine/project"
)

// checkoutFiles are the files that affect what git puts in a checkout.
var checkoutFiles = []string{".gitattributes", ".gitmodules", ".lfsconfig"}

// checkConflicts refuses a merge if its conflicts could change a plan, in any environment or project. It checks the
// base and the head too, because a conflict can hide a root that only one of them has.
func (in PullInput) checkConflicts(ctx context.Context, st *stage.Stage, merged string, conflicts []string) error {
	if len(conflicts) == 0 {
		return nil
	}
	refusal := repository.Refusef("does not merge into %s: conflict in %s; merge or rebase the branch and push", in.BaseBranch, strings.Join(conflicts, ", "))
	if slices.ContainsFunc(conflicts, func(file string) bool {
		return project.IsDeclaration(file) || slices.Contains(checkoutFiles, path.Base(file))
	}) {
		return refusal
	}
	for _, commit := range []string{merged, in.BaseTip, in.Head} {
		read, err := in.readsAny(ctx, st, commit, conflicts)
		switch invalid := repository.ForUser(err) != nil; {
		case read, invalid && commit == merged:
			return refusal
		case err != nil && !invalid: // ignore an invalid base or head: the merge result is valid
			return err
		}
	}
	return nil
}

// readsAny reports whether any of the files is an input of a step, or a declaration, at a commit.
func (in PullInput) readsAny(ctx context.Context, st *stage.Stage, commit string, files []string) (bool, error) {
	checkout, release, err := repository.Borrow(ctx, in.Client, commit, filepath.Join(in.Dir, "conflicts"))
	if err != nil {
		return false, err
	}
	defer release()
	envs := checkout.Workspace.Declaration.EnvsOf(in.BaseBranch, st.DefaultEnv)
	if len(envs) == 0 { // the base may declare environments that this commit lacks
		envs = []project.Env{{Name: st.DefaultEnv}}
	}
	for _, at := range (PullInput{}).wanted(envs, checkout.Workspace.Projects) {
		scanner := scanning.Scanner{Env: at.env, Kinds: st.Kinds}
		s, err := scanner.Scan(checkout, at.project)
		if err != nil {
			return false, err
		}
		if declares, err := s.HasDeclarationAmong(files); err != nil || declares || s.HasInputAmong(files) {
			return err == nil, err
		}
	}
	return false, nil
}

// conflictWarnings describes conflicts that affect no plan. It names the base's commit, so that it stays true when the
// branch moves.
func (in PullInput) conflictWarnings(conflicts []string) []string {
	if len(conflicts) == 0 {
		return nil
	}
	const most = 5
	names := strings.Join(conflicts[:min(len(conflicts), most)], ", ")
	if len(conflicts) > most {
		names += fmt.Sprintf(" and %d more", len(conflicts)-most)
	}
	return []string{fmt.Sprintf("this branch has a conflict with %s at %s, in %s, which no plan reads; merge or rebase the branch and push",
		in.BaseBranch, project.Short(in.BaseTip), names)}
}

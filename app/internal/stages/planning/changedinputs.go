package planning

import (
	"cmp"
	"context"
	"errors"
	"os"
	"path"
	"path/filepath"
	"slices"
	"sync"

	"github.com/chant-bot/chant/app/internal/guards/history"
	"github.com/chant-bot/chant/app/internal/host/stage"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/app/internal/stages/planning/scanning"
	"github.com/chant-bot/chant/engine/applygates"
	"github.com/chant-bot/chant/engine/drivers/tfscan"
	"github.com/chant-bot/chant/engine/lists"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/record"
)

// addChangedInputs lists the changed files of each member that a CODEOWNERS file applies to, so that their owners can
// be asked to approve.
func (s *Session) addChangedInputs(ctx context.Context, members []*member) error {
	r := s.in.rules
	r.scanning.Lock()
	defer r.scanning.Unlock()
	edits := map[string][]string{}
	idle := sync.OnceValues(func() (map[string]record.Idle, error) {
		all, _, err := s.notRun(ctx, members)
		return all, err
	})
	for _, m := range members {
		owner, step := s.owner(m.Ref)
		_, inputs := owner.Scope.InputsOf(step)
		if inputs == nil || s.in.instance != nil || !project.OwnsFiles(r.all, m.name) {
			continue
		}
		bases, err := s.in.comparedWith(ctx, m.name)
		if err != nil {
			return err
		}
		var changed []string
		if len(bases) == 0 {
			changed = inputs.Files()
		}
		for _, base := range bases {
			if _, known := edits[base]; !known {
				if edits[base], err = s.in.Client.Clone.ChangedFiles(ctx, base, s.in.Checkout.Commit); err != nil {
					return err
				}
			}
			files, filesErr := s.in.changedSince(ctx, base, m.name, inputs, edits[base])
			settings, err := s.changedSettings(ctx, m.name, base, s.in.Checkout.Commit, edits[base])
			if err := errors.Join(filesErr, err); err != nil {
				return err
			}
			changed = slices.Concat(changed, files, settings)
		}
		if !m.planned.Planned.NoChanges {
			passed, err := idle()
			if err != nil {
				return err
			}
			files, err := s.unreviewedInputs(ctx, m.name, passed[m.name].Merges, inputs)
			if err != nil {
				return err
			}
			changed = append(changed, files...)
		}
		m.planned.Planned.ChangedInputs = slices.Compact(slices.Sorted(slices.Values(changed)))
	}
	return nil
}

// changedSettings returns those of the edited files that have owners, and changed a member's settings.
func (s *Session) changedSettings(ctx context.Context, member, from, to string, edited []string) ([]string, error) {
	owned := slices.DeleteFunc(slices.Clone(edited), func(file string) bool {
		return !s.Scope.IsDeclaration(file) || len(project.FileOwners(s.in.rules.all, member, []string{file})) == 0
	})
	if len(owned) == 0 {
		return nil, nil
	}
	edit, files, err := Declared{Session: s}.settings(ctx, s.in.Env.Name, member, from, to)
	if len(edit.Paths()) == 0 {
		return nil, err
	}
	return lists.Among(owned, files), err
}

// unreviewedInputs returns the files that earlier merges changed without the approval of their owners, which was
// possible because the plan was empty. That code takes effect with the member's next changes.
func (s *Session) unreviewedInputs(ctx context.Context, member string, merges []record.IdleMerge, inputs *tfscan.Inputs) (changed []string, _ error) {
	clone := s.in.Client.Clone
	for _, m := range merges {
		if !m.Unreviewed {
			continue
		}
		base := cmp.Or(m.Base, m.Commit+"^")
		if _, err := clone.TreeOf(ctx, base); err != nil { // a shallow clone may lack that commit
			return inputs.Files(), context.Cause(ctx)
		}
		edited, err := clone.ChangedFiles(ctx, base, m.Commit)
		if err != nil {
			return nil, err
		}
		settings, err := s.changedSettings(ctx, member, base, m.Commit, edited)
		if err != nil {
			return nil, err
		}
		changed = slices.Concat(changed, settings, history.CodeAmong(ctx, clone, inputs, edited, base, m.Commit))
		before, name, err := s.in.memberAt(ctx, base, member)
		if err != nil {
			return nil, err
		}
		if before != nil {
			changed = append(changed, s.in.droppedInputs(before, name, member, inputs)...)
		}
	}
	return changed, nil
}

// comparedWith returns the commits to compare a member's files with, to find the owners who must approve: the base of a
// pull request, or what the member has deployed. There are none if that is not known.
func (in PlanInput) comparedWith(ctx context.Context, member string) ([]string, error) {
	switch {
	case in.Onto != "":
		return []string{in.Onto}, nil
	case in.Ahead[member] != "":
		return []string{in.Ahead[member]}, nil
	case in.Head != "":
		return lists.Union([]string{in.Base}, in.Tried), nil
	}
	// The user who starts a run can choose any Base, so only the ledger is trusted here.
	snap, err := in.Client.Snapshot(ctx)
	if err != nil {
		return nil, err
	}
	env, err := repository.ReadDeployed(snap, project.LedgerPrefix(in.Project.ProjectName), in.Env.Name)
	if deployed := env.Commits().At(member); err == nil && deployed != "" {
		if _, err := in.Client.Clone.TreeOf(ctx, deployed); err == nil { // a shallow clone may lack that commit
			return []string{deployed}, nil
		}
	}
	return nil, err
}

// changedSince returns the edited files that change a member's code, and the files that it no longer uses because of
// the edits.
func (in PlanInput) changedSince(ctx context.Context, base, member string, inputs *tfscan.Inputs, edited []string) ([]string, error) {
	changed := history.CodeAmong(ctx, in.Client.Clone, inputs, edited, base, in.Checkout.Commit)
	deleted := slices.DeleteFunc(lists.Without(edited, inputs.Among(edited)), func(file string) bool {
		_, err := os.Lstat(filepath.Join(in.Checkout.Dir, file))
		return err == nil
	})
	if len(changed)+len(deleted) == 0 && !slices.ContainsFunc(edited, in.scope.IsDeclaration) {
		return nil, nil
	}
	before, name, err := in.memberAt(ctx, base, member)
	if err != nil || before == nil {
		return changed, err
	}
	if in.hasFileOwners(member, deleted...) {
		changed = append(changed, history.CodeAmong(ctx, in.Client.Clone, before.InputsNamed(name), deleted, base, in.Checkout.Commit)...)
	}
	return append(changed, lists.Without(in.droppedInputs(before, name, member, inputs), deleted)...), nil
}

// droppedInputs returns the files with owners that a member used at an earlier commit, and no longer uses. That has the
// effect of deleting them. It includes var files, backend files and modules that still exist but are no longer passed.
// name is what the member was called at that commit.
func (in PlanInput) droppedInputs(before *scanning.Scan, name, member string, inputs *tfscan.Inputs) []string {
	files := before.InputsNamed(name).Files()
	dropped := lists.Without(files, inputs.Among(files))
	if then, now := before.Roots[name], in.scope.Roots[member]; then != nil && now != nil {
		old := before.Root(name)
		root := in.scope.Root(member)
		dropped = slices.Concat(dropped,
			applygates.Displaced(before.PathsIn(old, old.VarFiles), in.scope.PathsIn(root, root.VarFiles)),
			applygates.Displaced(before.PathsIn(old, old.BackendFiles), in.scope.PathsIn(root, root.BackendFiles)))
		unused := lists.Without(then.Uses, now.Uses)
		for _, file := range files {
			if slices.Contains(unused, path.Dir(file)) {
				dropped = append(dropped, file)
			}
		}
	}
	return slices.DeleteFunc(dropped, func(file string) bool { return !in.hasFileOwners(member, file) })
}

func (in PlanInput) hasFileOwners(member string, files ...string) bool {
	return len(project.FileOwners(in.rules.all, member, files)) > 0
}

// memberAt returns the project at a commit, and the name that a member had there. The project is nil if
// it lacks the member's inputs.
func (in PlanInput) memberAt(ctx context.Context, commit, member string) (*scanning.Scan, string, error) {
	before, err := in.scope.Scanner.At(ctx, commit)
	if err != nil || before == nil {
		return nil, "", err
	}
	if in.scope.Roots[member] != nil {
		member = cmp.Or(before.RootWith(member, in.scope.StateOf(member)), member)
	}
	if before.InputsNamed(member) == nil {
		return nil, "", nil
	}
	return before, member, nil
}

// ReadInputs adds the input files of each member to every version of the owner rules in book. It does nothing unless
// the proposed version, later, may take an owner away.
func ReadInputs(ctx context.Context, st *stage.Stage, client *repository.Client, env project.Env, projectName string, book project.Rulebook, later project.RuleSet) error {
	if !book.NeedsInputs(later) {
		return nil
	}
	scanner := &scanning.Scanner{Client: client, Env: env, Kinds: st.Kinds, Project: projectName, RunDir: filepath.Join(st.Dir, "inputs-"+st.NewID())}
	defer os.RemoveAll(scanner.RunDir)
	for i := range book {
		book[i].Inputs = map[string][]string{}
		commit := book[i].Commit
		if _, err := client.Clone.Resolve(ctx, commit); err != nil { // a force push has removed that commit
			commit = book[0].Commit
		}
		if err := scanner.WithCommit(ctx, commit, func(s *scanning.Scan) error {
			if s != nil {
				for name, inputs := range s.InputsByMember() {
					book[i].Inputs[name] = inputs.Files()
				}
			}
			return nil
		}); err != nil {
			return err
		}
	}
	return nil
}

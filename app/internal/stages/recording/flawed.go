package recording

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/engine/drivers/git"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/project"
)

// flawed returns the recent unapplied commits that must be recorded again: their record is missing although an older
// commit has one, or its base is not on the mainline. Either can close a gate to every approver.
func (in RecordInput) flawed(ctx context.Context, snap *ledger.Snapshot, b repository.Bound, env project.Env, mainline repository.Mainline) (map[string]bool, error) {
	found := map[string]bool{}
	for _, projectName := range repository.ProjectsOf(b) {
		records, err := repository.ReadDeployed(snap, project.LedgerPrefix(projectName), env.Name)
		if err != nil {
			return nil, err
		}
		line, err := mainline.Walk(ctx, in.Tip, git.Walk{Max: repository.FirstContact, Stop: records.Base()})
		if errors.Is(err, git.ErrUnknownRevision) { // the apply is newer than this clone, or the branch was rewritten
			continue
		}
		if err != nil {
			return nil, err
		}
		begun := false
		for _, c := range slices.Backward(line) {
			recorded, recordedErr := isRecorded(snap, b, env, c.SHA)
			top, err := misplaced(snap, project.LedgerPrefix(projectName), env.Name, c)
			if err := errors.Join(recordedErr, err); err != nil {
				return nil, err
			}
			if top != "" {
				found[top] = true
			}
			skipped := begun && !recorded
			if top != "" || skipped {
				found[c.SHA] = true
			}
			begun = begun || recorded
		}
	}
	return found, nil
}

// misplaced returns the last commit of c's merge if c's record has a base other than its parent on the mainline, and
// otherwise "".
func misplaced(snap *ledger.Snapshot, prefix, env string, c git.Commit) (string, error) {
	if len(c.Parents) < 2 || c.Parent == c.Parents[0] {
		return "", nil
	}
	own, ownErr := repository.ReadMerge(snap, prefix, env, c.SHA)
	below, err := repository.ReadMerge(snap, prefix, env, c.Parent)
	if err := errors.Join(ownErr, err); err != nil || own == nil || own.Base == c.Parent {
		return "", err
	}
	if below != nil && below.PartOf == c.SHA { // a merge of several commits has an older base
		return "", nil
	}
	return cmp.Or(own.PartOf, c.SHA), nil
}

package gather

import (
	"context"
	"errors"
	"path"
	"slices"
	"strings"

	"github.com/chant-bot/chant/app/internal/guards"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/app/internal/stages/planning"
	"github.com/chant-bot/chant/engine/drivers/git"
	"github.com/chant-bot/chant/engine/lists"
	"github.com/chant-bot/chant/engine/reconcile"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/story"
)

// maxCompared bounds the files that superseded reads.
const maxCompared = 200

// superseded reports whether later commits have undone all of a merge in one environment and project. It is false if
// their files cannot be compared.
func (r Reader) superseded(ctx context.Context, client *repository.Client, at place, past story.Past, commit string) bool {
	m := past.Merge
	if m.Commit == commit || past.AppliedBefore(commit) {
		return false
	}
	if past.FailedBefore(commit) && r.removed(ctx, client, at, past, commit) {
		return true
	}
	files, filesErr := client.Clone.ChangedFiles(ctx, m.Base, m.Commit)
	since, err := client.Clone.ChangedFiles(ctx, m.Commit, commit)
	if errors.Join(filesErr, err) != nil || len(lists.Among(files, since)) == 0 {
		return false
	}
	if len(files) > 1 && len(m.Changed) > 0 { // some may be documentation, or of another environment
		files, err = r.changedInputs(ctx, client, at, m)
	}
	return err == nil && undone(ctx, client.Clone, m, commit, files, since)
}

// removed reports whether a later commit no longer declares any root that a merge changed. Their files may remain.
func (r Reader) removed(ctx context.Context, client *repository.Client, at place, past story.Past, commit string) bool {
	later, err := r.revisionsOf(client, at, past.PresentNames()).At(ctx, commit)
	if err != nil || len(later.Sources) > 0 {
		return false
	}
	merged, err := r.revisionsOf(client, at, past.Merge.Changed).At(ctx, past.Merge.Commit)
	return err == nil && len(merged.Sources) == len(past.Merge.Changed) // the merge itself must have declared them all
}

func (r Reader) revisionsOf(client *repository.Client, at place, members []string) *planning.Revisions {
	shown := guards.Shown{Sources: map[string]string{}}
	for _, name := range members {
		shown.Sources[name] = "unknown"
	}
	return planning.NewRevisions(r.Stage, client, at.Env, at.Project, shown)
}

// changedInputs returns the files of a merge that the roots of an environment and project read.
func (r Reader) changedInputs(ctx context.Context, client *repository.Client, at place, m record.Merge) (files []string, _ error) {
	revisions := r.revisionsOf(client, at, m.Changed)
	merged, err := revisions.At(ctx, m.Commit)
	for i := 0; i < len(m.Changed) && err == nil; i++ {
		var own []string
		own, err = revisions.Changed(ctx, merged, m.Changed[i], m.Base, m.Commit)
		files = lists.Union(files, own)
	}
	return files, err
}

// undone reports whether a commit has none of a merge's edits to files. since are the files that differ between the two.
func undone(ctx context.Context, clone *git.Clone, m record.Merge, commit string, files, since []string) bool {
	if len(files) == 0 || len(files) > maxCompared || len(lists.Without(files, since)) > 0 {
		return false
	}
	existed, err := clone.ObjectIDs(ctx, m.Commit, since...)
	read := func(commit, name string) string {
		data, _, readErr := clone.ReadFile(ctx, commit, name)
		err = errors.Join(err, readErr)
		return string(data)
	}
	// Code may have moved to a new file, or within its directory.
	targets := slices.DeleteFunc(lists.Without(since, files), func(name string) bool {
		return existed[name] != "" && !slices.ContainsFunc(files, func(own string) bool { return path.Dir(own) == path.Dir(name) })
	})
	if len(targets) > maxCompared {
		return false
	}
	var after, later strings.Builder
	for _, name := range targets {
		after.WriteString(read(m.Commit, name) + "\n")
		later.WriteString(read(commit, name) + "\n")
	}
	remains := slices.ContainsFunc(files, func(name string) bool {
		e := reconcile.Edit{Before: read(m.Base, name), After: read(m.Commit, name), Later: read(commit, name)}
		return e.Remains() || e.MovedTo(reconcile.Edit{After: after.String(), Later: later.String()})
	})
	return !remains && err == nil
}

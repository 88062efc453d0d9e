package gather

import (
	"context"
	"slices"

	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/engine/central"
	"github.com/chant-bot/chant/engine/lists"
)

// maxLookups bounds the requests for one note.
const maxLookups = 20

// addAbsent warns of the users and teams that do not exist on the forge. It checks those whose approval a note waits
// for, and the extra names given. A failed lookup only omits its warning.
func (r Reader) addAbsent(ctx context.Context, client *repository.Client, in *note.Input, others ...string) {
	entries := lists.Union(note.Awaited(*in), others)
	for _, entry := range entries[:min(len(entries), maxLookups)] {
		lookup, err := r.Names.LookUp(ctx, client, entry, r.Now())
		if err != nil || !lookup.Absent || slices.Contains(in.Ask.Absent, lookup.Name) {
			continue
		}
		in.Ask.Absent = append(slices.Clone(in.Ask.Absent), lookup.Name)
		in.Warnings = append(slices.Clone(in.Warnings), lookup.Fault()+", so nobody can approve under that name. Correct the list that has it.")
	}
}

// addedNames returns the approvers and owners that a pull request adds, or none if it cannot tell. A typo in one must
// be caught now: after the merge, the fix would need that nonexistent user's approval.
func (r Reader) addedNames(ctx context.Context, client *repository.Client, head, tip string) []string {
	added := r.namesAt(ctx, client, head)
	if len(added) > 0 {
		added = lists.Without(added, r.namesAt(ctx, client, tip))
	}
	if len(added) == 0 {
		return nil
	}
	base, err := client.Clone.MergeBase(ctx, head, tip)
	if err != nil {
		return nil
	}
	return lists.Without(added, r.namesAt(ctx, client, base))
}

func (r Reader) namesAt(ctx context.Context, client *repository.Client, commit string) (names []string) {
	d, err := client.Declaration(ctx, commit)
	if err != nil { // the plan reports it
		return nil
	}
	for _, list := range central.DeclaredLists(d, r.DefaultEnv) {
		names = append(names, list.Names...)
	}
	slices.Sort(names)
	return slices.Compact(names)
}

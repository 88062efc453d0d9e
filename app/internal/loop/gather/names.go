package gather

import (
	"context"
	"slices"

	"github.com/chant-bot/chant/app/internal/source/repository"
	"github.com/chant-bot/chant/comments/note"
)

// maxLookups bounds the requests for one note.
const maxLookups = 20

// addAbsent warns of the people and teams whom a note waits for, and who do not exist. A failed lookup costs only
// its warning.
func (r Reader) addAbsent(ctx context.Context, client *repository.Client, in *note.Input) {
	awaited := note.Awaited(*in)
	for _, entry := range awaited[:min(len(awaited), maxLookups)] {
		lookup, err := r.Names.LookUp(ctx, client, entry, r.Now())
		if err != nil || !lookup.Absent || slices.Contains(in.Ask.Absent, lookup.Name) {
			continue
		}
		in.Ask.Absent = append(slices.Clone(in.Ask.Absent), lookup.Name)
		in.Warnings = append(slices.Clone(in.Warnings), lookup.Fault()+", so nobody can approve under that name. Correct the list that has it.")
	}
}

package history

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/engine/cover"
	"github.com/chant-bot/chant/engine/lists"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/rootstate"
)

// dropped reports whether an earlier environment gave up the change of merge m, for example by reverting it. The change
// is then untested, so root must not apply it. The result says why, and is zero otherwise.
func (r *pastReader) dropped(ctx context.Context, m record.Merge, root string) rootstate.Void {
	for _, env := range r.Planned.Earlier {
		if m.Commit == r.Planned.Commit || len(env.Merges[m.Commit].Changed) == 0 {
			continue
		}
		d := dropSearch{pastReader: r, env: env, merge: m, root: root, finished: r.finishedAt(env.Name, m.Commit)}
		if by, how := d.find(ctx); how != "" {
			return rootstate.Void{Commit: by.Commit, Reason: fmt.Sprintf("it has the changes of %s, but %s %s", rootstate.MergeName(m), rootstate.MergeName(by), how) + rootstate.ApproveUntried}
		}
	}
	return rootstate.Void{}
}

// lostBeforeMerges returns, by commit, a root that the merge edits and that an earlier environment disabled or removed
// between the approved plan and the merge. That environment's record of the merge does not list the root.
func (r *pastReader) lostBeforeMerges(ctx context.Context, approved []cover.Merge) map[string]rootstate.LostRoot {
	lost := map[string]rootstate.LostRoot{}
	for _, plan := range approved {
		i := slices.IndexFunc(r.merges, func(m record.Merge) bool { return m.Commit == plan.Commit })
		// A force push may have removed the plan's base from the repository.
		if plan.AtGate || i < 0 || repository.IndexOf(r.Line, plan.Base) < 0 {
			continue
		}
		for _, env := range r.Planned.Earlier {
			if root := r.lostSince(ctx, env.Name, plan.Base, r.merges[i]); root != "" {
				lost[plan.Commit] = rootstate.LostRoot{Name: root, Env: env.Name}
				break
			}
		}
	}
	return lost
}

// finishedAt returns the commit at which an environment finished a merge, or "".
func (r *pastReader) finishedAt(env, commit string) string {
	applied, err := repository.FirstWith(r.Records.snap, r.Records.prefix, env, r.Line, commit)
	r.err = cmp.Or(r.err, err)
	if applied == nil {
		return ""
	}
	return applied.Commit
}

// dropSearch looks for a later merge that undid an earlier environment's part of a merge.
type dropSearch struct {
	*pastReader
	env            rootstate.Earlier
	merge          record.Merge
	root, finished string
}

// find returns the later merge that undid d.merge in the earlier environment, and a phrase that says how, such as
// "reverted them in dev". how is "" if there is no such merge.
func (d dropSearch) find(ctx context.Context) (by record.Merge, how string) {
	head := d.Planned.Commit
	changed := d.env.Merges[d.merge.Commit].Changed
	for _, member := range changed {
		switch lost, isCommand := d.lost(ctx, d.env.Name, member, d.merge.Commit, head); {
		case lost && !isCommand:
			return d.lastToLose(ctx, head, member), fmt.Sprintf("disabled or removed %s in %s", member, d.env.Name)
		case lost:
			if by, skipped := d.skippedCheck(ctx, member); skipped {
				return by, fmt.Sprintf("removed %s in %s, without an approval and before it had passed", member, d.env.Name)
			}
		}
	}
	trial := rootstate.TrialRoots(changed, d.merge.Changed, d.root, d.Planned.Upstream[d.root])
	for _, member := range lists.Without(trial, []string{project.RulesMember}) {
		if by, how = d.inSettings(ctx, member); how != "" {
			return by, how
		}
	}
	return d.inFiles(ctx, trial)
}

// inSettings is like find, but looks only at what d.merge changed in one member's settings.
func (d dropSearch) inSettings(ctx context.Context, member string) (by record.Merge, how string) {
	since := func(env, name, commit string) rootstate.SettingsEdit {
		return d.edits.Settings(ctx, record.Merge{Base: d.merge.Commit, Commit: commit}, env, name)
	}
	edit := d.edits.Settings(ctx, d.merge, d.env.Name, member)
	if len(edit.Paths()) == 0 {
		return by, ""
	}
	// Ignore a setting that has since changed again in this environment's root too. Its value is no longer the merge's.
	head := d.Planned.Commit
	replaced := lists.Among(d.edits.Settings(ctx, d.merge, d.Records.env, d.root).Paths(), since(d.Records.env, d.root, head).Paths())
	now := since(d.env.Name, member, head)
	if restored := lists.Without(edit.RestoredBy(now), replaced); len(restored) > 0 {
		return d.lastToSet(ctx, head, member, restored), d.reverted()
	}
	if d.finished == "" {
		return by, ""
	}
	tried := since(d.env.Name, member, d.finished)
	if altered := lists.Without(lists.Among(edit.Paths(), tried.Paths()), replaced); len(altered) > 0 {
		return d.alteredBy(d.lastToSet(ctx, d.finished, member, altered))
	}
	return by, ""
}

func (d dropSearch) reverted() string { return "reverted them in " + d.env.Name }

// alteredBy returns find's result if the later merge m altered d.merge's change before the earlier environment applied
// it. It returns nothing if m also changed d.root, because m's approvers then saw the result.
func (d dropSearch) alteredBy(m record.Merge) (by record.Merge, how string) {
	if rootstate.Concerns(m, d.root, nil) == rootstate.Direct {
		return by, ""
	}
	return m, "changed them in " + d.env.Name + " before they applied there"
}

// inFiles is like find, but looks only at what d.merge changed in the input files of the given members.
func (d dropSearch) inFiles(ctx context.Context, changed []string) (by record.Merge, how string) {
	head := d.Planned.Commit
	rootAndUpstream := append([]string{d.root}, lists.Among(d.Planned.Upstream[d.root], d.Planned.Roots)...)
	files := rootstate.TrialFiles(d.edits.Files(ctx, d.merge, changed...), d.edits.Files(ctx, d.merge, rootAndUpstream...), d.edits.Files(ctx, d.merge, d.Planned.Roots...))
	if restored := d.edits.Restored(ctx, d.merge, head, files); len(restored) > 0 {
		return d.lastToChange(ctx, head, restored), d.reverted()
	}
	if d.finished == "" {
		return by, ""
	}
	if altered := d.edits.Altered(ctx, d.merge, d.finished, files); len(altered) > 0 {
		return d.alteredBy(d.lastToChange(ctx, d.finished, altered))
	}
	return by, ""
}

// skippedCheck reports whether a command step was removed from the earlier environment before it had passed with d.merge,
// and nobody approved the removal.
func (d dropSearch) skippedCheck(ctx context.Context, command string) (by record.Merge, skipped bool) {
	at := cmp.Or(d.finished, d.Planned.Commit)
	lost, _ := d.lost(ctx, d.env.Name, command, d.merge.Commit, at)
	by = d.lastToChange(ctx, at, nil)
	there, err := d.Records.other(d.env.Name).merge(by.Commit)
	d.err = cmp.Or(d.err, err)
	if there == nil {
		return by, lost
	}
	return by, lost && there.Approved == nil && len(there.Reviewed) == 0
}

// lastToChange returns the newest merge up to a commit that changed one of some files, or a declaration if files
// is nil. It falls back to the planned commit.
func (d dropSearch) lastToChange(ctx context.Context, upTo string, files []string) record.Merge {
	for _, l := range d.landingsSince(upTo) {
		if len(lists.Among(files, d.edits.Between(ctx, l.Base, l.Commit))) > 0 {
			return l
		}
		if files == nil && len(d.edits.Declarations(ctx, l)) > 0 {
			return l
		}
	}
	return record.Merge{Commit: d.Planned.Commit}
}

// lastToLose returns the newest merge up to a commit that disabled or removed a member.
func (d dropSearch) lastToLose(ctx context.Context, upTo, member string) record.Merge {
	for _, l := range d.landingsSince(upTo) {
		if len(d.edits.Declarations(ctx, l)) == 0 {
			continue
		}
		if lost, _ := d.lost(ctx, d.env.Name, member, d.merge.Commit, l.Base); !lost {
			return l
		}
	}
	return d.lastToChange(ctx, upTo, nil)
}

// lastToSet returns the newest merge up to a commit that changed one of the given settings of a member.
func (d dropSearch) lastToSet(ctx context.Context, upTo, member string, paths []string) record.Merge {
	for _, l := range d.landingsSince(upTo) {
		if len(lists.Among(paths, d.edits.Settings(ctx, l, d.env.Name, member).Paths())) > 0 {
			return l
		}
	}
	return record.Merge{Commit: d.Planned.Commit}
}

// landingsSince returns the merges after d.merge, up to and including the commit upTo, newest first.
func (d dropSearch) landingsSince(upTo string) (merges []record.Merge) {
	landings, err := d.Records.Landings(repository.Between(d.Line, upTo, d.merge.Commit))
	d.err = cmp.Or(d.err, err)
	for _, l := range landings {
		merges = append(merges, *cmp.Or(l.Merge, &record.Merge{Commit: l.To, Base: l.From}))
	}
	return merges
}

// lost calls Project.Lost, and keeps its error in r.edits.
func (r *pastReader) lost(ctx context.Context, env, member, from, to string) (lost, isCommand bool) {
	lost, isCommand, err := r.Project.Lost(ctx, env, member, from, to)
	r.edits.keepErr(err)
	return lost, isCommand
}

// lostSince returns a root whose code a merge changed, and that an environment disabled or removed between an earlier
// commit and the merge's base, or "".
func (r *pastReader) lostSince(ctx context.Context, env, commit string, m record.Merge) string {
	if commit == m.Base || len(r.edits.Declarations(ctx, record.Merge{Base: commit, Commit: m.Base})) == 0 {
		return ""
	}
	then, err := r.Project.InputsAt(ctx, env, commit)
	r.edits.keepErr(err)
	for _, name := range slices.Sorted(maps.Keys(then)) {
		if len(r.edits.codeIn(ctx, m, then[name])) == 0 {
			continue
		}
		if lost, isCommand := r.lost(ctx, env, name, commit, m.Base); lost && !isCommand {
			return name
		}
	}
	return ""
}

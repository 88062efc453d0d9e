package httpd

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/chant-bot/chant/app/internal/host/runctl"
	"github.com/chant-bot/chant/app/internal/loop/hosting"
	"github.com/chant-bot/chant/app/internal/server/pages"
	"github.com/chant-bot/chant/app/internal/stages/applying"
	"github.com/chant-bot/chant/app/internal/stages/executor"
	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/drivers/terraform"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/run"
	"github.com/chant-bot/chant/sql/store"
)

// maxResources is how many resources a run's page lists.
const maxResources = 300

// applyLog is what the logs of one run say about the resources of each member.
type applyLog struct {
	progress map[string]run.Progress
}

// read adds the output of a step. The lines of a group start with the names of its members.
func (l *applyLog) read(passes run.Passes, name, text string, complete bool) {
	for _, m := range passes.Members() {
		prefix := ""
		if m.Member != name {
			prefix = m.Member + ": "
			if m.Group == "" || passes.Member(name) != nil {
				continue
			}
		}
		p := terraform.ReadProgress(text, prefix)
		if !complete || m.Status == run.Unknown {
			p.LoseOutput()
		}
		if len(p.Resources) > 0 || m.Member == name && l.progress[name].Rest == "" {
			l.progress[m.Member] = p
		}
	}
}

// appliedBy reports whether a step is an apply of this run, and of which member or group.
// All runs of a commit share one log.
func appliedBy(row store.Run, title string, started time.Time) (name string, ok bool) {
	name, ok = strings.CutSuffix(title, ": "+string(runctl.Apply))
	return name, ok && !started.Before(row.Created) && (row.Status == string(hosting.RunRunning) || !started.After(row.Updated))
}

func (h *runPages) readApplyLog(ctx context.Context, key string, row store.Run, passes run.Passes) (applyLog, error) {
	stored := store.NewStepLogs(h.facts.DB)
	steps, err := stored.List(ctx, key, maxSteps)
	if err != nil {
		return applyLog{}, err
	}
	l := applyLog{progress: map[string]run.Progress{}}
	for _, m := range passes.Members() {
		if m.Started == 0 || m.Moved {
			l.progress[m.Member] = run.Progress{Rest: record.OutcomeNotStarted}
		}
	}
	var own []store.StepLog
	names := map[int64]string{}
	for _, step := range steps {
		name, applies := appliedBy(row, step.Title, step.Started)
		if !applies {
			continue
		}
		if m := passes.Member(name); m != nil && m.Status == run.Applied {
			step.HeadSize = 0 // all its changes succeeded, so the start of its log need not be read
		}
		names[step.ID] = name
		own = append(own, step)
	}
	return l, stored.EachHead(ctx, own, func(step store.StepLog, head string) {
		l.read(passes, names[step.ID], head+step.Tail, step.Done && step.Omitted == 0)
	})
}

// status returns the recorded result of a change. The log has it while the member runs, and for runs of earlier releases.
func (l *applyLog) status(e changeset.Entry, member run.Status, recorded executor.Results) (status, took string) {
	p := l.progress[e.Member]
	operations := p.Resources[record.ChangeName(e.Address, e.Deposed)]
	took = cmp.Or(operations[changeset.Create].Took, operations[changeset.Update].Took, operations[changeset.Delete].Took)
	result := p.ResultOf(e)
	if len(recorded) > 0 {
		result = recorded.Of(e)
	}
	logged := e.Planner == "terraform" || e.Planner == "tofu"
	switch {
	case result.Outcome == record.OutcomeApplied, member == run.Applied, member == run.NoChanges:
		return "applied", took
	case member == run.Running && (len(operations) > 0 || !logged):
		return "applying", took
	case member == run.Running, member == run.Pending:
		return "pending", ""
	case member == run.Held, member == run.Blocked:
		return string(member), ""
	case result.Partly == record.PartlyDestroyed, result.Partly == record.PartlyCreated, result.Partly == record.PartlyReplaced:
		return "partial", ""
	}
	return string(result.Outcome), ""
}

// plannedEntries returns the changes of each member, from the last time that the apply planned it.
func plannedEntries(a *applying.Apply) []changeset.Entry {
	byMember := map[string][]changeset.Entry{}
	for _, p := range append([]*applying.Pass{&a.Pass}, a.Further()...) {
		if p.Set == nil || p.Set.Document == nil {
			continue
		}
		for _, m := range p.Set.Document.Members {
			delete(byMember, m.Member)
		}
		for _, e := range p.Set.Document.Entries {
			if e.Action != changeset.NoOp && e.Action != changeset.Read {
				byMember[e.Member] = append(byMember[e.Member], e)
			}
		}
	}
	var entries []changeset.Entry
	for _, member := range slices.Sorted(maps.Keys(byMember)) {
		entries = append(entries, byMember[member]...)
	}
	return entries
}

// resources returns the progress of each planned change. It is empty until a member has started.
func (l *applyLog) resources(a *applying.Apply) pages.Resources {
	var out pages.Resources
	passes, begun := a.Passes(), false
	recorded := map[string]executor.Results{}
	for _, m := range passes.Members() {
		recorded[m.Member] = executor.ResultsOf(m)
	}
	for _, e := range plannedEntries(a) {
		member := run.Pending
		if m := passes.Member(e.Member); m != nil {
			member = m.Status
		}
		begun = begun || member != run.Pending
		row := pages.Resource{Member: e.Member, Address: e.Address, Action: string(e.Action)}
		row.Status, row.Took = l.status(e, member, recorded[e.Member])
		if row.Status == "applied" {
			out.Done++
		}
		out.Rows = append(out.Rows, row)
	}
	if !begun {
		return pages.Resources{}
	}
	out.Total = len(out.Rows)
	if out.Total > maxResources {
		rank := map[string]int{"applying": -2, "failed": -2, "partial": -2, "applied": 1}
		slices.SortStableFunc(out.Rows, func(a, b pages.Resource) int { return cmp.Compare(rank[a.Status], rank[b.Status]) })
		out.Rows = out.Rows[:maxResources]
	}
	return out
}

package httpd

import (
	"cmp"
	"context"
	"maps"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/chant-bot/chant/app/internal/host/runctl"
	"github.com/chant-bot/chant/app/internal/loop/reconciling"
	"github.com/chant-bot/chant/app/internal/stages/applying"
	"github.com/chant-bot/chant/app/web"
	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/run"
	"github.com/chant-bot/chant/sql/store"
)

// maxResources is how many resources a run's page lists.
const maxResources = 300

// progressLine matches what Terraform and OpenTofu print about a resource during an apply.
var progressLine = regexp.MustCompile(`(?m)^(.+?)(?: \(deposed object \w+\))?: ` +
	`(?:(Creating|Modifying|Destroying)\.\.\.|Still (\w+)\.\.\. \[(?:.*, )?(\w+) elapsed\]|(Creation|Modifications|Destruction) complete after (\w+))`)

// operation is one create, update or delete of the resource "MEMBER: ADDRESS". A replacement has two.
type operation struct {
	resource string
	action   changeset.Action
}

type progressOf struct {
	done bool
	took string
}

// applyLog is what the logs of one run say about its resources.
type applyLog struct {
	operations map[operation]progressOf
	complete   bool // no output is missing
}

// read adds the output of a step. prefix names its member; the lines of a group already do.
func (l *applyLog) read(prefix, text string) {
	for _, m := range progressLine.FindAllStringSubmatch(text, -1) {
		op := operation{resource: prefix + m[1]}
		switch verb := strings.ToLower(m[2] + m[3] + m[5]); verb {
		case "creating", "creation":
			op.action = changeset.Create
		case "modifying", "modifications":
			op.action = changeset.Update
		case "destroying", "destruction":
			op.action = changeset.Delete
		}
		l.operations[op] = progressOf{done: m[5] != "", took: m[4] + m[6]}
	}
}

// appliedBy reports whether a step is an apply of this run, and of which member or group.
// All runs of a commit share one log.
func appliedBy(row store.Run, title string, started time.Time) (name string, ok bool) {
	name, ok = strings.CutSuffix(title, ": "+string(runctl.Apply))
	return name, ok && !started.Before(row.Created) && (row.Status == string(reconciling.RunRunning) || !started.After(row.Updated))
}

func (s *Server) readApplyLog(ctx context.Context, key string, row store.Run, passes run.Passes) (applyLog, error) {
	stored := store.NewStepLogs(s.Facts.DB)
	steps, err := stored.List(ctx, key, maxSteps)
	if err != nil {
		return applyLog{}, err
	}
	l := applyLog{operations: map[operation]progressOf{}, complete: len(steps) < maxSteps}
	var own []store.StepLog
	prefixes := map[int64]string{}
	for _, step := range steps {
		name, applies := appliedBy(row, step.Title, step.Started)
		if !applies {
			continue
		}
		if m := passes.Member(name); m != nil {
			if prefixes[step.ID] = name + ": "; m.Status == run.Applied {
				step.HeadSize = 0 // its status says what the head would
			}
		}
		own, l.complete = append(own, step), l.complete && step.Done && step.Omitted == 0
	}
	l.complete = l.complete && len(own) > 0
	return l, stored.EachHead(ctx, own, func(step store.StepLog, head string) { l.read(prefixes[step.ID], head+step.Tail) })
}

// status combines the log with the member's status, which is the authority once it has applied.
func (l *applyLog) status(e changeset.Entry, member run.Status) (status, took string) {
	actions := []changeset.Action{e.Action}
	if e.Action == changeset.Replace {
		actions = []changeset.Action{changeset.Delete, changeset.Create}
	}
	started, done := false, true
	for _, action := range actions {
		p, seen := l.operations[operation{e.Member + ": " + e.Address, action}]
		started, done, took = started || seen, done && p.done, cmp.Or(p.took, took)
	}
	logged := e.Planner == "terraform" || e.Planner == "tofu"
	switch {
	case done, member == run.Applied, member == run.NoChanges:
		return "applied", took
	case member == run.Running && (started || !logged):
		return "applying", took
	case member == run.Running, member == run.Pending:
		return "pending", ""
	case member == run.Held, member == run.Blocked:
		return string(member), ""
	case member == run.Unknown, !logged, !l.complete, e.Action == changeset.Forget:
		return "unknown", ""
	case started:
		return "failed", ""
	}
	return "not-started", ""
}

// plannedEntries returns the changes of each member, from the last pass that planned it.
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
func (l *applyLog) resources(a *applying.Apply) web.Resources {
	var out web.Resources
	passes, begun := a.Passes(), false
	for _, e := range plannedEntries(a) {
		member := run.Pending
		if m := passes.Member(e.Member); m != nil {
			member = m.Status
		}
		begun = begun || member != run.Pending
		row := web.Resource{Member: e.Member, Address: e.Address, Action: string(e.Action)}
		if row.Status, row.Took = l.status(e, member); row.Status == "applied" {
			out.Done++
		}
		out.Rows = append(out.Rows, row)
	}
	if !begun {
		return web.Resources{}
	}
	if out.Total = len(out.Rows); out.Total > maxResources {
		rank := map[string]int{"applying": -2, "failed": -2, "applied": 1}
		slices.SortStableFunc(out.Rows, func(a, b web.Resource) int { return cmp.Compare(rank[a.Status], rank[b.Status]) })
		out.Rows = out.Rows[:maxResources]
	}
	return out
}

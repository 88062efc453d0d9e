package jobs

import (
	"slices"

	"github.com/google/uuid"

	"github.com/chant-bot/chant/app/internal/server/notify"
	"github.com/chant-bot/chant/app/internal/stages/applying"
	"github.com/chant-bot/chant/app/internal/stages/applying/runview"
	"github.com/chant-bot/chant/app/internal/stages/drift"
	"github.com/chant-bot/chant/comments/changes"
	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/lists"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/report"
)

// applyEvents returns one notification each for the roots that applied, failed or wait. The root "" stands for the apply as
// a whole.
func applyEvents(a *applying.Apply, failed, waiting []string, pullsOf func(root string) []int) (events []notify.Event) {
	total := runview.Total(a).ChangeSet
	offers := offersByRoot(a)
	add := func(eventType string, roots []string) {
		e := notify.Event{ID: eventID(a.Token, eventType), Type: eventType, Commit: a.Report.Head}
		for _, root := range roots {
			pulls := slices.Sorted(slices.Values(pullsOf(root)))
			e.PullRequests = append(e.PullRequests, pulls...)
			if root == "" {
				continue
			}
			change := rootChange(total, root, slices.Compact(pulls))
			if offer, waits := offers[root]; waits && eventType == notify.Waiting {
				change = offeredChange(offer, root, change.PullRequests)
			}
			e.Roots = append(e.Roots, root)
			e.Changes = append(e.Changes, change)
		}
		slices.Sort(e.PullRequests)
		e.PullRequests = slices.Compact(e.PullRequests)
		if len(roots) > 0 {
			events = append(events, e)
		}
	}
	add(notify.Applied, lists.Union(appliedRoots(a.Report), applying.Confirmed(a)))
	add(notify.Failed, failed)
	add(notify.Waiting, waiting)
	return events
}

// eventID derives an event's ID from the run's token, so that it is the same if the event is sent again after the
// database was restored.
func eventID(token, eventType string) string {
	return uuid.NewSHA1(uuid.NameSpaceOID, []byte(token+" "+eventType)).String()
}

// recordedEvent is the applied event of a run that only the ledger has.
func recordedEvent(token string, run record.Changes) notify.Event {
	e := notify.Event{ID: eventID(token, notify.Applied), Type: notify.Applied, Env: run.Env, Commit: run.Commit, Correction: run.Cause == record.ForDrift}
	for _, root := range run.Roots {
		if root.Outcome != record.OutcomeApplied {
			continue
		}
		var doc changeset.Document
		var pulls []int
		for _, r := range root.Resources {
			doc.Entries = append(doc.Entries, changeset.Entry{Member: root.Root, Address: r.Address, Action: changeset.Action(r.Action)})
			pulls = append(pulls, r.Pulls...)
		}
		pulls = slices.Compact(slices.Sorted(slices.Values(pulls)))
		e.Roots = append(e.Roots, root.Root)
		e.Changes = append(e.Changes, rootChange(&doc, root.Root, pulls))
		e.PullRequests = slices.Compact(slices.Sorted(slices.Values(append(e.PullRequests, pulls...))))
	}
	return e
}

// offersByRoot returns, for each waiting root, the plan with the fewest roots that a user can approve for it. A root that
// was planned again with new inputs has its latest plan.
func offersByRoot(a *applying.Apply) map[string]note.Offer {
	offers := map[string]note.Offer{}
	for _, g := range applying.ClosedGates(a) {
		offer := runview.OfferAt(a, g)
		for root := range g.Plan.Members {
			if known, found := offers[root]; !found || len(offer.Document().Members) < len(known.Document().Members) {
				offers[root] = offer
			}
		}
	}
	return offers
}

// offeredChange counts a root's changes in a plan that waits for approval. A notification has no resource names, because
// they could hold a secret.
func offeredChange(offer note.Offer, root string, pulls []int) notify.Change {
	change := rootChange(offer.Document(), root, pulls)
	for _, h := range offer.Highlights() {
		switch {
		case h.Member != root:
		case h.What == "forget":
			change.Forget++
		case h.What == "runs code" || h.What == "triggers":
			change.RunsCode++
		}
	}
	return change
}

// rootChange counts a root's entries in doc, which is nil if nothing was planned.
func rootChange(doc *changeset.Document, root string, pulls []int) notify.Change {
	var n changes.Totals
	if doc != nil {
		n = changes.Count(&changeset.Document{Entries: doc.EntriesOf(root)})
	}
	return notify.Change{Root: root, Create: n.Create, Update: n.Update, Replace: n.Replace, Destroy: n.Delete, PullRequests: pulls}
}

func driftChanges(result drift.Result) (all []notify.Change) {
	for _, m := range result.With(drift.Drifted) {
		n := m.Counts
		all = append(all, notify.Change{Root: m.Member, Create: n.Create, Update: n.Update, Replace: n.Replace, Destroy: n.Delete})
	}
	return all
}

// appliedRoots returns the roots that a run changed.
func appliedRoots(rep report.Report) (roots []string) {
	for _, m := range rep.Members {
		earlier := rep.Resumed != nil && slices.Contains(rep.Resumed.Applied, m.Component)
		_, later := rep.LaterOf(m)
		unchanged := !later && rep.Green != nil && slices.ContainsFunc(rep.Green.Cover, func(c report.Cover) bool { return c.Member == m.Member && c.Status == report.NothingDue })
		if m.Status == report.MemberApplied && !earlier && !unchanged {
			roots = append(roots, m.Member)
		}
	}
	return roots
}

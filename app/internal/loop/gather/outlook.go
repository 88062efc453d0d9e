package gather

import (
	"context"

	"github.com/chant-bot/chant/app/internal/guards"
	"github.com/chant-bot/chant/app/internal/loop/hosting"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/app/internal/stages/recording"
	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/lists"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/report"
)

// AddOutlook adds to an open pull request's note what would block its roots, and the plan of the
// environment that applies first. others are the stored plans of the same head.
func AddOutlook(ctx context.Context, client *repository.Client, number int, env project.Env, plan hosting.Plan, others []hosting.Plan, in *note.Input) error {
	if plan.Report.Status != report.Planned || plan.NothingDue {
		return nil
	}
	snap, err := client.Snapshot(ctx)
	if err != nil {
		return err
	}
	in.Held, err = HeldAt(snap, place{Env: env, Project: plan.Project})
	if err != nil {
		return err
	}
	if env.ApplyOnMerge && in.BaseBranch != "" {
		notice, err := rewriteNotice(ctx, client, snap, place{Env: env, Project: plan.Project}, in.BaseBranch)
		if err != nil {
			return err
		}
		in.Warnings = append(in.Warnings, lists.Without([]string{notice}, []string{""})...)
	}
	for _, m := range in.Story.Own(plan.Report).Members {
		in.Held.Roots = append(in.Held.Roots, m.Member)
	}
	in.Held.Roots = append(in.Held.Roots, plan.Upstream...)
	if len(env.After) == 0 {
		return nil
	}
	in.After.Env = env.After[0] // one comparison keeps the note short
	first, stored := hosting.PlanAt(others, place{Env: project.Env{Name: in.After.Env}, Project: plan.Project})
	switch {
	case stored:
		in.After.Document = hosting.KnownChanges(first)
	case client.Forge != nil:
		in.After.Document, err = jobDocument(ctx, client, snap, number, in.After.Env, plan)
	}
	return err
}

// jobDocument returns the plan that another environment's job made of the same head. The ledger has it
// only after an approval, so it may be nil.
func jobDocument(ctx context.Context, client *repository.Client, snap *ledger.Snapshot, number int, env string, plan hosting.Plan) (*changeset.Document, error) {
	comments, err := client.Forge.RecentComments(ctx, client.Repo, number)
	if err != nil {
		return nil, err
	}
	all, err := recording.ShownAmong(ctx, client, comments, env, plan.Project)
	if err != nil || len(all) == 0 || all[len(all)-1].Head != plan.Head {
		return nil, err
	}
	shown := all[len(all)-1].Digest
	if shown == plan.Report.Digest {
		return plan.Report.ChangeSet, nil
	}
	side, err := guards.ApprovedSide(snap, project.LedgerPrefix(plan.Project), shown, "")
	return side.Doc, err
}

// HeldAt reads which roots of an environment and project are frozen or stopped.
func HeldAt(snap *ledger.Snapshot, at place) (note.Held, error) {
	env, err := repository.ReadHolds(snap, project.LedgerPrefix(at.Project), at.Env.Name)
	return note.Held{Holds: env.Holds, ByRoot: at.Env.ByRoot}, err
}

// EverHeld reports whether a root of the environment and project was ever frozen or stopped, so that a note may be
// outdated about it.
func EverHeld(h note.Held) bool { return h.Holds.Version != 0 }

// HoldsKey returns a value that changes when a root of an environment is frozen, stopped or released. It is "" while
// none is frozen or stopped.
func HoldsKey(snap *ledger.Snapshot, projectName, env string) (string, error) {
	records, err := repository.ReadHolds(snap, project.LedgerPrefix(projectName), env)
	h := records.Holds
	if err != nil || len(h.Holds)+len(h.Stopped) == 0 {
		return "", err
	}
	return hosting.PostHash(string(record.Holds{Holds: h.Holds, Stopped: h.Stopped}.JSON())), nil
}

package commands

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/chant-bot/chant/app/internal/guards"
	"github.com/chant-bot/chant/app/internal/loop/gather"
	"github.com/chant-bot/chant/app/internal/loop/hosting"
	"github.com/chant-bot/chant/app/internal/loop/pullview"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/comments/command"
	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/drivers/lease"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/reconcile"
	"github.com/chant-bot/chant/engine/rootstate"
	"github.com/chant-bot/chant/forges"
)

// run runs the request's command. This is the one list of commands, for every host.
func (q *request) run(ctx context.Context, parsed command.Parsed) (answer, error) {
	switch q.cmd.Verb {
	case command.Help:
		return answer{reply: note.Help(appName(q.self)), rule: "help"}, nil
	case command.Explain:
		return q.withRole(ctx, reconcile.Anyone, q.explain)
	case command.Approve, command.Waive:
		a, err := q.withRole(ctx, reconcile.Writer, q.approve)
		return q.acceptIfRecorded(ctx, a, err)
	case command.Revoke:
		return q.withRole(ctx, reconcile.Writer, q.revoke)
	case command.Plan:
		return q.withRole(ctx, reconcile.Writer, q.plan)
	case command.Apply:
		return q.withRole(ctx, reconcile.Writer, q.releaseAndApply)
	case command.Cancel:
		return q.withRole(ctx, reconcile.Writer, q.cancel)
	case command.Freeze, command.Unfreeze:
		return q.withRole(ctx, reconcile.Writer, q.inEnv(q.freeze))
	case command.Grant:
		return q.withRole(ctx, reconcile.Writer, q.grant)
	case command.Correct, command.Replace:
		return q.withRole(ctx, reconcile.Writer, q.inEnv(q.repair))
	case command.Unlock:
		if q.cmd.LockID != "" {
			return q.withRole(ctx, reconcile.Administrator, q.inEnv(q.repair))
		}
		return q.withRole(ctx, reconcile.Administrator, q.unlock)
	}
	return refusal(note.NotRun, note.Refused{Lines: parsed.Near}), nil
}

// withRole runs a command if its author has a role. An error that only a user can fix becomes a refusal.
func (q *request) withRole(ctx context.Context, needs reconcile.Role, run func(context.Context) (answer, error)) (answer, error) {
	if login := q.comment.Author.Login; needs > reconcile.Anyone {
		permission, err := repository.PermissionOf(ctx, q.client.Forge, q.client.Repo, login)
		if err != nil {
			return answer{}, fmt.Errorf("reading the permission of %s: %w", login, err)
		}
		has := map[forges.Permission]reconcile.Role{forges.Write: reconcile.Writer, forges.Admin: reconcile.Administrator}[permission]
		if why := reconcile.Admit(needs, has, q.comment.Edited); why != "" {
			return refusal(note.Kind(why), note.Refused{Given: q.cmd.Digest, Names: []string{login}}), nil
		}
	}
	a := answer{}
	err := q.locate(ctx)
	if err == nil {
		a, err = run(ctx)
	}
	if a.refused != nil {
		a.refused.Forge = q.client.Repo.Instance
	}
	var problems project.Problems
	switch {
	case pullview.LedgerTrouble(err) != "":
		return refusal(note.LedgerUnusable, note.Refused{}), nil
	case errors.Is(err, project.ErrNoDeclaration) && !errors.As(err, &problems):
		problems = project.Problems{{File: "chant.workspace.json", Message: "missing on this branch", Next: "add one"}}
	case !errors.As(err, &problems):
		return a, err
	}
	a = refusal(note.Declaration, note.Refused{})
	for _, p := range problems {
		a.refused.Problems = append(a.refused.Problems, note.Problem{File: p.File, Line: p.Line, Field: p.Field, Message: p.Message, Next: p.Next})
	}
	return a, nil
}

// locate reads the comment's pull request, and the environments and projects of its base branch. A comment on a commit
// is about the default branch, or the job's.
func (q *request) locate(ctx context.Context) (err error) {
	if q.places != nil {
		return nil
	}
	if number := q.comment.Ref.Number; number > 0 && q.change.Number == 0 {
		q.change, err = q.client.Forge.Change(ctx, q.client.Repo, number)
		if err != nil {
			return err
		}
	}
	if q.change.State == engine.Merged {
		if _, err := gather.FollowRename(ctx, q.client, &q.change); hosting.UnlessGone(err) != nil {
			return err
		}
	}
	q.branch = cmp.Or(q.change.BaseBranch, q.branch, q.client.DefaultBranch)
	q.base, q.places, err = q.PlacesOf(ctx, q.client, q.branch)
	return err
}

// own returns the environments and projects that this host acts on.
func (q *request) own() []place {
	return slices.DeleteFunc(slices.Clone(q.places), func(at place) bool { return !q.Job.Owns(at.Env.Name, at.Project) })
}

// raiseAffected queues the reconciliation of the comment's pull request and branch.
func (q *request) raiseAffected(ctx context.Context) error {
	if q.change.Number != 0 {
		if err := q.Queue.Raise(ctx, q.client.Repo, hosting.PullOf(q.change.Number)); err != nil {
			return err
		}
	}
	return q.Queue.Raise(ctx, q.client.Repo, hosting.BranchOf(q.branch))
}

// onServer runs a command in the environments that the server runs. It cannot reach those that CI jobs run, so its
// reply says what to do there.
func (q *request) onServer(kind note.Kind, run func() (answer, error)) (answer, error) {
	var names []string
	for _, at := range q.OfJobs(q.own()) {
		names = append(names, at.Env.Name)
	}
	if len(names) == 0 && q.Job == nil {
		return run()
	}
	skipped := refusal(kind, note.Refused{Names: slices.Compact(names)})
	if len(q.OfServer(q.places)) == 0 {
		return skipped, nil
	}
	a, err := run()
	a.reply += "\n" + note.Refusal(*skipped.refused)
	return a, err
}

func (q *request) plan(ctx context.Context) (answer, error) {
	if q.Job == nil && q.change.State == engine.Open {
		if outside, err := q.read().OutsideChant(ctx, q.client, q.change, q.base); outside || err != nil {
			return answer{}, cmp.Or(err, project.ErrNoDeclaration)
		}
	}
	change := q.change
	why := gather.PullOf(change).AdmitPlan(q.base.Declaration, q.cmd.Head)
	a := answer{rule: "plan on command"}
	if why != "" {
		a = refusal(note.Kind(why), note.Refused{Head: change.Head})
	}
	switch polled := q.Job != nil && q.Job.Plan != nil; {
	case change.State != engine.Open || polled && why != "":
		return a, nil
	case polled:
		a.reply = "Planning " + note.Inline(project.Short(change.Head)) + ".\n"
		a.start = func() error { q.Job.Plan(change); return nil }
		return a, nil
	}
	return q.onServer(note.PlannedInCI, func() (answer, error) {
		if why != "" {
			return a, nil
		}
		return a, q.Queue.RequestPlan(ctx, q.client.Repo, change.Number, change.Head, change.BaseBranch)
	})
}

// unlock releases the leases of applies that have died, or the lock that an interrupted apply of a group has left.
func (q *request) unlock(ctx context.Context) (a answer, err error) {
	if q.cmd.Mark != "" {
		a.rule = "unlock of the group " + q.cmd.Mark
		err = q.unlockGroup(ctx)
		a.reply = "Unlocked the roots of " + note.Inline(q.cmd.Mark) + ".\n"
	} else {
		a.rule = "unlock of a dead holder"
		a.reply, err = q.unlockLeases(ctx)
	}
	if held, ok := errors.AsType[*lease.Held](err); ok {
		since, _ := time.Parse(time.RFC3339Nano, held.Since) // the reply omits a zero time
		return refusal(note.HolderAlive, note.Refused{Holder: held.Holder, Since: since}), nil
	}
	if broken, ok := errors.AsType[guards.GroupsUnreadableError](err); ok {
		return refusal(note.GroupsUnreadable, note.Refused{Detail: broken.Error()}), nil
	}
	if _, refused := errors.AsType[*repository.Refusal](err); refused {
		return refusal(note.NoSuchGroup, note.Refused{Names: []string{q.cmd.Mark}, Env: q.anyEnv()}), nil
	}
	return a, err
}

// unlockLeases releases the leases of dead applies, and says what it found.
func (q *request) unlockLeases(ctx context.Context) (reply string, first error) {
	var lines strings.Builder
	for _, at := range q.own() {
		key := project.LeaseKey(at.Env.Name, at.Project)
		holder, err := q.client.Leases.Read(ctx, key)
		first = cmp.Or(first, q.client.Leases.Unlock(ctx, key))
		if holder == nil && err == nil {
			fmt.Fprintf(&lines, "No apply held the lease of %s.\n", note.Inline(key))
		} else { // an unreadable lease is released too
			fmt.Fprintf(&lines, "Released the lease of %s.\n", note.Inline(key))
		}
	}
	return lines.String() + "\nNo Terraform state lock was released. For that, comment `chant unlock " + q.anyEnv() + " ROOT --lock-id ID`.\n", first
}

// anyEnv returns the environment for a command that a reply suggests: its name if there is only one, and otherwise a
// placeholder.
func (q *request) anyEnv() string {
	if len(q.places) == 0 || slices.ContainsFunc(q.places, func(at place) bool { return at.Env.Name != q.places[0].Env.Name }) {
		return "ENV"
	}
	return q.places[0].Env.Name
}

func (q *request) unlockGroup(ctx context.Context) error {
	done, err := guards.UnlockGroup(ctx, q.Stage, q.client, q.cmd.Mark, q.principal(), q.comment.URL)
	if err != nil {
		return err
	}
	runs, err := q.newestRuns(ctx, q.client, q.branch, q.places)
	for _, run := range runs {
		if a := run.Apply; a.Report.Env == done.Env && a.Project == done.Project {
			return q.resumer().queueResume(ctx, done.Env, done.Project, rootstate.Scope{All: !a.Policy.Env.ByRoot, Roots: done.Group.Members})
		}
	}
	return err
}

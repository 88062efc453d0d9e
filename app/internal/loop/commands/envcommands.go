package commands

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/chant-bot/chant/app/internal/loop/gather"
	"github.com/chant-bot/chant/app/internal/loop/hosting"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/app/internal/stages/repairing"
	"github.com/chant-bot/chant/comments/command"
	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/forges"
)

// aboutEnv reports whether a command is about an environment, wherever it is written.
func aboutEnv(cmd command.Command) bool {
	return cmd.Env != "" || project.RepairOf(cmd.Op) > 0
}

// inEnv runs a command in the environment that it names. The CI jobs of other environments skip it.
func (q *request) inEnv(run func(context.Context, repairing.Env) (answer, error)) func(context.Context) (answer, error) {
	return func(ctx context.Context) (a answer, err error) {
		if q.Job != nil && q.Job.Env != q.cmd.Env && slices.ContainsFunc(q.places, func(at place) bool { return at.Env.Name == q.cmd.Env }) {
			return answer{elsewhere: true}, nil
		}
		env, err := repairing.Find(ctx, q.Stage, q.client, q.branch, q.cmd.Env)
		if err == nil {
			a, err = run(ctx, env)
		}
		if refused, ok := errors.AsType[*repository.Refusal](err); ok {
			return refusal(note.NotDone, note.Refused{Detail: refused.Message}), nil
		}
		return a, err
	}
}

// commentLine identifies the command on the ledger.
func (q *request) commentLine() string {
	return fmt.Sprintf("%s-%d-%d", q.comment.Ref.Kind, q.comment.Ref.ID, q.cmd.Line)
}

// checkMayFreeze returns a refusal unless the comment's author is an approver or an administrator.
func (q *request) checkMayFreeze(ctx context.Context, env repairing.Env) (answer, error) {
	permission, err := repository.PermissionOf(ctx, q.client.Forge, q.client.Repo, q.comment.Author.Login)
	if err != nil || permission == forges.Admin {
		return answer{}, err
	}
	reason, err := repository.CheckApprover(ctx, q.client.Approvers(env.Env, nil), q.principal())
	if err != nil || reason.Code == "" {
		return answer{}, err
	}
	return refusal(replyTo(reason), note.Refused{Names: reason.Names, Forge: q.client.Repo.Instance}), nil
}

// freeze freezes or unfreezes.
func (q *request) freeze(ctx context.Context, env repairing.Env) (answer, error) {
	if a, err := q.checkMayFreeze(ctx, env); err != nil || a.refused != nil {
		return a, err
	}
	ends := q.cmd.Verb == command.Unfreeze
	lines, err := env.Freeze(ctx, record.FreezeAct{
		Members: q.cmd.Names(), Ends: ends, By: q.principal(), Reason: q.cmd.Reason, Comment: q.commentLine(), At: repository.CommentTime(q.comment),
	}, note.Inline)
	if err == nil {
		err = errors.Join(q.storeFreezes(ctx, env.Branch), q.raiseAffected(ctx), q.Queue.Raise(ctx, q.client.Repo, hosting.BranchOf(env.Branch)))
	}
	if q.Job != nil && ends {
		q.Job.Unfroze = true
	}
	return answer{rule: string(q.cmd.Verb) + " of " + joinNonEmpty(" in ", strings.Join(q.cmd.Names(), ", "), env.Name), reply: strings.Join(lines, "\n\n") + "\n"}, err
}

// storeFreezes updates the overview now, because the branch may have to wait for its turn.
func (q *request) storeFreezes(ctx context.Context, branch string) error {
	if q.Job != nil {
		return nil
	}
	_, places, err := q.PlacesOf(ctx, q.client, branch)
	if err != nil {
		return err
	}
	return gather.StoreFreezes(ctx, q.Facts, q.client, branch, places)
}

// repair stores a request to replace resources, correct drift or release a state lock. The apply job runs it, because only
// that has the credentials.
func (q *request) repair(ctx context.Context, env repairing.Env) (answer, error) {
	switch branch := cmp.Or(env.Branch, q.branch); {
	case q.change.Number == 0 || branch != q.branch:
		return answer{}, repository.Refusef("write this command on a pull request into %s, where chant can post the result", branch)
	case q.Job == nil && !env.ApplyOnMerge:
		return answer{}, repository.Refusef("the server runs no applies in %s; repair it where it is applied, or %s", env.Name, env.HowToApply())
	}
	projectName, err := env.ProjectOf(ctx, q.cmd.Root, q.cmd.Project)
	if err != nil || !q.Job.Owns(env.Name, projectName) {
		return answer{elsewhere: true}, err
	}
	r := record.Repair{
		Root: q.cmd.Root, Replace: q.cmd.Names(), Drift: q.cmd.Verb == command.Correct, LockID: q.cmd.LockID,
		By: q.principal(), PR: q.change.Number, Comment: q.commentLine(), At: repository.CommentTime(q.comment).UTC(),
	}
	if err := env.Request(ctx, projectName, r, repository.AccountOf(q.client, q.comment.Author)); err != nil {
		return answer{}, err
	}
	next := "Its plan will be posted here, and needs an approval."
	if r.LockID != "" {
		next = "It runs when no apply holds the lease, and the result will be posted here."
	}
	return answer{rule: "repair of " + r.Root + " in " + env.Name, reply: "Queued the request to " + r.Describe(note.Inline) + ". " + next + "\n"}, q.raiseAffected(ctx)
}

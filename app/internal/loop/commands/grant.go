package commands

import (
	"context"
	"slices"
	"strings"

	"github.com/chant-bot/chant/app/internal/host/stage"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/engine/project"
)

// grant lets a root use a restricted credentials entry, for one of the entry's owners.
func (q *request) grant(ctx context.Context) (answer, error) {
	entries := q.Credentials.Entries(q.client.Repo, q.cmd.Env)
	i := slices.IndexFunc(entries, func(e stage.Entry) bool { return e.Name == q.cmd.Entry })
	if i < 0 {
		return refusal(note.NotDone, note.Refused{Detail: "that environment has no such credentials entry on a server; copy the whole line from the note"}), nil
	}
	owners := strings.Fields(strings.ToLower(strings.Join(entries[i].Owners, " ")))
	reason, err := repository.CheckApprover(ctx, q.client.Approvers(project.Env{Approvers: owners}, nil), q.principal())
	if err != nil {
		return answer{}, err
	} else if reason.Code != "" {
		for i, owner := range owners {
			owners[i] = q.client.Repo.Instance.ShortName(owner)
		}
		return refusal(note.NotDone, note.Refused{Detail: "only " + strings.Join(owners, ", ") + " can grant the credentials " + q.cmd.Entry}), nil
	}
	if err := q.Credentials.Grant(ctx, q.client.Repo, q.cmd.Env, entries[i], q.cmd.Mark, q.principal()); err != nil {
		return answer{}, err
	}
	planned, err := q.plan(ctx)
	next := "Planning again."
	if planned.refused != nil {
		next = "To use them, comment `chant plan` on the pull request that needs them, or `chant apply` there if it is merged."
	}
	return answer{rule: "grant of " + q.cmd.Entry + " in " + q.cmd.Env + " to " + q.cmd.Mark, reply: "Granted the credentials " + note.Inline(q.cmd.Entry) + ". " + next + "\n"}, err
}

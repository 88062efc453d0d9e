package commands

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/chant-bot/chant/app/internal/loop/hosting"
	"github.com/chant-bot/chant/app/internal/mergestatus"
	"github.com/chant-bot/chant/comments/command"
	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/engine/project"
)

// withIdlePools adds a warning to the reply if the command needs an apply job, and that job's pool has no worker.
func (q *request) withIdlePools(ctx context.Context, a answer) (answer, error) {
	needsJob := false
	switch q.cmd.Verb {
	case command.Apply, command.Correct, command.Replace:
		needsJob = true
	case command.Approve, command.Waive, command.Cancel:
		needsJob = !q.aboutPull() || project.RepairOf(q.cmd.Op) > 0
	case command.Unlock:
		needsJob = q.cmd.LockID != ""
	default:
	}
	if !needsJob || a.refused != nil {
		return a, nil
	}
	envs := hosting.EnvsOf(q.OfServer(q.places))
	if only := cmp.Or(a.env, q.cmd.Env); only != "" {
		envs = slices.DeleteFunc(envs, func(env string) bool { return env != only })
	}
	idle, err := q.Queue.IdlePools(ctx, q.client.Repo, envs)
	for _, env := range envs {
		if pool := idle[env]; pool != "" {
			a.reply = strings.TrimPrefix(a.reply+"\n", "\n") + "Nothing happens in " + note.Inline(env) + " yet. " + mergestatus.WaitForWorker(pool).Details
		}
	}
	return a, err
}

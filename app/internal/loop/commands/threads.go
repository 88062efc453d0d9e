package commands

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/chant-bot/chant/app/internal/loop/gather"
	"github.com/chant-bot/chant/app/internal/loop/hosting"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/app/internal/stages/applying"
	"github.com/chant-bot/chant/app/internal/stages/recording"
	"github.com/chant-bot/chant/comments/command"
	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/forges"
)

// answerWithin stops a new installation from answering old comments, or starting jobs for them.
const answerWithin = 24 * time.Hour

// thread is the comments on a pull request or a commit. A job has no database, so it reads them
// all each time. The ledger and its own replies say which commands it has handled.
type thread struct {
	Handler

	client   *repository.Client
	change   engine.Change // zero for a commit
	comments []forges.Comment
	// greenOps name the applies of the unapplied commits on the ledger. They are set once the merge is green.
	greenOps []string
	// onlyEnv limits the thread to the commands about an environment, and to the revocations posted after repairSince.
	onlyEnv     bool
	repairSince time.Time
	// revocable also admits every other revocation, because the pull request's code has not run yet.
	revocable bool
}

// ReadPull runs the new commands on a pull request. greenOps are the ops of the unapplied commits, once its merge is green.
func (h Handler) ReadPull(ctx context.Context, client *repository.Client, change engine.Change, greenOps []string) error {
	comments, err := client.Forge.RecentComments(ctx, client.Repo, change.Number)
	return thread{Handler: h, client: client, change: change, comments: comments, greenOps: greenOps}.read(ctx, err)
}

// ReadFinished reads the commands that still matter on a pull request that is closed, or whose merge is green.
func (h Handler) ReadFinished(ctx context.Context, client *repository.Client, change engine.Change, revocable bool) error {
	comments, err := client.Forge.RecentComments(ctx, client.Repo, change.Number)
	return thread{Handler: h, client: client, change: change, comments: comments, onlyEnv: true, revocable: revocable}.read(ctx, err)
}

// RevocablePulls returns the merged pull requests whose plans were empty. They count as applied, but their code has not run,
// so their approvals can still be revoked.
func (h Handler) RevocablePulls(ctx context.Context, client *repository.Client) ([]int, error) {
	snap, err := client.Snapshot(ctx)
	if err != nil {
		return nil, err
	}
	env, err := repository.ReadStates(snap, project.LedgerPrefix(h.Job.Project), h.Job.Env)
	return env.RevocablePulls(), err
}

// ReadRevocable runs the new revocations on those pull requests, because the next apply may be the first to run their code.
func (h Handler) ReadRevocable(ctx context.Context, client *repository.Client) error {
	numbers, err := h.RevocablePulls(ctx, client)
	for _, number := range numbers {
		change, err := client.Forge.Change(ctx, client.Repo, number)
		if err == nil {
			err = h.ReadFinished(ctx, client, change, true)
		}
		if err != nil && !errors.Is(err, forges.ErrNotFound) {
			return err
		}
	}
	return err
}

// ReadGreen reads the comments on the pull requests of a green commit, on the commit, and on earlier
// ones that reached a gate.
func (h Handler) ReadGreen(ctx context.Context, client *repository.Client, t applying.Target) error {
	if repair := applying.ReplacementOf(t); repair != nil {
		return h.readRepair(ctx, client, *repair)
	}
	snap, err := client.Snapshot(ctx)
	if err != nil {
		return err
	}
	merges, err := applying.MergesOf(snap, t)
	if err != nil {
		return err
	}
	h.Job.Applying = &t
	defer func() { h.Job.Applying = nil }()
	var commits, ops []string
	for _, commit := range applying.Range(t) {
		op := project.OpGreen(commit, h.Job.Project)
		if lines, err := gather.GateLines(ctx, client, h.Job.Project, op); err != nil {
			return err
		} else if len(lines) > 0 || commit == t.Commit {
			commits = append(commits, commit)
			ops = append(ops, op)
		}
	}
	for _, m := range merges {
		if m.PR == nil {
			continue
		}
		change, err := client.Forge.Change(ctx, client.Repo, *m.PR)
		if err == nil {
			err = h.ReadPull(ctx, client, change, ops)
		}
		if err != nil && !errors.Is(err, forges.ErrNotFound) {
			return err
		}
	}
	for _, commit := range commits {
		comments, err := client.Forge.CommitComments(ctx, client.Repo, commit)
		if err := (thread{Handler: h, client: client, comments: comments, greenOps: ops}).read(ctx, err); err != nil {
			return err
		}
	}
	return nil
}

// read runs the new commands among the comments. listing is the error of listing them.
func (t thread) read(ctx context.Context, listing error) error {
	if _, forbidden := errors.AsType[*forges.Forbidden](listing); forbidden {
		t.Job.Logf("warning: approve and revoke comments are ignored: %v", listing)
	} else if listing != nil && !errors.Is(listing, forges.ErrNotSupported) {
		return listing
	}
	if len(t.comments) == 0 {
		return nil
	}
	self, err := t.client.Forge.Self(ctx)
	if err != nil && !hosting.IsRejection(err) { // without it, "chant" still starts a command
		return err
	}
	self.ID = 0 // do not skip its comments: the token may be a person's
	slices.SortStableFunc(t.comments, func(a, b forges.Comment) int { return a.CreatedAt.Compare(b.CreatedAt) })
	q := &request{Handler: t.Handler, client: t.client, self: self, change: t.change, branch: t.Job.Branch, comments: t.comments}
	for _, listed := range t.comments {
		q.comment = listed
		q.duplicates = nil
		if err := t.runNew(ctx, q); err != nil {
			return fmt.Errorf("reading the comment %s: %w", listed.URL, err)
		}
	}
	return nil
}

// runNew runs the commands of a comment that the job has not handled.
func (t thread) runNew(ctx context.Context, q *request) error {
	if listed := commandsOf(parse(t.client, q.comment, q.self)); len(listed) == 0 || repository.ByMachine(q.comment) {
		return nil
	} else if listed, err := t.unhandled(ctx, q, listed); err != nil || len(listed) == 0 {
		return err
	}
	current, err := t.client.Forge.Comment(ctx, t.client.Repo, q.comment.Ref) // a list may not show edits
	missing := errors.Is(err, forges.ErrNotFound)
	switch {
	case missing:
		current = q.comment
	case err != nil || repository.ByMachine(current):
		return err
	}
	q.comment = current
	parsed := parse(t.client, current, q.self)
	commands, err := t.unhandled(ctx, q, commandsOf(parsed))
	// The forge may list a comment before it returns it by ID. Run the commands that stop an apply anyway, because they
	// must not wait for the next job.
	commands = slices.DeleteFunc(commands, func(cmd command.Command) bool { return missing && !isStop(cmd) })
	for i := 0; i < len(commands) && err == nil; i++ {
		var a answer
		q.cmd = commands[i]
		a, err = q.run(ctx, parsed)
		if err == nil && !a.elsewhere {
			err = t.answer(ctx, q, a)
		}
	}
	return err
}

func (t thread) answers(c forges.Comment) bool {
	return !t.Job.Silent && t.Now().Sub(c.CreatedAt) <= answerWithin
}

func (t thread) unhandled(ctx context.Context, q *request, commands []command.Command) (left []command.Command, err error) {
	if err := q.locate(ctx); err != nil || len(q.places) == 0 {
		return nil, err
	}
	for _, cmd := range commands {
		if !t.concerns(q, cmd) {
			continue
		}
		// A refused approval must not count later, when its author no longer expects it to.
		replies, err := recording.TrustedWith(ctx, t.client, t.comments, t.answerMarker(q.comment.Ref, cmd))
		handled := len(replies) > 0 && cmd.Verb != command.Revoke
		if err == nil && !handled && isGateCommand(cmd) {
			handled, err = t.recorded(ctx, t.client, q.comment, cmd, append([]string{cmd.Op, project.OpPull(t.change.Number, t.Job.Project)}, t.greenOps...))
		}
		if err != nil {
			return nil, err
		}
		if !handled {
			left = append(left, cmd)
		}
	}
	return left, nil
}

func isGateCommand(cmd command.Command) bool {
	return cmd.Verb == command.Approve || cmd.Verb == command.Waive || cmd.Verb == command.Revoke
}

// concerns reports whether a command is this job's to run.
func (t thread) concerns(q *request, cmd command.Command) bool {
	own := q.places[0].Env
	hasGate := func(at place) bool { return cmd.Gate != "" && at.Env.Gate == project.BaseGate(cmd.Gate) }
	duringRepair := !t.repairSince.IsZero() && !q.comment.CreatedAt.Before(t.repairSince)
	revokes := cmd.Verb == command.Revoke && (t.revocable || duringRepair)
	switch {
	case t.onlyEnv && !aboutEnv(cmd) && !revokes && cmd.Verb != "" && cmd.Verb != command.Apply:
		return false
	case own.InCI() && cmd.Verb != command.Revoke: // leave it to the server, which may have refused it
		return false
	case !isGateCommand(cmd):
		return t.answers(q.comment) || t.Job.Silent && cmd.Verb == ""
	}
	if cmd.Op == "" {
		return true
	}
	othersGate := !hasGate(q.places[0]) && slices.ContainsFunc(q.places, hasGate)
	return project.ProjectOfOp(cmd.Op) == t.Job.Project && !othersGate
}

// answer logs a result and responds. The reply is the only record of a command that is not on the
// ledger, so nothing starts until it is posted.
func (t thread) answer(ctx context.Context, q *request, a answer) error {
	reaction, reply := a.response()
	switch {
	case a.refused != nil:
		t.Job.Logf("warning: the comment %s: %s", q.comment.URL, strings.Join(strings.Fields(strings.ReplaceAll(reply, "```", "")), " "))
	case isGateCommand(q.cmd):
		t.Job.Logf("recorded the %s comment %s by %s", q.cmd.Verb, q.comment.URL, q.principal())
	default:
		reply = cmp.Or(reply, "Done.\n")
	}
	if !t.answers(q.comment) || q.places[0].Env.InCI() {
		if a.refused == nil { // react now: later jobs will see it as handled
			_ = t.client.Forge.React(ctx, t.client.Repo, q.comment.Ref, reaction)
		}
		return nil
	}
	if reply != "" && len(q.places) > 1 { // each job replies for itself
		reply = "For " + note.Inline(strings.TrimSpace(t.Job.Project+" "+t.Job.Env)) + ":\n\n" + reply
	}
	if err := q.respond(ctx, reaction, t.answerMarker(q.comment.Ref, q.cmd), reply); err != nil {
		t.Job.Logf("warning: the comment %s is not answered: %v", q.comment.URL, err)
	} else if a.start != nil {
		return a.start()
	}
	return nil
}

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
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/comments/command"
	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/alerts"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/drivers/git"
	"github.com/chant-bot/chant/forges"
)

// Outcome is the result of one comment.
type Outcome string

// The outcomes.
const (
	NoCommand Outcome = "no command"
	Gone      Outcome = "gone"
	TooOld    Outcome = "too old"
	Done      Outcome = "done"
	Refused   Outcome = "refused"
)

// request is a comment, a review or a button press, with the command being run.
type request struct {
	Handler

	client   *repository.Client
	comment  forges.Comment
	cmd      command.Command
	self     engine.Actor
	delivery string // for the audit
	runPulls []int  // for the audit of a run's button

	// The other fields are set by locate.
	change engine.Change // zero on a commit
	branch string
	base   repository.Bound
	places []place

	comments []forges.Comment // of the pull request, once they are read
	// duplicates are the URLs of an environment's notes, if it has several.
	duplicates []string
}

// answer is the result of one command.
type answer struct {
	refused *note.Refused // nil if it was accepted
	reply   string
	env     string // of an approval
	rule    string // what decided the command, for the audit
	digest  digest.Digest
	// elsewhere reports that the command is for the CI job of another environment or project, which replies instead.
	elsewhere bool
	// start is what a CI job does once its reply is posted. It may be nil.
	start func() error
}

func refusal(kind note.Kind, r note.Refused) answer {
	r.Kind = kind
	return answer{refused: &r, rule: string(kind), digest: r.Given}
}

// response returns the reaction and the reply.
func (a answer) response() (forges.Reaction, string) {
	if a.refused != nil {
		return forges.Refused, note.Refusal(*a.refused)
	}
	return forges.Counted, a.reply
}

// parse finds the commands in a comment. chant's own comments have none, whichever account wrote them.
func parse(client *repository.Client, c forges.Comment, self engine.Actor) command.Parsed {
	byOwnAccount := c.Author.ID == self.ID && self.ID != 0 && !client.SharedAccount
	if strings.HasPrefix(c.Body, repository.CommentMarker) || byOwnAccount {
		return command.Parsed{}
	}
	return command.Parse(c.Body, appName(self))
}

func appName(self engine.Actor) string { return strings.TrimSuffix(self.Login, "[bot]") }

// readComment returns forges.ErrNotFound for a deleted comment.
func (h Handler) readComment(ctx context.Context, client *repository.Client, ref engine.CommentRef) (*request, command.Parsed, error) {
	comment, err := client.Forge.Comment(ctx, client.Repo, ref)
	if err != nil {
		return nil, command.Parsed{}, fmt.Errorf("reading the comment: %w", err)
	}
	self, err := client.Forge.Self(ctx)
	return &request{Handler: h, client: client, comment: comment, self: self}, parse(client, comment, self), err
}

// Handle runs the commands of a comment as it is now, unless it was written before since. Handling it twice
// is harmless, because the ledger or chant's reply names the comment. delivery is for the audit, and may be empty.
func (h Handler) Handle(ctx context.Context, client *repository.Client, ref engine.CommentRef, delivery string, since time.Time) (Outcome, error) {
	q, parsed, err := h.readComment(ctx, client, ref)
	switch {
	case errors.Is(err, forges.ErrNotFound):
		return Gone, nil
	case err != nil:
		return "", err
	case len(parsed.Commands)+len(parsed.Near) == 0:
		return NoCommand, nil
	case !q.comment.CreatedAt.IsZero() && q.comment.CreatedAt.Before(since):
		return TooOld, nil
	case repository.ByMachine(q.comment): // no reply, or two bots could answer each other forever
		return Refused, q.respond(ctx, forges.Refused, "", "")
	}
	commands, err := q.unanswered(ctx, commandsOf(parsed))
	if err != nil {
		return "", err
	}
	if len(commands) == 0 {
		return Done, nil
	}
	if err := q.respond(ctx, forges.Seen, "", ""); err != nil {
		return "", err
	}
	outcome := Done
	q.delivery = delivery
	for _, q.cmd = range commands {
		a, err := q.run(ctx, parsed)
		if err == nil {
			a, err = q.withIdlePools(ctx, a)
		}
		if err == nil {
			err = q.audit(ctx, "comment "+string(q.cmd.Verb), a)
		}
		reaction, reply := a.response()
		if err == nil {
			err = q.respond(ctx, reaction, q.answerMarker(ref, q.cmd), reply)
		}
		if err != nil {
			return "", err
		}
		if a.refused != nil {
			outcome = Refused
		}
	}
	return outcome, nil
}

// unanswered leaves out the commands that chant has replied to. A restored database has forgotten them, and an old `chant
// apply` must not resume roots that were stopped later. Revoke, freeze and cancel always run, because repeating them is
// safe.
func (q *request) unanswered(ctx context.Context, commands []command.Command) (left []command.Command, _ error) {
	for _, cmd := range commands {
		err := forges.ErrNotFound
		if !isStop(cmd) {
			_, err = q.client.Forge.FindReply(ctx, q.client.Repo, q.comment.Ref, q.answerMarker(q.comment.Ref, cmd))
		}
		switch {
		case errors.Is(err, forges.ErrNotFound), errors.Is(err, forges.ErrNotSupported):
			left = append(left, cmd)
		case err != nil:
			return nil, fmt.Errorf("looking for an earlier reply: %w", err)
		}
	}
	return left, nil
}

// commandsOf returns a comment's commands. If some lines only resemble commands, a zero Command comes first, whose reply
// says so.
func commandsOf(parsed command.Parsed) []command.Command {
	return slices.Concat(make([]command.Command, min(len(parsed.Near), 1)), parsed.Commands)
}

func (q *request) principal() string { return q.client.Repo.Instance.Principal(q.comment.Author.Login) }

// answerMarker is the hidden first line of the reply to a command, which keeps it from being posted twice. Each CI job has
// its own.
func (h Handler) answerMarker(ref engine.CommentRef, cmd command.Command) string {
	marker := fmt.Sprintf("%sanswer:%s-%d-%d", repository.CommentMarker, ref.Kind, ref.ID, cmd.Line)
	if h.Job != nil {
		marker += ":" + h.Job.Env + ":" + h.Job.Project
	}
	return marker + " -->"
}

// respond reacts to the comment, and replies if there is a reply or it cannot have a reaction.
func (q *request) respond(ctx context.Context, reaction forges.Reaction, marker, reply string) error {
	forge := q.client.Forge
	repo := q.client.Repo
	err := forge.React(ctx, repo, q.comment.Ref, reaction)
	if _, limited := errors.AsType[*forges.RateLimited](err); limited {
		return err
	}
	if errors.Is(err, forges.ErrNotSupported) && reaction == forges.Counted {
		reply = cmp.Or(reply, "Counted.\n")
	}
	if reply == "" {
		return nil
	}
	if _, err := forge.FindReply(ctx, repo, q.comment.Ref, marker); !errors.Is(err, forges.ErrNotFound) {
		return err
	}
	_, err = forge.Reply(ctx, repo, q.comment.Ref, marker+"\n"+reply)
	if errors.Is(err, forges.ErrNotFound) && q.Job == nil {
		return nil
	}
	return err
}

// CommentFailed replies that a command will be retried after an internal error.
func (h Handler) CommentFailed(ctx context.Context, client *repository.Client, ref engine.CommentRef, reference string) error {
	return h.replyRetrying(ctx, client, ref, "trouble", note.Refusal(note.Refused{Kind: note.Internal, Ref: reference}))
}

// CommentForbidden replies that the forge has refused a request which a command needs.
func CommentForbidden(ctx context.Context, h Handler, client *repository.Client, ref engine.CommentRef, refusal *forges.Forbidden) error {
	return h.replyRetrying(ctx, client, ref, "trouble",
		"**Not recorded yet.** For "+note.Text(refusal.Call)+", chant's account needs "+note.Text(refusal.Permission)+". Ask an operator. chant will retry.")
}

// CommentRejected replies that a command could not be pushed to the ledger.
func (h Handler) CommentRejected(ctx context.Context, client *repository.Client, ref engine.CommentRef, rejected *git.Rejected) error {
	return h.replyRetrying(ctx, client, ref, "rejected", "**Not recorded yet.** "+gather.BlockedByPush(gather.RejectionOf(rejected)).Details)
}

func (h Handler) replyRetrying(ctx context.Context, client *repository.Client, ref engine.CommentRef, kind, reply string) error {
	q, parsed, err := h.readComment(ctx, client, ref)
	switch {
	case errors.Is(err, forges.ErrNotFound):
		return nil
	case err != nil || len(parsed.Commands) == 0 || repository.ByMachine(q.comment):
		return err
	}
	return q.respond(ctx, forges.Seen, retryingMarker(kind, ref), reply)
}

func retryingMarker(kind string, ref engine.CommentRef) string {
	return fmt.Sprintf("%s%s:%s-%d -->", repository.CommentMarker, kind, ref.Kind, ref.ID)
}

// CommentRetried resolves the replies of CommentFailed and CommentRejected.
func CommentRetried(ctx context.Context, r Handler, client *repository.Client, ref engine.CommentRef) {
	for _, kind := range []string{"trouble", "rejected"} {
		r.write().ResolveOwn(ctx, client, ref.Number, retryingMarker(kind, ref), alerts.Handled)
	}
}

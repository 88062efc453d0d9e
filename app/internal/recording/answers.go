package recording

import (
	"context"
	"fmt"
	"time"

	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/comments/command"
	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/forges"
)

// answerWithin keeps a new installation from answering, or acting on, old comments.
const answerWithin = 24 * time.Hour

// Answer decides a command other than approve and revoke, from an author with write permission.
// It returns the reply as Markdown, and what to do once the reply is posted, or nil. With no
// reply, nothing happens and the command is offered again on the next read.
type Answer func(change engine.Change, cmd command.Command) (reply string, then func() error)

// answerMarker starts the reply to one line of a comment. The reply is the only record that
// the line was handled.
func (r CommentReader) answerMarker(c forges.Comment, line int) string {
	return fmt.Sprintf("%sanswer:%s-%d-%d:%s:%s -->", repository.CommentMarker, c.Ref.Kind, c.Ref.ID, line, r.Env.Name, r.Member)
}

func (r CommentReader) answered(ctx context.Context, c forges.Comment, line int) (bool, error) {
	replies, err := trustedWith(ctx, r.Site, r.comments, r.answerMarker(c, line))
	return len(replies) > 0, err
}

// reply answers a line once, and reports whether this call did.
func (r CommentReader) reply(ctx context.Context, c forges.Comment, line int, text string) (bool, error) {
	if r.Answer == nil || text == "" || r.Now().Sub(c.CreatedAt) > answerWithin {
		return false, nil
	}
	if done, err := r.answered(ctx, c, line); err != nil || done {
		return false, err
	}
	_, err := r.Site.Forge.Reply(ctx, r.Site.Repo, c.Ref, r.answerMarker(c, line)+"\n"+text)
	if err != nil {
		r.warn(fmt.Sprintf("the comment %s is not answered: %v", c.URL, err))
	}
	return err == nil, nil
}

// next is the Markdown that follows the reason.
func (e *outdatedLineError) next() string {
	switch {
	case e.current.Digest.IsZero():
		return "\nIf a plan needs an approval, the note will show its line.\n"
	case e.current.Sign:
		return "\nRead the current plan, and if it is right, sign it in a clone:\n\n" + note.Fence("", e.current.Command())
	}
	return "\nRead the current plan, and if it is right, comment:\n\n" + note.Fence("", e.current.Comment())
}

func (r CommentReader) refuse(ctx context.Context, c forges.Comment, line int, why, next string) error {
	r.warn("the comment " + c.URL + " does not count: " + why)
	replied, err := r.reply(ctx, c, line, "This comment does not count for "+note.Inline(r.Env.Name)+": "+note.Text(why)+".\n"+next)
	if replied {
		_ = r.Site.Forge.React(ctx, r.Site.Repo, c.Ref, forges.Refused) // the reply says the same
	}
	return err
}

func (r CommentReader) confirm(ctx context.Context, c forges.Comment, cmd command.Command, at gate.Act) error {
	if r.Answer == nil {
		return nil
	}
	if r.Progress != nil {
		r.Progress(fmt.Sprintf("recorded %s %s %s by %s", cmd.Verb, at.Op, at.Gate, at.By))
	}
	if r.Site.Forge.React(ctx, r.Site.Repo, c.Ref, forges.Counted) == nil {
		return nil
	}
	text := note.Approved(at.Op, at.Gate, cmd.Digest, nil, 0)
	if cmd.Verb == command.Revoke {
		text = note.TakenBack(at.Op, at.Gate)
	}
	_, err := r.reply(ctx, c, cmd.Line, text)
	return err
}

func (r CommentReader) answer(ctx context.Context, c forges.Comment, cmd command.Command) error {
	text, then := r.Answer(r.change, cmd)
	if replied, err := r.reply(ctx, c, cmd.Line, text); !replied || then == nil {
		return err
	}
	return then()
}

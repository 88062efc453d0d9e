package recording

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/chant-bot/chant/app/internal/failure"
	"github.com/chant-bot/chant/app/internal/gating"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/app/internal/stage"
	"github.com/chant-bot/chant/comments/command"
	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/forges"
)

// CommentReader records approve and revoke comments where no server does. Each is recognised by
// its URL, so jobs and a server can all read the same comment.
type CommentReader struct {
	*stage.Stage

	Site     *repository.Site
	Env      project.Env
	Envs     []project.Env // all that are declared
	Identity *project.Identity
	Member   string
	Green    string // the op of the apply; "" before the merge is green
	Progress func(line string)
	// Rule returns a gate's review rule, given the plan that waits there. It may be nil.
	Rule func(gateName string, doc *changeset.Document) (*gate.ReviewRule, error)
	// Answer is nil for a reader that writes nothing on the forge.
	Answer Answer

	change   engine.Change // zero for the comments on a commit
	comments []forges.Comment
	shown    []note.ShownPlan
	onlyOp   string // if set, all commands but approvals of this op are ignored
}

func parseComment(c forges.Comment) command.Parsed {
	if repository.ByMachine(c) || strings.HasPrefix(c.Body, repository.CommentMarker) {
		return command.Parsed{}
	}
	return command.Parse(c.Body, "")
}

func gateCommands(c forges.Comment) []command.Command {
	return slices.DeleteFunc(parseComment(c).Commands, func(cmd command.Command) bool {
		return cmd.Verb != command.Approve && cmd.Verb != command.Revoke
	})
}

// ReadPull reads the comments on a pull request.
func (r CommentReader) ReadPull(ctx context.Context, change engine.Change) error {
	comments, err := r.Site.Forge.RecentComments(ctx, r.Site.Repo, change.Number)
	if r.change = change; err == nil && r.Green == "" {
		r.shown, err = ShownAmong(ctx, r.Site, comments, r.Env.Name, r.Member)
	}
	return r.Read(ctx, comments, err)
}

// ReadOvertaken answers the approvals that were written on an earlier green commit for its own gates.
func (r CommentReader) ReadOvertaken(ctx context.Context, snap *ledger.Snapshot, commit string) error {
	op := project.OpGreen(commit, r.Member)
	if lines, err := gating.GateLines(snap, project.LedgerPrefix(r.Member), op); err != nil || len(lines) == 0 || op == r.Green {
		return err
	}
	comments, err := r.Site.Forge.CommitComments(ctx, r.Site.Repo, commit)
	r.onlyOp = op
	return r.Read(ctx, comments, err)
}

// readComments reads the comments on the pull request that is being recorded.
func (r *recording) readComments(ctx context.Context, member string) error {
	if !r.in.ReadComments || !r.merged {
		return nil
	}
	return CommentReader{
		Stage: r.Stage, Site: r.in.Site, Env: r.policy.Env, Member: member, Progress: r.in.Progress,
		Rule: func(string, *changeset.Document) (*gate.ReviewRule, error) { return r.rule, nil },
		Envs: r.policy.Envs, Identity: r.policy.Identity,
	}.ReadPull(ctx, r.change)
}

// Read takes the result of listing comments.
func (r CommentReader) Read(ctx context.Context, comments []forges.Comment, listing error) error {
	if _, forbidden := errors.AsType[*forges.Forbidden](listing); forbidden {
		r.warn("approve and revoke comments are ignored: " + listing.Error())
	} else if listing != nil && !errors.Is(listing, forges.ErrNotSupported) {
		return listing
	}
	slices.SortStableFunc(comments, func(a, b forges.Comment) int { return a.CreatedAt.Compare(b.CreatedAt) })
	r.comments = comments
	for _, listed := range comments {
		if err := r.readComment(ctx, listed); err != nil {
			return fmt.Errorf("recording the comment %s: %w", listed.URL, err)
		}
	}
	return nil
}

func (r CommentReader) commands(c forges.Comment) []command.Command {
	if r.Env.InCI() { // the server answers, and an approval that it refused must not count here
		return slices.DeleteFunc(gateCommands(c), func(cmd command.Command) bool { return cmd.Verb != command.Revoke })
	}
	if r.onlyOp != "" {
		return slices.DeleteFunc(gateCommands(c), func(cmd command.Command) bool { return cmd.Verb != command.Approve || cmd.Op != r.onlyOp })
	}
	if r.Answer == nil {
		return gateCommands(c)
	}
	return parseComment(c).Commands
}

func (r CommentReader) readComment(ctx context.Context, listed forges.Comment) error {
	if near := parseComment(listed).Near; len(near) > 0 {
		text := fmt.Sprintf("Line %d was not run: %s\n", near[0].Line, note.Text(near[0].Why))
		if replied, err := r.reply(ctx, listed, near[0].Line, text); err != nil {
			return err
		} else if replied || r.Answer == nil {
			r.warn(fmt.Sprintf("line %d of the comment %s was not run; write a command correctly and on a line of its own", near[0].Line, listed.URL))
		}
	}
	if len(r.commands(listed)) == 0 {
		return nil
	}
	c, err := r.Site.Forge.Comment(ctx, r.Site.Repo, listed.Ref) // a list may not show edits
	if err != nil && !errors.Is(err, forges.ErrNotFound) {
		return err
	}
	for _, cmd := range r.commands(c) {
		// An approval that was refused must not count later, when its author no longer expects it to.
		answered, err := r.answered(ctx, c, cmd.Line)
		if err == nil && (!answered || cmd.Verb == command.Revoke) {
			err = r.run(ctx, c, cmd)
		}
		if refusal, ok := errors.AsType[*failure.Refusal](err); ok {
			err = r.refuse(ctx, c, cmd.Line, refusal.Message, "")
		} else if outdated, ok := errors.AsType[*outdatedLineError](err); ok {
			err = r.refuse(ctx, c, cmd.Line, outdated.why, outdated.next())
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func (r CommentReader) warn(text string) {
	if r.Progress != nil {
		r.Progress("warning: " + text)
	}
}

func (r CommentReader) run(ctx context.Context, c forges.Comment, cmd command.Command) error {
	switch may, err := repository.CanWrite(ctx, r.Site, c.Author.Login); {
	case err != nil:
		return err
	case !may:
		return failure.Refusef("its author has no write permission")
	case cmd.Gate != "" && !r.hasGate(cmd.Gate):
		return failure.Refusef("no environment has the gate %s", cmd.Gate)
	case c.Edited:
		return failure.Refusef("it was edited; write a new one")
	case cmd.Verb != command.Approve && cmd.Verb != command.Revoke:
		return r.answer(ctx, c, cmd)
	case cmd.Verb == command.Approve && cmd.Digest.IsZero():
		snap, err := r.Site.Snapshot(ctx)
		if err != nil {
			return err
		}
		return r.outdated(snap, "it names no full digest, or a shortened hash")
	case cmd.Verb == command.Approve && cmd.Op == "" && (len(r.Envs) > 1 || r.Member != ""): // several plans can have one digest
		return failure.Refusef("it names no gate; copy the whole line from the note")
	}
	act := gate.Act{
		Env: r.Env.Name, By: r.Site.Repo.Instance.Principal(c.Author.Login), URL: c.URL, Origin: "forge", At: repository.CommentTime(c),
	}
	defer repository.SetSnapshot(r.Site, nil)
	var gates []gate.Act
	err := repository.Pushed(r.Site.Ledger.Update(ctx, "Gate record from a comment", func(snap *ledger.Snapshot) (_ []ledger.File, err error) {
		if gates, err = r.gatesOf(snap, act, cmd); err != nil {
			return nil, err
		}
		var files []ledger.File
		for _, g := range gates {
			line, err := r.line(ctx, snap, g, cmd)
			if err != nil {
				return nil, err
			}
			files = append(files, ledger.File{Path: gate.Path(project.LedgerPrefix(r.Member), g.Op), Content: line.Line(), Append: true})
		}
		return files, nil
	}))
	if err != nil || len(gates) == 0 {
		return err
	}
	return r.confirm(ctx, c, cmd, gates[0])
}

package recording

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/chant-bot/chant/app/internal/failure"
	"github.com/chant-bot/chant/app/internal/gating"
	"github.com/chant-bot/chant/app/internal/planning"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/app/internal/stage"
	"github.com/chant-bot/chant/comments/command"
	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/digest"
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
	Member   string
	Progress func(line string)
	Envs     []project.Env // all that are declared

	change engine.Change // zero for the comments on a commit
	shown  []note.ShownPlan
	rule   *gate.ReviewRule
	Green  string // the op of the apply; "" in the record job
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

// PlansShown returns the plans that a pull request's note has shown, and then the one it is about to.
func PlansShown(ctx context.Context, s *repository.Site, number int, plan planning.PullPlan) ([]note.ShownPlan, error) {
	comments, err := s.Forge.RecentComments(ctx, s.Repo, number)
	if err != nil {
		return nil, err
	}
	shown, err := ShownAmong(ctx, s, comments, plan.Policy.Env.Name, plan.Member)
	if err != nil || plan.Set == nil || plan.Report.Digest.IsZero() {
		return shown, err
	}
	origin := planning.OriginOf(plan.Set.Shown())
	next := note.ShownPlan{Digest: plan.Report.Digest, Head: origin.Head, Base: origin.Base}
	for _, c := range comments {
		if len(gateCommands(c)) > 0 {
			next.After = max(next.After, c.CreatedAt.Unix())
		}
	}
	// No command was written while these were shown.
	return append(slices.DeleteFunc(shown, func(p note.ShownPlan) bool { return p.After == next.After }), next), nil
}

// ReadPull reads the comments on a merged pull request.
func (r CommentReader) ReadPull(ctx context.Context, change engine.Change) error {
	comments, err := r.Site.Forge.RecentComments(ctx, r.Site.Repo, change.Number)
	if r.change = change; err == nil && r.Green == "" {
		r.shown, err = ShownAmong(ctx, r.Site, comments, r.Env.Name, r.Member)
	}
	return r.Read(ctx, comments, err)
}

// readComments reads the comments on the pull request that is being recorded.
func (r *recording) readComments(ctx context.Context, member string) error {
	if !r.in.ReadComments || !r.merged {
		return nil
	}
	return CommentReader{
		Stage: r.Stage, Site: r.in.Site, Env: r.policy.Env, Member: member, Progress: r.in.Progress, rule: r.rule,
		Envs: r.policy.Envs,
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
	for _, listed := range comments {
		if near := parseComment(listed).Near; len(near) > 0 {
			r.warn(fmt.Sprintf("line %d of the comment %s was not run; write a command correctly and on a line of its own", near[0].Line, listed.URL))
		}
		if len(gateCommands(listed)) == 0 {
			continue
		}
		c, err := r.Site.Forge.Comment(ctx, r.Site.Repo, listed.Ref) // a list may not show edits
		if err != nil && !errors.Is(err, forges.ErrNotFound) {
			return err
		}
		for _, cmd := range gateCommands(c) {
			err := r.run(ctx, c, cmd)
			if refusal, ok := errors.AsType[*failure.Refusal](err); ok {
				r.warn("the comment " + c.URL + " does not count: " + refusal.Message)
			} else if err != nil {
				return fmt.Errorf("recording the comment %s: %w", c.URL, err)
			}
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
	case cmd.Verb == command.Approve && cmd.Digest.IsZero():
		return failure.Refusef("it names no full digest")
	case cmd.Verb == command.Approve && cmd.Op == "" && (len(r.Envs) > 1 || r.Member != ""): // several plans can have one digest
		return failure.Refusef("it names no gate; copy the whole line from the note")
	}
	act := gate.Act{
		Env: r.Env.Name, By: r.Site.Repo.Instance.Principal(c.Author.Login), URL: c.URL, Origin: "forge", At: repository.CommentTime(c),
	}
	defer repository.SetSnapshot(r.Site, nil)
	return repository.Pushed(r.Site.Ledger.Update(ctx, "Gate record from a comment", func(snap *ledger.Snapshot) ([]ledger.File, error) {
		gates, err := r.gatesOf(snap, act, cmd)
		if err != nil {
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
}

func (r CommentReader) hasGate(name string) bool {
	// A wave gate may come from a flag that this job does not have, and a component's gate
	// from a file that it has not read.
	return strings.Contains(name, "-wave-") || strings.Contains(name, ".") || slices.ContainsFunc(append([]project.Env{r.Env}, r.Envs...), func(e project.Env) bool {
		return name == e.Gate || project.RoundOf(e.Gate, name) > 0
	})
}

// gatesOf returns act for each gate that a command is about, or nothing if it was recorded before.
func (r CommentReader) gatesOf(snap *ledger.Snapshot, act gate.Act, cmd command.Command) ([]gate.Act, error) {
	prefix, pull, revokes := project.LedgerPrefix(r.Member), project.OpPull(r.change.Number, r.Member), cmd.Verb == command.Revoke
	named := func(op, gateName string) bool { return cmd.Op == "" || cmd.Op == op && cmd.Gate == gateName }
	var gates []gate.Act
	add := func(op, gateName string) {
		if act.Op, act.Gate = op, gateName; named(op, gateName) && !slices.Contains(gates, act) {
			gates = append(gates, act)
		}
	}
	if r.change.Number > 0 && (revokes || r.Green == "") {
		add(pull, r.Env.Gate)
	}
	for _, op := range []string{pull, r.Green} {
		lines, err := gating.GateLines(snap, prefix, op)
		if err != nil {
			return nil, err
		}
		for _, l := range lines {
			if l.Environment != act.Env || !revokes && !digest.Same(l.PlanDigest, cmd.Digest) {
				continue
			}
			if l.URL == act.URL && l.IsResolution() != revokes && named(op, l.Gate) {
				return nil, nil
			}
			// An approval that names no op may be about an earlier commit with the same digest.
			waited, _ := l.Time()
			if op == r.Green && (revokes || cmd.Op != "" || act.At.After(waited)) {
				add(op, l.Gate)
			}
		}
	}
	return gates, nil
}

func (r CommentReader) line(ctx context.Context, snap *ledger.Snapshot, act gate.Act, cmd command.Command) (gate.Record, error) {
	prefix := project.LedgerPrefix(r.Member)
	lines, err := gating.GateLines(snap, prefix, act.Op)
	if err != nil {
		return gate.Record{}, err
	}
	if cmd.Verb == command.Revoke {
		return gate.NewRevocation(act, lines, r.Now())
	}
	a := gate.Approval{Act: act, Digest: cmd.Digest}
	shown, known := note.ShownAt(r.shown, act.At)
	reason, err := repository.CheckApprover(ctx, r.Site.Approvers(r.Env, r.rule), act.By)
	switch {
	case err != nil:
	case reason.Code != "":
		err = &failure.Refusal{Message: reason.Message}
	case gate.RevokedSince(lines, act.Op, act.Gate, act.Env, act.At) != nil:
		err = failure.Refusef("%s %s was revoked after it", act.Op, act.Gate)
	case act.Op == r.Green:
		_, a.Sources, err = gating.WaitingFor(snap, prefix, a)
	case act.At.After(r.change.MergedAt):
		err = failure.Refusef("it was written after the merge")
	case !known || !digest.Same(shown.Digest, cmd.Digest):
		err = failure.Refusef("the note for %s did not show this plan when it was written", act.Env)
	default:
		a.Head, a.Base = shown.Head, shown.Base
	}
	if err != nil {
		return gate.Record{}, err
	}
	return gate.NewResolution(a, lines, r.Now())
}

// ShownAmong returns the plans that chant's note has shown, if exactly one trusted comment is that note.
func ShownAmong(ctx context.Context, s *repository.Site, comments []forges.Comment, env, member string) ([]note.ShownPlan, error) {
	var notes []string
	for _, c := range comments {
		if !strings.HasPrefix(c.Body, project.NoteMarker(env, member)) {
			continue
		}
		trusted, err := c.Author.Bot, error(nil)
		if !trusted {
			trusted, err = repository.CanWrite(ctx, s, c.Author.Login)
		}
		if err != nil {
			return nil, err
		}
		if trusted {
			notes = append(notes, c.Body)
		}
	}
	if len(notes) != 1 {
		return nil, nil
	}
	return note.ParseShown(notes[0]), nil
}

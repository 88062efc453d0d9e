package exercise

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/chant-bot/chant/app/internal/install/doctor"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/comments/command"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/forges"
)

func (r *run) proposeDeclaration(ctx context.Context) (result, error) {
	return r.propose(ctx, declarationFiles(r.login, r.info.DefaultBranch), forges.Proposal{
		Branch: branchPrefix + r.id + "-setup",
		Title:  "Make this a scratch repository for chant",
		Body:   "`chant doctor --exercise` opened this to declare a test environment. Merge it to continue, or close it if this is not a scratch repository.\n",
	})
}

func (r *run) proposeRoot(ctx context.Context) (result, error) {
	return r.propose(ctx, rootFiles(r.id), forges.Proposal{
		Branch: branchPrefix + r.id,
		Title:  "Exercise chant",
		Body: "`chant doctor --exercise` opened this. It creates no infrastructure. Once the plan appears below:\n\n" +
			"1. Comment `chant explain`.\n2. Press Approve, or post the approve line from the note.\n3. Merge as your team usually does.\n",
	})
}

func (r *run) propose(ctx context.Context, files map[string][]byte, p forges.Proposal) (result, error) {
	if err := r.create(ctx, "refs/heads/"+p.Branch, p.Title, files); err != nil {
		return result{}, err
	}
	p.Base = r.info.DefaultBranch
	change, err := r.client.Forge.OpenChange(ctx, r.client.Repo, p)
	r.change = change
	return passed("opened %s", r.pullURL()), err
}

func (r *run) pullURL() string {
	return r.info.HTMLURL + r.client.Repo.Instance.PullPath(r.change.Number)
}

// onPull wraps a polling function, so that it first reads the pull request again and fails if that was closed.
func (r *run) onPull(look func(context.Context) (result, error)) func(context.Context) (result, error) {
	return func(ctx context.Context) (result, error) {
		change, err := r.client.Forge.Change(ctx, r.client.Repo, r.change.Number)
		if err != nil {
			return result{}, err
		}
		if change.State == engine.Closed {
			return failed("%s was closed", r.pullURL()).fixBy("run the exercise again"), nil
		}
		r.change = change
		return look(ctx)
	}
}

// status returns the pull request's status for a stage. One that is missing has no State.
func (r *run) status(ctx context.Context, stage string) (forges.Status, error) {
	name := project.Context(stage, "", envName, false)
	status, err := r.client.Forge.Status(ctx, r.client.Repo, r.change.Head, name)
	if errors.Is(err, forges.ErrNotFound) {
		return forges.Status{Context: name}, nil
	}
	return status, err
}

// unfinished turns the server's commit status into a step's result: failed for a failure, and otherwise pending. The
// state "error" is pending too, because GitLab shows it for a moment while a status's text changes.
func (r *run) unfinished(s forges.Status) result {
	switch s.State {
	case "":
		return pending("there is no status %s", s.Context)
	case forges.StatusFailure:
		return failed("%s says %q", s.Context, s.Description).fixBy("read the note on " + r.pullURL())
	default:
		return pending("%s says %q", s.Context, s.Description)
	}
}

func (r *run) mergedEarly() result {
	return failed("%s was merged without an approval of its plan", r.pullURL()).fixBy("run the exercise again, and merge when it asks you to")
}

func (r *run) planned(ctx context.Context) (result, error) {
	status, err := r.status(ctx, project.StagePlan)
	if err != nil {
		return result{}, err
	}
	note, err := r.client.Forge.FindNote(ctx, r.client.Repo, r.change.Number, project.NoteMarker(envName, ""))
	if err != nil && !errors.Is(err, forges.ErrNotFound) {
		return result{}, err
	}
	waiting := r.unfinished(status)
	switch {
	case status.State != "" && waiting.status == "" && strings.Contains(note.Body, "terraform_data.exercise"):
		return passed("the note shows the plan, and %s is %s", status.Context, status.State), nil
	case r.change.State == engine.Merged:
		return r.mergedEarly(), nil
	}
	return waiting, nil
}

// commandOf returns a person's newest comment with a command, or nil.
func (r *run) commandOf(ctx context.Context, verb command.Verb) (*forges.Comment, error) {
	comments, err := r.client.Forge.RecentComments(ctx, r.client.Repo, r.change.Number)
	for _, c := range slices.Backward(comments) {
		if repository.ByMachine(c) || strings.HasPrefix(c.Body, "<!--") { // chant's own comments start with a marker
			continue
		}
		parsed := command.Parse(c.Body, strings.TrimSuffix(r.login, "[bot]"))
		if slices.ContainsFunc(parsed.Commands, func(cmd command.Command) bool { return cmd.Verb == verb }) {
			return &c, nil
		}
	}
	return nil, err
}

func (r *run) asked(ctx context.Context) (result, error) {
	comment, err := r.commandOf(ctx, command.Explain)
	if comment == nil {
		return pending("%s", r.pullURL()), err
	}
	r.question = comment.Ref
	return passed("%s commented", comment.Author.Login), nil
}

func (r *run) answered(ctx context.Context) (result, error) {
	marker := fmt.Sprintf("%sanswer:%s-%d-", repository.CommentMarker, r.question.Kind, r.question.ID)
	_, err := r.client.Forge.FindReply(ctx, r.client.Repo, r.question, marker)
	if errors.Is(err, forges.ErrNotFound) {
		return pending("the comment has none"), nil
	}
	return passed("chant replied"), err
}

func (r *run) reviewed(ctx context.Context) (result, error) {
	reviews, err := r.client.Forge.Reviews(ctx, r.client.Repo, r.change.Number)
	if err != nil {
		return result{}, err
	}
	for _, review := range reviews {
		if review.State == forges.Approved && !review.Author.Bot {
			return passed("%s pressed Approve", review.Author.Login), nil
		}
	}
	comment, err := r.commandOf(ctx, command.Approve)
	switch {
	case comment != nil:
		return result{status: doctor.Unchecked, message: comment.Author.Login + " approved by comment, so no review was read"}, nil
	case r.change.State == engine.Merged:
		return r.mergedEarly(), err
	}
	return pending("%s", r.pullURL()), err
}

// approved checks that the pull request is approved. Under blockMerge, the plan's status succeeds only then.
func (r *run) approved(ctx context.Context) (result, error) {
	status, err := r.status(ctx, project.StagePlan)
	switch {
	case status.State == forges.StatusSuccess:
		return passed("%s says %q", status.Context, status.Description), nil
	case r.change.State == engine.Merged:
		return result{status: doctor.Unchecked, message: "the merge came before the status changed"}, err
	}
	return r.unfinished(status), err
}

func (r *run) merged(context.Context) (result, error) {
	if r.change.State != engine.Merged {
		return pending("%s", r.pullURL()), nil
	}
	return passed("merged as %.12s", r.change.MergeCommit), nil
}

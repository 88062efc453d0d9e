package gitlab

import (
	"slices"
	"strings"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/webhooks"
	"github.com/chant-bot/chant/webhooks/internal/decode"
)

func mergeRequest(d webhooks.Delivery, p *payload) (engine.Event, error) {
	number := p.Attributes.IID
	if number <= 0 {
		return nil, decode.Missing(d, "object_attributes.iid")
	}
	switch d.Action {
	case "open", "reopen":
		return decode.Moved(d, number, p.Attributes.LastCommit, p.Attributes.SourceProject)
	case "update":
		if p.moved() {
			return decode.Moved(d, number, p.Attributes.LastCommit, p.Attributes.SourceProject)
		}
		if p.Reviewers.requestsChanges() {
			return engine.ReviewChanged{Repo: d.Repo, Number: number}, nil
		}
	case "close", "merge":
		return engine.ChangeClosed{Repo: d.Repo, Number: number}, nil
	case "approval", "approved", "unapproval", "unapproved":
		if p.Attributes.System { // a push has reset approvals, and the sender is the pusher
			return engine.ReviewChanged{Repo: d.Repo, Number: number}, nil
		}
		// Which of these actions GitLab sends depends on its approval rules and tier, so the approvals themselves are
		// read from the forge.
		withdraws := strings.HasPrefix(d.Action, "un")
		verdict := engine.Verdict{Reviewer: d.Sender, Approves: !withdraws, Withdraws: withdraws, WhileOpen: p.Attributes.State == "opened"}
		return engine.ReviewChanged{Repo: d.Repo, Number: number, Verdict: verdict}, nil
	}
	return decode.Unused(d, "does not change the head, target branch or draft state")
}

// note decodes a comment. Only a new one can have commands, never an edited one. GitLab before 16.11 names no action
// and sends no edits. Inline and thread notes share their IDs with other notes, so all get the same kind.
func note(d webhooks.Delivery, p *payload) (engine.Event, error) {
	a := &p.Attributes
	if a.ID == 0 {
		return nil, decode.Missing(d, "object_attributes.id")
	}
	ref := engine.CommentRef{ID: a.ID}
	switch a.Target {
	case "MergeRequest":
		if p.Change <= 0 {
			return nil, decode.Missing(d, "merge_request.iid")
		}
		ref.Kind, ref.Number = engine.IssueComment, p.Change
	case "Commit":
		if a.CommitID == "" {
			return nil, decode.Missing(d, "object_attributes.commit_id")
		}
		ref.Kind, ref.Commit = engine.CommitComment, a.CommitID
	default:
		return decode.Unused(d, "neither on a merge request nor on a commit")
	}
	switch {
	case a.System:
		return decode.Unused(d, "written by GitLab itself")
	case a.Internal || d.Event == "Confidential Note Hook":
		return decode.Unused(d, "internal notes are not read for commands")
	case d.Action != "create" && d.Action != "":
		return decode.Unused(d, "commands are read from a note when it is created, never later")
	}
	author := engine.Actor{ID: a.AuthorID}
	if d.Sender.ID == a.AuthorID {
		author = d.Sender
	}
	return engine.CommandPosted{Repo: d.Repo, Comment: ref, Author: author, Text: a.Note}, nil
}

func push(d webhooks.Delivery, p *payload) (engine.Event, error) {
	return decode.Pushed(d, p.Ref, p.Before, p.After)
}

func pipeline(d webhooks.Delivery, p *payload) (engine.Event, error) {
	if p.Attributes.SHA == "" {
		return nil, decode.Missing(d, "object_attributes.sha")
	}
	event, err := checks(d, p.Attributes.Ref, p.Attributes.SHA, p.Attributes.Status)
	if changed, ok := event.(engine.ChecksChanged); ok && !p.Attributes.Tag && p.Attributes.Source != "external" {
		changed.Pipeline, changed.Number = true, p.Change
		return changed, err
	}
	return event, err
}

func job(d webhooks.Delivery, p *payload) (engine.Event, error) {
	if p.JobSHA == "" {
		return nil, decode.Missing(d, "sha")
	}
	return checks(d, p.Ref, p.JobSHA, p.JobStatus)
}

// checks decodes a pipeline or job event. A merge train has no webhook of its own, so an unfinished job on a train's ref
// is the request for chant's statuses. A pipeline event names the source branch instead.
func checks(d webhooks.Delivery, ref, sha, status string) (engine.Event, error) {
	ofTrain := strings.HasPrefix(ref, "refs/merge-requests/") && strings.HasSuffix(ref, "/train")
	ended := slices.Contains([]string{"success", "failed", "canceled", "skipped"}, status)
	if ofTrain && !ended {
		return engine.QueueRequested{Repo: d.Repo, Head: sha}, nil
	}
	return engine.ChecksChanged{Repo: d.Repo, Commit: sha}, nil
}

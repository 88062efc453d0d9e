package gitlab

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	gogitlab "gitlab.com/gitlab-org/api/client-go/v3"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/forges"
)

// SetStatus writes an external status, which GitLab stores as a job in a pipeline.
// The place method chooses that pipeline.
//
// GitLab refuses to set a status to the state that it already has, even with a new text. So this reads the current status
// first, and may need two writes.
func (c *Conn) SetStatus(ctx context.Context, repo engine.Repo, sha string, s forges.Status) error {
	pid, err := c.commit(ctx, repo, sha)
	if err != nil {
		return err
	}
	at, own, err := c.place(ctx, repo, pid, sha, s.Context)
	if err != nil {
		return err
	}
	if err := c.setIn(ctx, repo, pid, at, own, s); err != nil || s.State == forges.StatusPending {
		return err
	}
	// A pending status would keep a former head pipeline running forever.
	for _, old := range own {
		if old.Name == s.Context && !at.holds(old) && state(old.Status) == forges.StatusPending {
			err = errors.Join(err, c.setIn(ctx, repo, pid, pipelineOf(old), own, s))
		}
	}
	return err
}

func (c *Conn) setIn(ctx context.Context, repo engine.Repo, pid int64, at pipeline, own []*gogitlab.CommitStatus, s forges.Status) error {
	for _, state := range steps(newest(own, at, s.Context), s) {
		err := c.postStatus(ctx, pid, at, state, s)
		if refused, ok := errors.AsType[*forges.Rejected](err); ok && strings.Contains(refused.Message, "Cannot transition status") {
			return c.anotherWrote(ctx, repo, at, s)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// anotherWrote handles a status write that lost a race with another of chant's. It returns nil if the other wrote the
// same status, and otherwise an error, so that the caller tries again.
func (c *Conn) anotherWrote(ctx context.Context, repo engine.Repo, at pipeline, s forges.Status) error {
	own, err := c.ownStatuses(ctx, repo, at.sha, s.Context)
	if err != nil {
		return err
	}
	if len(steps(newest(own, at, s.Context), s)) > 0 {
		return fmt.Errorf("setting status %s on %s: another status was set at the same moment", s.Context, at.sha)
	}
	return nil
}

// Status reads our newest status of one context.
func (c *Conn) Status(ctx context.Context, repo engine.Repo, sha, name string) (forges.Status, error) {
	pid, err := c.commit(ctx, repo, sha)
	if err != nil {
		return forges.Status{}, err
	}
	at, own, err := c.place(ctx, repo, pid, sha, name)
	if err != nil {
		return forges.Status{}, err
	}
	found := newest(own, at, name)
	if found == nil {
		return forges.Status{}, fmt.Errorf("reading the statuses of %s: none of %s: %w", sha, name, forges.ErrNotFound)
	}
	return forges.Status{
		Context: found.Name, State: state(found.Status), Description: found.Description, TargetURL: found.TargetURL,
	}, nil
}

// ownStatuses lists the statuses by chant's account that have the given name or ownPrefix, oldest first. That leaves out
// CI jobs that run under the account.
func (c *Conn) ownStatuses(ctx context.Context, repo engine.Repo, sha, name string) ([]*gogitlab.CommitStatus, error) {
	all, err := c.statuses(ctx, repo, sha)
	if err != nil {
		return nil, err
	}
	self, err := c.Self(ctx)
	if err != nil {
		return nil, err
	}
	own := slices.DeleteFunc(all, func(s *gogitlab.CommitStatus) bool {
		return s.Author.ID != self.ID || s.Name != name && !strings.HasPrefix(s.Name, ownPrefix)
	})
	slices.SortFunc(own, func(a, b *gogitlab.CommitStatus) int { return cmp.Compare(a.ID, b.ID) })
	return own, nil
}

func newest(own []*gogitlab.CommitStatus, at pipeline, name string) *gogitlab.CommitStatus {
	for _, s := range slices.Backward(own) {
		if s.Name == name && at.holds(s) {
			return s
		}
	}
	return nil
}

// state converts GitLab's state of one of chant's statuses. chant sets canceled only as a step between two pending texts;
// see steps.
func state(gitlab string) forges.StatusState {
	switch gitlab {
	case "success":
		return forges.StatusSuccess
	case "failed":
		return forges.StatusFailure
	case "canceled", "skipped":
		return forges.StatusError
	}
	return forges.StatusPending
}

// steps returns the states to write, in order, to get from the current status, which may be nil, to the wanted one. To
// change its text, a pending status must become running, and a running one must be canceled first. Passing through
// success or failed, however briefly, could let somebody merge.
func steps(stands *gogitlab.CommitStatus, wanted forges.Status) []gogitlab.BuildStateValue {
	switch wanted.State {
	case forges.StatusSuccess:
		return unlessSaid(stands, wanted, forges.StatusSuccess, gogitlab.Success)
	case forges.StatusFailure, forges.StatusError:
		return unlessSaid(stands, wanted, forges.StatusFailure, gogitlab.Failed)
	case forges.StatusPending:
	}
	next := unlessSaid(stands, wanted, forges.StatusPending, gogitlab.Pending)
	switch {
	case len(next) == 0 || stands == nil:
		return next
	case stands.Status == string(gogitlab.Pending):
		return []gogitlab.BuildStateValue{gogitlab.Running}
	case stands.Status == string(gogitlab.Running):
		return []gogitlab.BuildStateValue{gogitlab.Canceled, gogitlab.Pending}
	}
	return next
}

func unlessSaid(stands *gogitlab.CommitStatus, wanted forges.Status, as forges.StatusState, next gogitlab.BuildStateValue) []gogitlab.BuildStateValue {
	if stands != nil && state(stands.Status) == as && stands.Description == wanted.Description && stands.TargetURL == wanted.TargetURL {
		return nil
	}
	return []gogitlab.BuildStateValue{next}
}

func (c *Conn) postStatus(ctx context.Context, pid int64, at pipeline, state gogitlab.BuildStateValue, s forges.Status) error {
	body := &gogitlab.SetCommitStatusOptions{State: state, Name: &s.Context, Description: &s.Description}
	if s.TargetURL != "" {
		body.TargetURL = &s.TargetURL
	}
	if at.ref != "" {
		body.Ref = &at.ref
	}
	if at.id != 0 {
		body.PipelineID = &at.id
	}
	what := fmt.Sprintf("setting status %s on %s", s.Context, at.sha)
	made, err := answered[*gogitlab.CommitStatus](what, needsStatus)(c.client.Commits.SetCommitStatus(pid, at.sha, body, with(ctx)))
	if err != nil {
		return err
	}
	return written(what, made.ID)
}

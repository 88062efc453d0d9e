package settle

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/chant-bot/chant/app/internal/greentag"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/app/usecase"
	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/drivers/git"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/forges"
)

// obstacle is what a job found in the way of an apply. It is stored for whyBlocked.
type obstacle struct {
	Failed   []string   `json:"failed,omitempty"`
	Revoked  bool       `json:"revoked,omitempty"`
	Rejected *rejection `json:"rejected,omitempty"`
	// Ledger is the ledger's tip when a ledger or lease push was rejected. A job that
	// succeeds moves the tip, which ends the obstacle.
	Ledger string `json:"ledger,omitempty"`
}

// rejection is the stored form of a rejected push.
type rejection struct {
	Ref    string `json:"ref"`
	Reason string `json:"reason"`
	Remote string `json:"remote,omitempty"`
}

func rejectionOf(r *git.Rejected) *rejection {
	if r == nil {
		return nil
	}
	return &rejection{Ref: r.Ref, Reason: r.Reason, Remote: r.Remote}
}

// same ignores the remote's text. It may differ on each try, and reporting it causes another try.
func (o obstacle) same(p obstacle) bool {
	return slices.Equal(o.Failed, p.Failed) && o.Revoked == p.Revoked && o.Ledger == p.Ledger && (o.Rejected == nil) == (p.Rejected == nil)
}

func tickTarget(sha string) string        { return "tick:" + sha }
func rejectedTarget(branch string) string { return "rejected:" + branch }

func (s *Settler) obstacleAt(ctx context.Context, site *usecase.Site, target string) (obstacle, error) {
	var o obstacle
	post, found, err := s.Poster.Posts.Post(ctx, site.Repo, target)
	if err == nil && found {
		err = json.Unmarshal([]byte(post.Hash), &o)
	}
	return o, err
}

// saveObstacle stores an obstacle and, if it changed or the commit was tagged, settles the
// pull request that merged the commit. It returns the previous obstacle.
func (s *Settler) saveObstacle(ctx context.Context, site *usecase.Site, target, sha string, o obstacle, tagged bool) (obstacle, error) {
	was, err := s.obstacleAt(ctx, site, target)
	changed := tagged || !was.same(o)
	if err != nil || !changed && o.Rejected == nil {
		return was, err
	}
	var changes []engine.Change
	if changed {
		if changes, err = site.Forge.ChangesOfCommit(ctx, site.Repo, sha); err != nil && !refusedBy(err) {
			return was, err
		}
	}
	data, err := json.Marshal(o)
	if err != nil {
		return was, err
	}
	err = s.Poster.Posts.SavePost(ctx, site.Repo, target, Post{Hash: string(data)})
	for _, change := range changes {
		if err == nil && change.State == engine.Merged {
			err = s.Next.Raise(ctx, site.Repo, PullOf(change.Number))
		}
	}
	return was, err
}

// Ticked stores what a tick found and settles the pull requests and the branch it affects.
func (s *Settler) Ticked(ctx context.Context, site *usecase.Site, branch string, judged []greentag.Judged) error {
	var errs []error
	for _, j := range judged {
		now := obstacle{Failed: j.Failed, Rejected: rejectionOf(j.Rejected)}
		if j.Revoked {
			now = obstacle{Revoked: true}
		}
		was, err := s.saveObstacle(ctx, site, tickTarget(j.Commit), j.Commit, now, j.Tag != nil)
		switch {
		case err != nil:
		case now.Rejected != nil && was.Rejected == nil:
			err = s.setApplyStatus(ctx, site, j.Commit, branch, forges.StatusFailure, blockedByPush(now.Rejected).Description)
		case now.Rejected == nil && was.Rejected != nil && j.Tag != nil && !j.Revoked:
			err = s.setApplyStatus(ctx, site, j.Commit, branch, forges.StatusSuccess, "the green tag was pushed")
		}
		errs = append(errs, err)
	}
	if slices.ContainsFunc(judged, func(j greentag.Judged) bool { return j.Tag != nil }) {
		errs = append(errs, s.Next.Raise(ctx, site.Repo, BranchOf(branch)))
	}
	return errors.Join(errs...)
}

func (s *Settler) setApplyStatus(ctx context.Context, site *usecase.Site, sha, branch string, state forges.StatusState, description string) error {
	b, _, err := site.BoundNow(ctx, branch)
	if err != nil {
		return unlessGone(err)
	}
	return s.sayEverywhere(ctx, site, sha, project.StageApply, b.Places(branch, s.DefaultEnv), state, description)
}

// PushRejected reports that a stage could not push the ledger or a lease, on the commit
// and on its pull request. An empty sha means the tip of the branch.
func (s *Settler) PushRejected(ctx context.Context, site *usecase.Site, sha, branch, stage string, rejected *git.Rejected) error {
	tip, err := site.TipOf(ctx, branch)
	if err != nil {
		return unlessGone(err)
	}
	sha = cmp.Or(sha, tip)
	snap, err := site.Ledger.Snapshot(ctx)
	if err != nil {
		return err
	}
	o := obstacle{Rejected: rejectionOf(rejected), Ledger: snap.Tip()}
	if _, err := s.saveObstacle(ctx, site, rejectedTarget(branch), sha, o, false); err != nil {
		return err
	}
	if stage == StageRecord {
		if err := s.noteTrouble(ctx, site, branch, sha); err != nil {
			return err
		}
	}
	return s.setApplyStatus(ctx, site, sha, branch, forges.StatusFailure, blockedByPush(o.Rejected).Description)
}

// rejectedWrite returns the rejected ledger or lease push that holds up a branch, or nil.
func (s *Settler) rejectedWrite(ctx context.Context, site *usecase.Site, branch string) (*rejection, error) {
	o, err := s.obstacleAt(ctx, site, rejectedTarget(branch))
	if err != nil || o.Rejected == nil {
		return nil, err
	}
	snap, err := site.Snapshot(ctx)
	if err != nil || snap.Tip() != o.Ledger {
		return nil, err
	}
	return o.Rejected, nil
}

// ReplyRejected tells the author of a command that it could not be written to the ledger.
func (c *Commander) ReplyRejected(ctx context.Context, site *usecase.Site, ref engine.CommentRef, rejected *git.Rejected) error {
	comment, err := site.Forge.Comment(ctx, site.Repo, ref)
	if err != nil {
		return err
	}
	marker := fmt.Sprintf(repository.CommentMarker+"rejected:%s-%d -->", ref.Kind, ref.ID)
	return c.react(ctx, site, comment, forges.Seen, marker, "**Not recorded yet.** "+blockedByPush(rejectionOf(rejected)).Details)
}

// blockedByPush describes a rejected push. It returns the zero value for nil.
func blockedByPush(r *rejection) blocked {
	if r == nil {
		return blocked{}
	}
	kind := "lease"
	switch {
	case strings.HasPrefix(r.Ref, "refs/tags/"):
		kind = "tag"
	case r.Ref == "refs/heads/"+ledger.Branch:
		kind = "ledger"
	}
	text := strings.TrimSpace(r.Remote + "\n" + r.Reason)
	fix := "Allow chant's account to push this ref: check its role, protected branches and tags, and push rules."
	if strings.Contains(text, "workflow") {
		fix = "Grant chant write permission for workflows, or wait for a newer green commit."
	}
	return blocked{
		State:       note.Failure,
		Description: note.Description(kind + " push rejected: " + strings.ReplaceAll(cmp.Or(r.Remote, r.Reason), "\n", " ")),
		Details:     "The forge rejected the push of " + note.Inline(r.Ref) + ":\n\n" + note.Fence("", text) + "\n" + fix + " The push is retried automatically.\n",
	}
}

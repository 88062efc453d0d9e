package reconciling

import (
	"cmp"
	"context"
	"errors"
	"regexp"
	"slices"
	"strings"

	"github.com/chant-bot/chant/app/internal/loop/posting"
	"github.com/chant-bot/chant/app/internal/rules/waiting"
	"github.com/chant-bot/chant/app/internal/source/repository"
	"github.com/chant-bot/chant/app/internal/stages/greentag"
	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/engine/drivers/git"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/project"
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

// rejection is the stored form of a rejected push, or of a job that is set aside.
type rejection struct {
	Ref    string `json:"ref"`
	Reason string `json:"reason"`
	Remote string `json:"remote,omitempty"`
	Aside  *Aside `json:"aside,omitempty"`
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

func (r *Reconciler) obstacleAt(ctx context.Context, client *repository.Client, target string) (obstacle, error) {
	return posting.Load[obstacle](ctx, r.Poster.Posts, client.Repo, target)
}

// saveObstacle stores an obstacle, and returns the previous one.
func (r *Reconciler) saveObstacle(ctx context.Context, client *repository.Client, target string, o obstacle) (obstacle, error) {
	was, err := r.obstacleAt(ctx, client, target)
	if err != nil || was.same(o) && o.Rejected == nil {
		return was, err
	}
	return was, posting.Save(ctx, r.Poster.Posts, client.Repo, target, o)
}

// Ticked stores what a tick found, and wakes the branch if that is new.
func (r *Reconciler) Ticked(ctx context.Context, client *repository.Client, branch string, judged []greentag.Judged) error {
	var errs []error
	changed := false
	for _, j := range judged {
		now := obstacle{Failed: j.Failed, Rejected: rejectionOf(j.Rejected)}
		if j.Revoked {
			now = obstacle{Revoked: true}
		}
		was, err := r.saveObstacle(ctx, client, tickTarget(j.Commit), now)
		changed = changed || j.Tag != nil || !was.same(now)
		switch {
		case err != nil:
		case now.Rejected != nil && was.Rejected == nil:
			err = r.showRejected(ctx, client, j.Commit, branch, now.Rejected)
		case now.Rejected == nil && was.Rejected != nil && j.Tag != nil && !j.Revoked:
			err = r.showTagged(ctx, client, j.Commit, branch)
		}
		errs = append(errs, err)
	}
	if changed {
		errs = append(errs, r.Wake(ctx, client.Repo, branch))
	}
	return errors.Join(errs...)
}

func (r *Reconciler) showRejected(ctx context.Context, client *repository.Client, sha, branch string, why *rejection) error {
	_, places, err := r.placesOf(ctx, client, branch)
	return errors.Join(err, r.setStatuses(ctx, client, sha, places, status{project.StageApply, note.Failure, blockedByPush(why).Description}))
}

func (r *Reconciler) showTagged(ctx context.Context, client *repository.Client, sha, branch string) error {
	_, places, err := r.placesOf(ctx, client, branch)
	return errors.Join(err, r.showResumed(ctx, client, sha, places, "the green tag was pushed"))
}

// PushRejected reports that a stage could not push the ledger or a lease, on the commit
// and on its pull request. An empty sha means the tip of the branch.
func (r *Reconciler) PushRejected(ctx context.Context, client *repository.Client, sha, branch, stageName string, rejected *git.Rejected) error {
	return r.stopped(ctx, client, sha, branch, stageName, rejectionOf(rejected))
}

func (r *Reconciler) stopped(ctx context.Context, client *repository.Client, sha, branch, stageName string, why *rejection) error {
	tip, err := client.TipOf(ctx, branch)
	if err != nil {
		return unlessGone(err)
	}
	sha = cmp.Or(sha, tip)
	snap, err := client.Ledger.Snapshot(ctx)
	if err != nil {
		return err
	}
	o := obstacle{Rejected: why, Ledger: snap.Tip()}
	was, err := r.saveObstacle(ctx, client, rejectedTarget(branch), o)
	if err == nil && !was.same(o) { // the job that has stopped may be the branch's own
		err = errors.Join(r.Wake(ctx, client.Repo, branch), r.WakeMerges(ctx, client.Repo, branch))
	}
	if err != nil {
		return err
	}
	if stageName == StageRecord {
		if err := r.saveTrouble(ctx, client, branch, sha); err != nil {
			return err
		}
	}
	return r.showRejected(ctx, client, sha, branch, o.Rejected)
}

// rejectedWrite returns the rejected ledger or lease push that holds up a branch, or nil.
func (r *Reconciler) rejectedWrite(ctx context.Context, client *repository.Client, branch string) (*rejection, error) {
	o, err := r.obstacleAt(ctx, client, rejectedTarget(branch))
	if err != nil || o.Rejected == nil {
		return nil, err
	}
	snap, err := client.Snapshot(ctx)
	if err != nil || snap.Tip() != o.Ledger {
		return nil, err
	}
	return o.Rejected, nil
}

// blockedByPush describes a rejected push. It returns the zero value for nil.
func blockedByPush(r *rejection) waiting.Wait {
	if r == nil {
		return waiting.Wait{}
	}
	if r.Aside != nil {
		return r.Aside.blocked()
	}
	kind := "lease"
	switch {
	case strings.HasPrefix(r.Ref, "refs/tags/"):
		kind = "tag"
	case r.Ref == "refs/heads/"+ledger.Branch:
		kind = "ledger"
	}
	text := strings.TrimSpace(r.Remote + "\n" + r.Reason)
	return waiting.Wait{
		Reason: waiting.PushRejected, Failure: true,
		Description: note.Description(kind + " push rejected: " + strings.ReplaceAll(cmp.Or(r.Remote, r.Reason), "\n", " ")),
		Details:     "The forge rejected the push of " + note.Inline(r.Ref) + ":\n\n" + note.Fence("", text) + "\n" + pushFix(text) + " The push is retried automatically.\n",
	}
}

// refInTheWay matches git's refusal to create a ref whose name is below or above that of another.
var refInTheWay = regexp.MustCompile(`'(refs/\S+)' exists; cannot create`)

// pushFix returns the next step for the forge's rejection of a push.
func pushFix(rejection string) string {
	inTheWay := refInTheWay.FindStringSubmatch(rejection)
	switch {
	case inTheWay != nil:
		return "Rename or delete " + note.Inline(inTheWay[1]) + ", because git cannot store both names."
	case strings.Contains(rejection, "workflow") && strings.Contains(rejection, "timeout"):
		return "GitHub timed out while checking whether the push changes workflows. If that repeats, grant chant write permission for workflows " +
			"in the app's settings, and accept it in the installation's."
	case strings.Contains(rejection, "workflow"):
		return "Grant chant write permission for workflows, or wait for a newer green commit."
	}
	return "Allow chant's account to push this ref: check its role, protected branches and tags, and push rules."
}

package exercise

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/chant-bot/chant/app/internal/install/doctor"
	"github.com/chant-bot/chant/engine/drivers/git"
)

const (
	branchPrefix = "chant/exercise-"
	leasePrefix  = "refs/chant/lease/"
	pushTime     = time.Minute
)

func (r *run) testBranch() string { return "refs/heads/" + branchPrefix + r.id + "-push" }

func (r *run) testLease() string { return leasePrefix + "exercise-" + r.id }

// commit writes files on top of a revision.
func (r *run) commit(ctx context.Context, rev, message string, files map[string][]byte) (string, error) {
	clone := r.client.Clone
	parent, err := clone.Commit(ctx, rev)
	if err != nil {
		return "", err
	}
	tree, err := clone.WriteTree(ctx, parent.Tree, files)
	if err != nil {
		return "", err
	}
	who, err := clone.Identity(ctx)
	if err != nil {
		return "", err
	}
	by := git.Signature{Person: who, At: time.Now()}
	return clone.WriteCommit(git.CommitSpec{Tree: tree, Parents: []string{parent.SHA}, Author: by, Committer: by, Message: message + "\n"})
}

// create pushes a new ref with one commit on top of the default branch.
// An interrupt does not stop the push, which could otherwise land after the cleanup.
func (r *run) create(ctx context.Context, ref, message string, files map[string][]byte) error {
	tip, err := r.fetchTip(ctx)
	if err != nil {
		return err
	}
	commit, err := r.commit(ctx, tip, message, files)
	if err != nil {
		return err
	}
	if !slices.Contains(r.pushed, ref) {
		r.pushed = append(r.pushed, ref)
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), pushTime)
	defer cancel()
	return r.client.Clone.PushRef(ctx, commit, ref, "")
}

func (r *run) pushBranch(ctx context.Context) (result, error) {
	if err := r.skipEarlierWebhooks(ctx); err != nil {
		return failed("%v", err).fixBy("run the exercise with the server's user and configuration"), nil
	}
	if err := r.AddWebhook(ctx, r.client.Repo); err != nil {
		return failed("%v", err).fixBy("let chant's account manage the repository's webhooks"), nil
	}
	return passed("pushed a test branch"), r.create(ctx, r.testBranch(), "Test a push [skip ci]", nil)
}

func (r *run) pushStaleLease(ctx context.Context) (result, error) {
	if err := r.create(ctx, r.testLease(), "Take a test lease", nil); err != nil {
		return result{}, err
	}
	err := r.create(ctx, r.testLease(), "Take the same lease again", nil)
	if rejected, ok := errors.AsType[*git.Rejected](err); ok && rejected.Stale {
		return passed("a lease that is held cannot be taken again"), nil
	}
	return failed("a stale push replaced a lease, so two applies could run at once").fixBy("let chant reach the forge without a git cache or mirror"), err
}

// pushAtomically moves a branch and deletes a lease, as the end of an apply does.
func (r *run) pushAtomically(ctx context.Context) (result, error) {
	branch := r.testBranch()
	lease := r.testLease()
	before, err := r.client.Clone.RemoteRefs(ctx, branch, lease)
	if err != nil {
		return result{}, err
	}
	next, err := r.commit(ctx, before[branch], "Test an atomic push [skip ci]", nil)
	if err != nil {
		return result{}, err
	}
	if err := r.client.Clone.PushAndDelete(ctx, git.Move{Ref: branch, Old: before[branch], New: next}, lease, before[lease]); err != nil {
		return result{status: doctor.Warning, message: "it failed, so applies will release their leases in a separate push: " + err.Error()}, ctx.Err()
	}
	after, err := r.client.Clone.RemoteRefs(ctx, branch, lease)
	if after[branch] != next || after[lease] != "" {
		return failed("the forge accepted the push, but does not show both changes").fixBy("let chant reach the forge without a git cache or mirror"), err
	}
	return passed("one push moved a branch and deleted a lease"), nil
}

// removeRefs deletes the test branches and the test lease. That also closes a pull request that is still open.
func (r *run) removeRefs(ctx context.Context) (result, error) {
	left, err := r.client.Clone.RemoteRefs(ctx, r.pushed...)
	for ref, commit := range left {
		err = errors.Join(err, r.client.Clone.PushRef(ctx, "", ref, commit))
	}
	return passed("the test branches and the test lease are deleted"), err
}

// ledgerPush tells the operator how to check that people cannot push to the ledger, since chant has no other account to
// try it with. The commit is empty, and harmless if it lands.
func ledgerPush(context.Context) (result, error) {
	const message = "run this in your own clone of the repository. The forge must refuse the push:\n" +
		"git fetch origin chant/lifecycle &&\n" +
		`git push origin "$(git commit-tree -p FETCH_HEAD -m Test 'FETCH_HEAD^{tree}'):refs/heads/chant/lifecycle"`
	return result{status: doctor.Unchecked, message: message}, nil
}

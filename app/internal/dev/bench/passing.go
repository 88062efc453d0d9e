package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/chant-bot/chant/forges/forgetest"
)

// longestBlock ends the slow apply, so that a hotfix that waits for it misses the limit instead of hanging.
const longestBlock = 30 * time.Second

// blockingRoot applies until a file is removed. It writes FILE.started first.
const blockingRoot = `terraform {
  backend "local" {}
}

resource "terraform_data" "this" {
  triggers_replace = %[1]q
  provisioner "local-exec" {
    command = "touch %[2]s.started; while [ -e %[2]s ]; do sleep 0.2; done"
  }
}
`

// hotfix times one root from its merge to applied while another root's apply is blocked, against an idle server.
func hotfix(ctx context.Context, b *bench) error {
	byRoot := strings.Replace(declaration, `"applyOnMerge": true`, `"applyOnMerge": true, "applyBy": "root"`, 1)
	w, err := newWorld(ctx, b, settings{roots: 2, terraform: b.terraform, files: map[string]string{"chant.workspace.json": byRoot}})
	if err != nil {
		return err
	}
	defer w.close()
	round := 0
	next := func() string { round++; return fmt.Sprintf("value-%d", round) }
	alone := func() (float64, error) {
		took, err := w.timeApply(ctx, next(), 1)
		return took.Seconds(), err
	}
	beside := func() (float64, error) {
		took, err := w.timeHotfix(ctx, next())
		return took.Seconds(), err
	}
	if _, err := alone(); err != nil { // the first apply also starts the ledger
		return err
	}
	taken, err := inTurn(b.of(5, 1), beside, alone)
	if err != nil {
		return err
	}
	b.atMost("hotfix: merge to applied beside a blocked apply, of an idle server", over(taken[0], taken[1]), 1.5, ratio)
	b.note("hotfix: merge to applied beside a blocked apply", taken[0], " s")
	return nil
}

func (w *world) timeHotfix(ctx context.Context, value string) (time.Duration, error) {
	fix, err := w.approved(ctx, value, 1)
	if err != nil {
		return 0, err
	}
	block := filepath.Join(w.state, "block-"+value)
	defer func() { _ = os.RemoveAll(block) }()
	slow, err := w.startBlocked(ctx, value, block)
	if err != nil {
		return 0, err
	}
	defer time.AfterFunc(longestBlock, func() { _ = os.Remove(block) }).Stop()
	w.post.hold(all)
	merge, err := fix.Merge("merge", w.alice)
	if err != nil {
		return 0, err
	}
	took, err := w.timeBusyCheck(ctx, fix, merge)
	if err != nil {
		return 0, err
	}
	return took, errors.Join(os.RemoveAll(block), w.awaitApplied(ctx, slow), w.rendered(ctx))
}

// startBlocked merges a change of the second root, and returns once its apply waits for block to be removed.
func (w *world) startBlocked(ctx context.Context, value, block string) (*forgetest.Pull, error) {
	branch := "slow-" + value
	if _, err := w.repo.Commit(branch, map[string]string{rootFile(rootName(1)): fmt.Sprintf(blockingRoot, value, block)}, w.bob); err != nil {
		return nil, err
	}
	pr, err := w.repo.OpenPullRequest(w.bob, branch, "main", "Change the database")
	if err != nil {
		return nil, err
	}
	if err := errors.Join(w.approve(ctx, pr, branch), os.WriteFile(block, nil, 0o600)); err != nil {
		return nil, err
	}
	merge, err := pr.Merge("merge", w.alice)
	if err != nil {
		return nil, err
	}
	if _, err := w.repo.SetCheck(merge, "unit", "completed", "success"); err != nil {
		return nil, err
	}
	return pr, w.await(ctx, "the blocked apply", func() (bool, error) {
		_, err := os.Stat(block + ".started")
		return err == nil, nil
	})
}

// smallPlan times the note of one root while two wide pull requests are planned, against an idle server.
func smallPlan(ctx context.Context, b *bench) error {
	roots := b.of(200, 60)
	w, err := newWorld(ctx, b, settings{roots: roots, terraform: b.terraform})
	if err != nil {
		return err
	}
	defer w.close()
	round := 0
	beside := func(wide int) sample {
		return func() (float64, error) {
			round++
			took, err := w.timeSmallPlan(ctx, fmt.Sprintf("small-%d", round), wide)
			return took.Seconds(), err
		}
	}
	if _, err := beside(0)(); err != nil { // the first plan fills the caches
		return err
	}
	taken, err := inTurn(b.of(7, 2), beside(2), beside(0))
	if err != nil {
		return err
	}
	figure := fmt.Sprintf("1 root: delivery to note beside two plans of %d roots", roots)
	b.atMost(figure+", of an idle server", over(taken[0], taken[1]), 3, ratio)
	b.note(figure, taken[0], " s")
	return nil
}

func (w *world) timeSmallPlan(ctx context.Context, branch string, wide int) (time.Duration, error) {
	w.post.hold(func(l letter) bool { return l.event() == "pull_request" })
	pr, err := w.change(branch, branch, 1)
	if err := errors.Join(err, w.quiet(ctx)); err != nil {
		return 0, err
	}
	w.post.hold(nil)
	opened := w.post.fetch()
	large, err := w.startWide(ctx, branch, wide)
	if err != nil {
		return 0, err
	}
	if w.noted(pr) {
		return 0, fmt.Errorf("%s was planned before the server was told", branch)
	}
	begin := time.Now()
	for _, l := range opened {
		if _, err := w.post.hand(ctx, l); err != nil {
			return 0, err
		}
	}
	planned := func(pr *forgetest.Pull) bool { return w.repo.Status(pr.Head(), "chant/plan").State == "success" }
	err = w.await(ctx, "the note of "+branch, func() (bool, error) { return w.noted(pr) && planned(pr), nil })
	took := time.Since(begin)
	for _, other := range large {
		if planned(other) {
			err = errors.Join(err, fmt.Errorf("the wide plan of #%d ended before the note of %s", other.Number, branch))
		}
		err = errors.Join(err, other.Close(w.bob)) // closing a pull request cancels its plan
	}
	return took, errors.Join(err, w.rendered(ctx))
}

// startWide opens pull requests that change every root, and returns once each is planning roots.
func (w *world) startWide(ctx context.Context, name string, n int) (pulls []*forgetest.Pull, _ error) {
	for i := range n {
		branch := fmt.Sprintf("%s-wide-%d", name, i)
		pr, err := w.change(branch, branch, w.roots)
		if err != nil {
			return nil, err
		}
		pulls = append(pulls, pr)
	}
	return pulls, w.await(ctx, "the wide plans", func() (bool, error) {
		var planning int
		err := w.server.ask(ctx, "SELECT count(DISTINCT subject) FROM step_logs WHERE NOT done AND title LIKE '%: plan'", &planning)
		return planning >= n, err
	})
}

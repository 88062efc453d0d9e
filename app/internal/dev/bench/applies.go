package main

import (
	"context"
	"fmt"
	"regexp"
	"strings"
	"time"

	"github.com/chant-bot/chant/forges/forgetest"
)

// applies times an approved pull request from its merge until it is applied. The baseline is Terraform run directly on
// the same roots.
func applies(ctx context.Context, b *bench) error {
	const roots = 10
	w, err := newWorld(ctx, b, settings{roots: roots, terraform: b.terraform})
	if err != nil {
		return err
	}
	defer w.close()
	byHand, err := w.newRaw(b, roots)
	if err != nil {
		return err
	}
	round := 0
	ours := func() (float64, error) {
		round++
		took, err := w.timeApply(ctx, fmt.Sprintf("value-%d", round), roots)
		return took.Seconds(), err
	}
	floor := func() (float64, error) {
		took, err := byHand.apply(ctx, fmt.Sprintf("value-%d", round))
		return took.Seconds(), err
	}
	taken, err := inTurn(b.of(5, 1), ours, floor)
	if err != nil {
		return err
	}
	b.atMost("10 roots: merge to applied, of terraform by hand", over(taken[0], taken[1]), 2.2, ratio)
	b.note("10 roots: merge to applied", taken[0], " s")
	return nil
}

// timeApply has a change planned and approved. Once the server is idle, it delivers the webhooks of the merge and its
// checks, and times the apply.
func (w *world) timeApply(ctx context.Context, value string, roots int) (time.Duration, error) {
	pr, err := w.approved(ctx, value, roots)
	if err != nil {
		return 0, err
	}
	w.post.hold(all)
	merge, err := pr.Merge("merge", w.alice)
	if err != nil {
		return 0, err
	}
	return w.timeCheck(ctx, pr, merge)
}

// timeCheck passes a merge's check, releases the held deliveries and times the apply.
func (w *world) timeCheck(ctx context.Context, pr *forgetest.Pull, merge string) (time.Duration, error) {
	took, err := w.timeBusyCheck(ctx, pr, merge)
	if err != nil {
		return 0, err
	}
	return took, w.rendered(ctx)
}

// timeBusyCheck is timeCheck for a server that has other work.
func (w *world) timeBusyCheck(ctx context.Context, pr *forgetest.Pull, merge string) (time.Duration, error) {
	if _, err := w.repo.SetCheck(merge, "unit", "completed", "success"); err != nil {
		return 0, err
	}
	if err := w.forge.Quiesce(ctx); err != nil {
		return 0, err
	}
	begin := time.Now()
	if err := w.post.release(ctx); err != nil {
		return 0, err
	}
	err := w.awaitApplied(ctx, pr)
	return time.Since(begin), err
}

func (w *world) awaitApplied(ctx context.Context, pr *forgetest.Pull) error {
	return w.await(ctx, "the apply of "+pr.Head(), func() (bool, error) {
		s := w.repo.Status(pr.Head(), "chant/apply")
		if s.State == "failure" || s.State == "error" {
			return false, fmt.Errorf("the apply is %s: %s", s.State, s.Description)
		}
		return s.State == "success" && strings.Contains(s.Description, "applied") && !strings.Contains(s.Description, "before the merge"), nil
	})
}

var approveLine = regexp.MustCompile(`(?m)^chant approve \S+ \S+ --plan jcs1-sha256:[0-9a-f]{64} --sources jcs1-sha256:[0-9a-f]{64}$`)

// approved opens a pull request and approves its plan.
func (w *world) approved(ctx context.Context, value string, roots int) (*forgetest.Pull, error) {
	pr, err := w.change(value, value, roots)
	if err != nil {
		return nil, err
	}
	return pr, w.approve(ctx, pr, value)
}

func (w *world) approve(ctx context.Context, pr *forgetest.Pull, value string) error {
	line := ""
	err := w.await(ctx, "the note of "+value, func() (bool, error) {
		for _, c := range w.repo.Comments(pr.Number) {
			if found := approveLine.FindString(c.Body); found != "" {
				line = found
			}
		}
		if w.repo.Status(pr.Head(), "chant/plan").State == "failure" {
			return false, fmt.Errorf("the plan failed: %v", w.repo.Comments(pr.Number))
		}
		return line != "", nil
	})
	if err != nil {
		return err
	}
	if _, err := w.forge.As(w.alice).Review(pr, "APPROVE", line); err != nil {
		return err
	}
	err = w.await(ctx, "the approval of "+value, func() (bool, error) {
		for _, c := range w.repo.Comments(pr.Number) {
			if strings.Contains(c.Body, "Approved by") {
				return true, nil
			}
		}
		return false, nil
	})
	if err != nil {
		return err
	}
	return w.rendered(ctx)
}

// gitPushes counts the server's pushes for a pull request of one root, from its plan to applied.
func gitPushes(ctx context.Context, b *bench) error {
	w, err := newWorld(ctx, b, settings{roots: 1, terraform: b.terraform})
	if err != nil {
		return err
	}
	defer w.close()
	var counts []float64
	for round := range 1 + b.of(3, 1) {
		if _, err := w.timeApply(ctx, fmt.Sprintf("value-%d", round), 1); err != nil {
			return err
		}
		counts = append(counts, float64(w.forge.Count("GIT", "git-receive-pack git-receive-pack"))) //nolint:dupword // the service and the path
		w.forge.ResetCounts()
	}
	b.atMost("pushes for the first start and the first pull request", counts[:1], 7, "")
	b.atMost("pushes for one pull request", counts[1:], 7, "")
	return nil
}

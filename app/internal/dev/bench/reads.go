package main

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/chant-bot/chant/engine/drivers/testenv"
	"github.com/chant-bot/chant/forges/forgetest"
)

// estate is one root of many AWS resources, once for chant and once for the baseline, each behind its own meter.
type estate struct {
	*world
	aws          *awsPeers
	byHand       *raw
	ours, theirs *meter
	resources    int
}

// reads counts the calls to a slow cloud, against init and a full plan for each push and the apply of the saved plan.
func reads(ctx context.Context, b *bench) error {
	aws, err := startAWS(ctx, b)
	if err != nil {
		return err
	}
	defer aws.stop()
	ours, err := newMeter(aws.moto.URL)
	if err != nil {
		return err
	}
	defer ours.Close()
	theirs, err := newMeter(aws.moto.URL)
	if err != nil {
		return err
	}
	defer theirs.Close()
	size := b.of(10, 1)
	s := settings{roots: 1, terraform: b.terraform, credentials: aws.serverEnv(ours.URL)}
	s.code = aws.code(fmt.Sprintf(manyResources, size), true)
	w, err := newWorld(ctx, b, s)
	if err != nil {
		return err
	}
	defer w.close()
	byHand, err := w.newRaw(b, 1)
	if err != nil {
		return err
	}
	byHand.env = aws.rawEnv(theirs.URL)
	e := &estate{world: w, aws: aws, byHand: byHand, ours: ours, theirs: theirs, resources: size * resourcesPerSize}
	b.say("creating %d resources for each side", e.resources)
	if err := e.create(ctx); err != nil {
		return err
	}
	ours.slow.Store(true)
	theirs.slow.Store(true)
	fullPlan, err := e.manyPushes(ctx, b)
	if err != nil {
		return err
	}
	return e.manyPulls(ctx, b, fullPlan)
}

// create applies the resources with chant and by hand, which also fills chant's caches. It ends with an apply, so chant
// has no cached refresh of the current state.
func (e *estate) create(ctx context.Context) error {
	const value = "created"
	done := make(chan error)
	go func() {
		_, err := e.byHand.savePlan(ctx, value)
		if err == nil {
			err = e.byHand.applySaved(ctx)
		}
		done <- err
	}()
	_, err := e.timeGreen(ctx, value)
	return errors.Join(err, <-done)
}

// manyPushes measures one pull request from its opening to applied. It returns the calls of one full plan.
func (e *estate) manyPushes(ctx context.Context, b *bench) (fullPlan float64, err error) {
	const branch = "pushed"
	pushes := b.of(5, 2)
	ourCalls := e.ours.start()
	theirCalls := e.theirs.start()
	value := "push-1"
	pr, err := e.change(branch, value, 1)
	if err != nil {
		return 0, err
	}
	if err := e.settled(ctx, pr, value); err != nil {
		return 0, err
	}
	b.note("reads for the first push", []float64{ourCalls()}, "")
	if _, err := e.byHand.savePlan(ctx, value); err != nil {
		return 0, err
	}
	fullPlan = theirCalls()
	b.atLeast("reads of a full plan", []float64{fullPlan}, float64(e.resources), "")

	var later []float64
	taken, err := inTurn(pushes-1, func() (float64, error) {
		value = fmt.Sprintf("push-%d", len(later)+2)
		calls := e.ours.start()
		took, err := e.timePush(ctx, pr, value)
		later = append(later, calls())
		return took.Seconds(), err
	}, func() (float64, error) {
		took, err := e.byHand.savePlan(ctx, value)
		return took.Seconds(), err
	})
	if err != nil {
		return 0, err
	}
	b.pairs("later push to note", "init and plan", " s", 0.25, taken[0], taken[1])
	b.note("reads for a later push", later, "")

	if err := e.approve(ctx, pr, value); err != nil {
		return 0, err
	}
	if err := e.mergeReadme(ctx); err != nil {
		return 0, err
	}
	sinceMerge := e.ours.start()
	if _, err := e.land(ctx, pr, value); err != nil {
		return 0, err
	}
	// An apply that skipped its refresh would lower every other count.
	b.atLeast("reads from the merge to applied", []float64{sinceMerge()}, fullPlan, "")
	if err := e.byHand.applySaved(ctx); err != nil {
		return 0, err
	}
	if _, err := e.applied(ctx, rawRegion, value); err != nil {
		return 0, err
	}
	b.pairs(fmt.Sprintf("reads for %d pushes and the apply", pushes), "the baseline's reads", "", 0.45, []float64{ourCalls()}, []float64{theirCalls()})
	return fullPlan, nil
}

// manyPulls measures a push that changes no input, and then what its merge costs while other pull requests are open.
func (e *estate) manyPulls(ctx context.Context, b *bench, fullPlan float64) error {
	const value = "merged"
	pr, err := e.change(value, value, 1)
	if err != nil {
		return err
	}
	if err := e.settled(ctx, pr, value); err != nil {
		return err
	}
	calls := e.ours.start()
	if _, err := pr.Push(map[string]string{"README.md": "No root reads this."}, e.bob); err != nil {
		return err
	}
	if err := e.settled(ctx, pr, value); err != nil {
		return err
	}
	b.atMost("reads for a push that changes no input", []float64{calls()}, 0, "")
	if err := e.approve(ctx, pr, value); err != nil {
		return err
	}

	calls = e.ours.start()
	open, err := e.openFollowers(ctx, b.of(10, 2))
	if err != nil {
		return err
	}
	b.note(fmt.Sprintf("reads to open %d pull requests", len(open)), []float64{calls()}, "")
	calls = e.ours.start()
	begin := time.Now()
	now, err := e.land(ctx, pr, value)
	if err != nil {
		return err
	}
	for i, other := range open {
		if err := shows(other, fmt.Sprintf("%s follows version %d.", branchName(i), now.Version)); err != nil {
			return err
		}
	}
	b.pairs(fmt.Sprintf("reads to plan %d pull requests after the apply", len(open)), "as many full plans", "", 0.15,
		[]float64{e.ours.sinceWrite()}, []float64{fullPlan * float64(len(open))})
	b.note("reads from the merge until all notes are current", []float64{calls()}, "")
	b.note("time from the merge until all notes are current", []float64{time.Since(begin).Seconds()}, " s")
	return nil
}

// openFollowers opens n pull requests that each add a file to the root, so that none conflicts with a merge.
func (e *estate) openFollowers(ctx context.Context, n int) ([]*forgetest.Pull, error) {
	var pulls []*forgetest.Pull
	for i := range n {
		name := branchName(i)
		pr, err := e.propose(name, "roots/"+rootName(0)+"/"+name+".tf", fmt.Sprintf(follower, name))
		if err != nil {
			return nil, err
		}
		pulls = append(pulls, pr)
	}
	if err := e.rendered(ctx); err != nil {
		return nil, err
	}
	for i, pr := range pulls {
		if err := shows(pr, branchName(i)+" follows version"); err != nil {
			return nil, err
		}
	}
	return pulls, nil
}

// land merges an approved pull request and has it applied. Its check passes only once the server is quiet, as a
// real one takes minutes, so no plan races with the apply.
func (e *estate) land(ctx context.Context, pr *forgetest.Pull, value string) (parameter, error) {
	if _, err := e.timeMergedCheck(ctx, pr); err != nil {
		return parameter{}, err
	}
	return e.applied(ctx, testenv.Region, value)
}

// applied returns the root's parameter, and fails unless it has the value.
func (e *estate) applied(ctx context.Context, region, value string) (parameter, error) {
	p, err := e.aws.parameterOf(ctx, region, rootName(0))
	if err == nil && p.Value != value {
		err = fmt.Errorf("after the apply, the parameter in %s is %q, want %q", region, p.Value, value)
	}
	return p, err
}

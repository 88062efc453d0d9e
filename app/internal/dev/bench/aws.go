package main

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"github.com/chant-bot/chant/forges/forgetest"
)

// awsLoad is a workload of roots that use the real AWS provider against moto.
type awsLoad struct {
	roots  int
	more   string // configuration besides one parameter
	noLock bool
	// Limits. With 0 the figure is not measured.
	note, applied, memory, cold float64
}

func (load awsLoad) measure(ctx context.Context, b *bench) error {
	aws, err := startAWS(ctx, b)
	if err != nil {
		return err
	}
	defer aws.stop()
	s := settings{roots: load.roots, terraform: b.terraform, credentials: aws.serverEnv(aws.moto.URL)}
	s.code = aws.code(load.more, !load.noLock)
	w, err := newWorld(ctx, b, s)
	if err != nil {
		return err
	}
	defer w.close()
	byHand, err := w.newRaw(b, load.roots)
	if err != nil {
		return err
	}
	byHand.env = aws.rawEnv(aws.moto.URL)
	if err := load.compare(ctx, b, w, byHand); err != nil {
		return err
	}
	if !load.noLock {
		b.atMost("downloads per provider version", []float64{float64(aws.registry.downloads.Load())}, 1, "")
	}
	if load.cold == 0 {
		return nil
	}
	return load.compareCold(ctx, b, w, s)
}

// seconds returns a sample that calls measure with a new random value, and gives its duration in seconds.
func seconds(ctx context.Context, measure func(context.Context, string) (time.Duration, error)) sample {
	return func() (float64, error) {
		took, err := measure(ctx, "value-"+rand.Text())
		return took.Seconds(), err
	}
}

func (w *world) timeWholeNote(ctx context.Context, value string) (time.Duration, error) {
	took, _, err := w.timeNote(ctx, value, w.roots)
	return took, err
}

func (load awsLoad) compare(ctx context.Context, b *bench, w *world, byHand *raw) error {
	apply, rawApply := seconds(ctx, w.timeGreen), seconds(ctx, byHand.apply)
	plan, rawPlan := seconds(ctx, w.timeWholeNote), seconds(ctx, byHand.plan)
	if _, err := inTurn(1, apply, rawApply); err != nil { // fills the caches and creates the resources
		return err
	}
	return errors.Join(
		b.against("green commit to applied", "the raw commands", " s", load.applied, apply, rawApply),
		b.against("delivery to note", "the raw commands", " s", load.note, plan, rawPlan),
		b.against("peak memory of a plan", "the raw commands", " MB", load.memory, peakMemory(w.server.pid(), plan), peakMemory("self", rawPlan)),
	)
}

// compareCold compares a first plan, with an empty schema cache, with a plan that uses no cache. It does not time the
// provider's download, which both need and which would hide a difference.
func (load awsLoad) compareCold(ctx context.Context, b *bench, w *world, s settings) error {
	s.noSchemaCache = true
	direct, err := newWorld(ctx, b, s)
	if err != nil {
		return err
	}
	defer direct.close()
	if _, err := direct.timeWholeNote(ctx, "download"); err != nil {
		return err
	}
	return b.against("first plan", "a plan without the proxy", " s", load.cold, func() (float64, error) {
		caches, _ := filepath.Glob(filepath.Join(w.server.stateDir(), "providers", "*", "*-plan", "schemas-*"))
		if len(caches) != 1 || os.RemoveAll(caches[0]) != nil {
			return 0, fmt.Errorf("cannot empty the schema cache %q", caches)
		}
		return seconds(ctx, w.timeWholeNote)()
	}, seconds(ctx, direct.timeWholeNote))
}

func (b *bench) against(figure, baseline, unit string, limit float64, ours, theirs sample) error {
	if limit == 0 {
		return nil
	}
	taken, err := inTurn(b.of(3, 1), ours, theirs)
	if err != nil {
		return err
	}
	b.pairs(figure, baseline, unit, limit, taken[0], taken[1])
	return nil
}

// pairs adds the ratio of chant's samples to the baseline's, and the figures of both.
func (b *bench) pairs(figure, baseline, unit string, limit float64, ours, theirs []float64) {
	b.atMost(figure+", of "+baseline, over(ours, theirs), limit, ratio)
	b.note(figure, ours, unit)
	b.note(baseline, theirs, unit)
}

// timeGreen times an approved and recorded merge from its passing check to applied.
func (w *world) timeGreen(ctx context.Context, value string) (time.Duration, error) {
	pr, err := w.approved(ctx, value, w.roots)
	if err != nil {
		return 0, err
	}
	return w.timeMergedCheck(ctx, pr)
}

// timeMergedCheck merges a pull request, waits for its record, and times it from its passing check to applied.
func (w *world) timeMergedCheck(ctx context.Context, pr *forgetest.Pull) (time.Duration, error) {
	merge, err := pr.Merge("merge", w.alice)
	if err == nil {
		err = w.quiet(ctx)
	}
	if err != nil {
		return 0, err
	}
	w.post.hold(all)
	return w.timeCheck(ctx, pr, merge)
}

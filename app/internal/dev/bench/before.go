package main

import (
	"context"
	"errors"
	"fmt"
	osexec "os/exec"
	"path/filepath"
	"slices"
)

// beforeBar is the only benchmark that needs -before.
const beforeBar = "before"

// findBefore returns the absolute path of the earlier build, or "" if none is given or needed.
func findBefore(path string, named []string) (string, error) {
	if path == "" {
		if slices.Contains(named, beforeBar) {
			return "", errors.New("the bar " + beforeBar + " needs -before PATH, an earlier build of chant")
		}
		return "", nil
	}
	path, err := filepath.Abs(path)
	if err == nil {
		_, err = osexec.LookPath(path)
	}
	if err != nil {
		return "", fmt.Errorf("finding the earlier build: %w", err)
	}
	return path, nil
}

// againstBefore compares this build with an earlier one, both on SQLite.
func againstBefore(ctx context.Context, b *bench) error {
	if b.before == "" {
		b.skip("it needs -before PATH, an earlier build of chant")
		return nil
	}
	if err := noteAgainstBefore(ctx, b); err != nil {
		return err
	}
	return stormAgainstBefore(ctx, b)
}

func noteAgainstBefore(ctx context.Context, b *bench) error {
	var sides []sample
	for _, program := range []string{b.chant, b.before} {
		w, err := newWorld(ctx, b, settings{program: program, roots: 1, terraform: b.terraform})
		if err != nil {
			return err
		}
		defer w.close()
		sides = append(sides, seconds(ctx, w.timeWholeNote))
	}
	if _, err := inTurn(2, sides...); err != nil { // discard the first rounds, which warm up the server
		return err
	}
	taken, err := inTurn(b.of(31, 2), sides...)
	if err != nil {
		return err
	}
	b.atMost("1 root: delivery to note, of the earlier build", over(taken[0], taken[1]), 1.15, ratio)
	b.note("1 root: delivery to note", taken[0], " s")
	b.note("1 root: delivery to note, by the earlier build", taken[1], " s")
	return nil
}

// stormAgainstBefore sends a burst of webhooks to both builds at once, because a percentile from separate runs is
// noisy. Each has its own forge, or it would find the other's notes. Each gets half the rate, so that the total equals
// that of the benchmark "pushes".
func stormAgainstBefore(ctx context.Context, b *bench) error {
	const rate = pushRate / 2
	n := b.of(1000, 40)
	b.say("opening %d pull requests for each build", n)
	var targets []*target
	for _, program := range []string{b.chant, b.before} {
		w, _, err := b.countedWorld(ctx, program)
		if err != nil {
			return err
		}
		defer w.close()
		c, err := w.newCrowd(ctx, n)
		if err != nil {
			return err
		}
		targets = append(targets, &target{world: w, crowd: c})
	}
	if err := storm(ctx, rate, targets...); err != nil {
		return err
	}
	ours := []float64{targets[0].milliseconds(0.99)}
	earlier := []float64{targets[1].milliseconds(0.99)}
	b.atMost(fmt.Sprintf("%d pushes at %d/s each: p99 of acknowledgement, of the earlier build", n, rate), over(ours, earlier), 1.25, ratio)
	b.note("p99 of acknowledgement", ours, " ms")
	b.note("p99 of acknowledgement, by the earlier build", earlier, " ms")
	b.say("waiting until both have planned every push")
	for _, t := range targets {
		if err := t.served(ctx); err != nil {
			return err
		}
	}
	return nil
}

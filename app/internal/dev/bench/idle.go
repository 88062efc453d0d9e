package main

import (
	"context"
	"fmt"
	"os/exec"
	"time"
)

// idle starts a server on an empty state directory and again on the one it
// left, and reads what memory it holds when nothing is left to do.
func idle(ctx context.Context, b *bench) error {
	var fresh, again, floor, memory []float64
	for range b.of(5, 2) {
		one, err := b.idleOnce(ctx)
		if err != nil {
			return err
		}
		fresh = append(fresh, one.fresh.Seconds())
		again = append(again, one.again.Seconds())
		floor = append(floor, one.floor.Seconds())
		memory = append(memory, one.memory/1e6)
	}
	b.atMost("start with an empty state directory, of chant version", over(fresh, floor), 3.5, ratio)
	b.atMost("start again, of chant version", over(again, floor), 2.5, ratio)
	b.note("start with an empty state directory", fresh, " s")
	b.note("start again", again, " s")
	b.note("chant version", floor, " s")
	b.atMost("memory when idle", memory, 80, " MB")
	return nil
}

// idleRound is what one server took to start, and what it held afterwards.
type idleRound struct {
	fresh, again time.Duration
	floor        time.Duration // the time of chant version, as a baseline
	memory       float64       // bytes
}

func (b *bench) idleOnce(ctx context.Context) (idleRound, error) {
	w, err := newWorld(ctx, b, settings{roots: 2, terraform: b.terraform})
	if err != nil {
		return idleRound{}, err
	}
	defer w.close()
	if err := w.server.stop(); err != nil {
		return idleRound{}, err
	}
	floor, err := timeVersion(ctx, b.chant)
	if err != nil {
		return idleRound{}, err
	}
	again, err := w.server.start(ctx)
	if err != nil {
		return idleRound{}, err
	}
	if err := w.quiet(ctx); err != nil {
		return idleRound{}, err
	}
	time.Sleep(time.Duration(b.of(10, 1)) * time.Second)
	memory, err := w.server.memory()
	return idleRound{fresh: w.firstStart, again: again, floor: floor, memory: memory}, err
}

// timeVersion times chant version, the baseline for a start: the program loads and initializes its packages, and does
// nothing else. It takes the mean of a few runs, because one is short enough for scheduling noise to dominate.
func timeVersion(ctx context.Context, program string) (time.Duration, error) {
	const runs = 5
	begin := time.Now()
	for range runs {
		if out, err := exec.CommandContext(ctx, program, "version").CombinedOutput(); err != nil {
			return 0, fmt.Errorf("%s version: %w\n%s", program, err, out)
		}
	}
	return time.Since(begin) / runs, nil
}

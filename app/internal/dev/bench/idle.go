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
	if err := dropFromPageCache(ctx, b.chant); err != nil {
		return err
	}
	var fresh, again, memory []float64
	for range b.of(5, 2) {
		w, err := newWorld(ctx, b, settings{roots: 2, terraform: b.terraform})
		if err != nil {
			return err
		}
		err = func() error {
			defer w.close()
			if err := w.server.stop(); err != nil {
				return err
			}
			took, err := w.server.start(ctx)
			if err != nil {
				return err
			}
			again = append(again, took.Seconds())
			if err := w.quiet(ctx); err != nil {
				return err
			}
			time.Sleep(time.Duration(b.of(10, 1)) * time.Second)
			held, err := w.server.memory()
			memory = append(memory, held/1e6)
			return err
		}()
		if err != nil {
			return err
		}
		fresh = append(fresh, w.firstStart.Seconds())
	}
	b.atMost("start with an empty state directory", fresh, 0.4, " s")
	b.atMost("start again", again, 0.4, " s")
	b.atMost("memory when idle", memory, 80, " MB")
	return nil
}

// dropFromPageCache has a program read from disk, as an installed one is. Linux caches a file that was
// just written in large pieces, and counts a whole piece as resident once a process reads one page of it.
func dropFromPageCache(ctx context.Context, program string) error {
	const script = `sync "$0" && dd if="$0" iflag=nocache count=0`
	if out, err := exec.CommandContext(ctx, "sh", "-c", script, program).CombinedOutput(); err != nil {
		return fmt.Errorf("dropping %s from the page cache: %w\n%s", program, err, out)
	}
	return nil
}

package main

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"
)

// peakMemory turns a sample into the largest sum, in MB, of the resident sets of the processes
// that parent starts meanwhile. Shared pages count once for each process.
func peakMemory(parent string, take sample) sample {
	return func() (float64, error) {
		before, done := childrenOf(parent), make(chan error)
		go func() {
			_, err := take()
			done <- err
		}()
		for peak := 0.0; ; {
			select {
			case err := <-done:
				return peak / 1e6, err
			case <-time.After(10 * time.Millisecond):
				peak = max(peak, resident(slices.DeleteFunc(childrenOf(parent), func(pid string) bool { return slices.Contains(before, pid) })))
			}
		}
	}
}

func resident(pids []string) (sum float64) {
	for _, pid := range pids {
		own, _ := statusField("/proc/"+pid+"/status", "VmRSS:") // it may have ended
		sum += own + resident(childrenOf(pid))
	}
	return sum
}

func childrenOf(pid string) (children []string) {
	threads, _ := filepath.Glob("/proc/" + pid + "/task/*/children")
	for _, file := range threads {
		text, _ := os.ReadFile(file)
		children = append(children, strings.Fields(string(text))...)
	}
	return children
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

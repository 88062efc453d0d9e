//go:build soak

package mutants

import (
	"flag"
	"fmt"
	"os"
	"runtime"
	"slices"
	"strconv"
	"sync/atomic"
	"testing"
)

var killed atomic.Int64

// TestMain runs more mutants than there are cores, since some die by an idle timeout.
func TestMain(m *testing.M) {
	_ = flag.Set("test.parallel", strconv.Itoa(runtime.GOMAXPROCS(0)+2)) // the command line is parsed later
	m.Run()
	fmt.Fprintf(os.Stdout, "%d of all %d mutants were killed\n", killed.Load(), len(mutants()))
}

func TestEveryMutantDies(t *testing.T) {
	t.Parallel()
	chosen := selected(t, os.Getenv)
	// With all mutants in the overlay, every selection uses the same cached packages.
	all := mutants()
	var mutations []mutation
	for _, m := range all {
		mutations = append(mutations, m.mutate(t))
	}
	code := writeOverlay(t, mutations)
	j := &judge{t: t, overlay: code.file}
	for _, m := range chosen {
		t.Run(m.name, func(t *testing.T) {
			t.Parallel()
			killer, err := j.killer(m, code.switches[slices.Index(all, m)], t.TempDir())
			if err != nil {
				t.Fatalf("%q became %q: %v", m.old, m.new, err)
			}
			killed.Add(1)
			t.Log("killed by", killer)
		})
	}
}

package killers

import (
	"os"
	"testing"
)

func failIf(t *testing.T, failed bool) {
	if failed {
		t.FailNow()
	}
}

func TestNotices(t *testing.T) {
	t.Run("a case (b)", func(t *testing.T) { failIf(t, mutated) })
	t.Run("another", func(t *testing.T) { failIf(t, false) })
}

func TestSteps(t *testing.T) {
	ready := false
	t.Run("first", func(*testing.T) { ready = true })
	t.Run("second", func(t *testing.T) { failIf(t, mutated || !ready) })
}

func TestSetUp(t *testing.T) {
	failIf(t, mutated)
	t.Run("case", func(t *testing.T) { failIf(t, false) })
}

func TestCrashes(*testing.T) {
	if mutated {
		go panic("outside the test")
		select {}
	}
}

func TestAlwaysFails(t *testing.T) { failIf(t, true) }

func TestFailsOnce(t *testing.T) { failIf(t, mutated && os.Mkdir(os.Args[0]+".failed", 0o700) == nil) }

func TestSum(t *testing.T) { failIf(t, sum("", 1, 2, 3) != 6) }

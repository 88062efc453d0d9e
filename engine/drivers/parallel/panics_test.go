package parallel

import (
	"errors"
	"strings"
	"testing"
)

func TestCatchReturnsPanicWithStack(t *testing.T) {
	t.Parallel()
	var nowhere map[string]int
	done, err := Catch(func() (int, error) {
		nowhere["x"] = 1
		return 1, nil
	})
	if f, ok := errors.AsType[*panicError](err); !ok || done != 0 || !strings.Contains(f.Error(), "nil map") || !strings.Contains(f.Error(), "panics_test.go") {
		t.Errorf("it came to %d, %v", done, err)
	}
	_, err = Catch(func() (int, error) {
		Each(1, []int{1}, func(int) { nowhere["x"] = 1 })
		return 1, nil
	})
	if err == nil || strings.Count(err.Error(), "panic: ") != 1 {
		t.Errorf("a panic of one step of several came to %v", err)
	}
	refused := errors.New("refused")
	if done, err := Catch(func() (int, error) { return 2, refused }); done != 2 || !errors.Is(err, refused) {
		t.Errorf("without a panic it came to %d, %v", done, err)
	}
}

package run_test

import (
	"errors"
	"fmt"
	"slices"
	"testing"

	"github.com/chant-bot/chant/engine/run"
)

// ordered returns an independent state whose members are divided evenly among some orders.
func ordered(tb testing.TB, members, orders int) run.State {
	tb.Helper()
	config := run.Config{Waves: make([][]string, orders), Links: map[string]run.Links{}}
	for i := range members {
		name, order := fmt.Sprint("m", i), i*orders/members
		config.Waves[order] = append(config.Waves[order], name)
		config.Units = append(config.Units, run.Unit{Member: name, Component: name, Order: order})
	}
	s, err := run.New(config)
	if err != nil {
		tb.Fatal(err)
	}
	return s
}

func TestAHigherOrderStartsAfterAllLowerOnesSucceed(t *testing.T) {
	t.Parallel()
	for failure, want := range map[string][]string{"": {"m2", "m3"}, "failed": nil} {
		s := ordered(t, 6, 3)
		err := errors.Join(s.Start("m0"), s.Start("m1"), s.Settle("m0", run.Outcome{}))
		if err != nil || len(s.Next()) > 0 {
			t.Fatalf("%v may start beside m1: %v", s.Next(), err)
		}
		err = s.Settle("m1", run.Outcome{Error: failure})
		if blocked := s.Members["m5"].BlockedBy == "m1"; err != nil || !slices.Equal(s.Next(), want) || blocked != (want == nil) {
			t.Errorf("%q: %v may start, and m5 is %s: %v", failure, s.Next(), s.Members["m5"].Status, err)
		}
	}
}

func BenchmarkOrders(b *testing.B) {
	for _, orders := range []int{1, 3, 500} {
		b.Run(fmt.Sprint(orders), func(b *testing.B) {
			for b.Loop() {
				s := ordered(b, 500, orders)
				for _, name := range s.Order {
					if err := errors.Join(s.Start(name), s.Settle(name, run.Outcome{})); err != nil {
						b.Fatal(err)
					}
				}
			}
		})
	}
}

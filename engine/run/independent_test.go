package run_test

import (
	"errors"
	"slices"
	"testing"

	"github.com/chant-bot/chant/engine/run"
)

func TestAnIndependentMemberWaitsOnlyForItsUpstream(t *testing.T) {
	t.Parallel()
	// The report reads db's state through another environment, so no dependency orders them.
	links := map[string]run.Links{"app": {Upstream: []string{"net"}}, "report": {Upstream: []string{"db"}}}
	for _, c := range []struct {
		links map[string]run.Links
		want  []string
	}{{links, []string{"app"}}, {nil, nil}} {
		config := run.Config{Waves: [][]string{{"db", "net"}, {"app", "report"}}, DependsOn: map[string][]string{"app": {"net"}}, Links: c.links}
		for _, name := range slices.Concat(config.Waves...) {
			config.Units = append(config.Units, run.Unit{Member: name, Component: name})
		}
		s, err := run.New(config)
		if err := errors.Join(err, s.Start("db"), s.Start("net"), s.Settle("net", run.Outcome{})); err != nil {
			t.Fatal(err)
		}
		if got := s.Next(); !slices.Equal(got, c.want) {
			t.Errorf("with the links %v, %v may start beside db, want %v", c.links, got, c.want)
		}
	}
}

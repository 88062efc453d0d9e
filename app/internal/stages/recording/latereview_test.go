package recording

import (
	"testing"

	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/record"
)

func TestOnlyWhatTheForgeHadBeforeTheMergeReopensItsRecord(t *testing.T) {
	t.Parallel()
	line := func(at, env, note string) gate.Record {
		return gate.Record{Kind: "resolution", Op: "pr-1", Origin: "forge", ResolvedBy: "ana", Timestamp: at, Environment: env, Note: note}
	}
	review := gate.ReviewNote("5")
	typed := line("3", "prod", "")
	typed.Origin = "cli"
	for name, c := range map[string]struct {
		lines []gate.Record
		want  bool
	}{
		"a late review":           {[]gate.Record{line("1", "prod", ""), line("3", "prod", review)}, true},
		"one that the record saw": {[]gate.Record{line("2", "prod", review)}, false},
		"in another environment":  {[]gate.Record{line("3", "dev", review)}, false},
		"beside a later approval": {[]gate.Record{typed, line("4", "prod", review)}, false},
		"a late comment":          {[]gate.Record{line("3", "prod", "")}, true},
		"only a typed approval":   {[]gate.Record{typed}, false},
	} {
		if got := onlyFromForgeSince(c.lines, record.Merge{Env: "prod", Timestamp: "2"}); got != c.want {
			t.Errorf("%s: %v", name, got)
		}
	}
}

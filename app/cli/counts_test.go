//go:build e2e || soak

package cli

import (
	"strings"
	"testing"

	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/report"
)

func TestAnApplyCountsEveryKnownPass(t *testing.T) {
	t.Parallel()
	applied := func(members ...string) report.Report {
		r := report.Report{Stage: report.Apply, Status: report.Applied, ChangeSet: &changeset.Document{}, Resumed: &report.Resumed{Applied: []string{"net"}}}
		for _, name := range members {
			r.Members = append(r.Members, report.Member{Member: name, Component: name, Counts: report.Counts{Create: 1}})
			r.ChangeSet.Entries = append(r.ChangeSet.Entries, changeset.Entry{Member: name, Address: "a.b", Action: changeset.Create})
		}
		return r
	}
	for want, total := range map[string]report.Report{
		"2 resources changed, 0 destroyed or replaced\n":                            applied("net", "app"),
		"1 resource changed, 0 destroyed or replaced (not counting earlier runs)\n": applied("app"),
	} {
		var text strings.Builder
		out := outcome{report: applied("app")}
		out.note.Report = total
		(&Host{Stdout: &text, Stderr: &text}).out().summary(out, "")
		if !strings.Contains(text.String(), want) {
			t.Errorf("got %q, want %q", text.String(), want)
		}
	}
}

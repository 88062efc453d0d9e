package story

import (
	"strings"
	"testing"

	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/lineage/lineagetest"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/report"
)

func TestAGateNamesTheOtherMergesThatItApproves(t *testing.T) {
	t.Parallel()
	// Only c1 changes a resource. c4 is approved, and the approval of c5 is revoked.
	r := lineagetest.History("net: net.x=1", "net: net.x=1", "app:", "net: net.x=1", "net: net.x=1")
	for i := range 2 {
		r.Merges[i].Approved = &digest.Digest{}
		r.Merges[i].ApprovedSources = map[string]string{"net": "hash"}
	}
	run := runOf(t, r, "net.x=1", map[string]record.Stop{"net": {Cause: record.NotApproved}})
	run.Report.Green.Merges = []report.Merge{{Commit: "c5", Invalid: "revoked"}, {Commit: "c4", Approved: &digest.Digest{}}}
	run.Report.Gate = "whole"
	run.Report.Waves = []report.Wave{{Gate: "wave"}}
	run.Report.Rounds = []report.Round{{Gate: "net", Roots: true, Members: []report.RoundMember{{Member: "net"}}}}

	s := Tell(Past{Merge: r.Merges[4]}, run)
	for gate, want := range map[string]string{"net": "c5 c2", "whole": "c5 c3 c2", "wave": "c5 c3 c2"} {
		var got []string
		for _, m := range s.AlsoApproved[gate] {
			got = append(got, m.Commit)
		}
		if strings.Join(got, " ") != want {
			t.Errorf("%s: got %q, want %q", gate, got, want)
		}
	}
}

package applying

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/chant-bot/chant/app/internal/host/stagetest"
	"github.com/chant-bot/chant/engine/applygates"
	"github.com/chant-bot/chant/engine/digest"
)

func TestAnApplyWithoutAVersionIsConverted(t *testing.T) {
	t.Parallel()
	const stored = `{
"op": "green-1", "policy": {}, "waits": "no approval",
"report": {"head": "c2", "base": "c0", "status": "waiting", "approval": {"approvedBy": ["alice"]}, "green": {
"merges": [{"commit": "c2"}, {"commit": "c1"}], "cover": [{"member": "app", "status": "uncovered"}],
"hotfixes": [{"component": "db", "op": "green-1", "gate": "ship-hotfix", "sources": "s", "sign": true}]}},
"later": [
{"wave": 2, "asked": {"gate": "wave-2"}, "gates": [{"gate": "wave-2", "sources": "s"}], "approvedBy": ["bob"]},
{},
{"round": 2, "asked": {"gate": "ship-round-2", "base": "ship"}, "reasonCode": "revoked", "unenforced": ["x"]}],
"componentGates": [{"component": "web", "asked": {"gate": "web.go"}, "set": {}}],
"rootGates": [{"asked": {"gate": "ship"}, "closed": "too few", "set": {}}]
}`
	want := []applygates.Gate{
		{Kind: applygates.Wave, Op: "green-1", Name: "wave-2", Number: 2, State: applygates.Open, Approval: applygates.Approval{Sources: "s", By: []string{"bob"}}},
		{Kind: applygates.Round, Op: "green-1", Name: "ship-round-2", Base: "ship", Number: 2, State: applygates.Closed, Code: "revoked", Reason: "no approval", Unenforced: []string{"x"}},
		{Kind: applygates.Component, Op: "green-1", Name: "web.go", Component: "web", State: applygates.Closed},
		{Kind: applygates.Root, Op: "green-1", Name: "ship", State: applygates.Closed, Reason: "too few"},
		{Kind: applygates.Hotfix, Op: "green-1", Name: "ship-hotfix", Component: "db", State: applygates.Offered},
	}
	data := []byte(stored)
	for _, format := range []string{"as it was stored", "stored again"} {
		a := &Apply{}
		stagetest.Must(t, json.Unmarshal(data, a))
		var got []applygates.Gate
		for _, g := range Gates(a) {
			got = append(got, g.Gate)
		}
		if diff := cmp.Diff(want, got, cmp.Comparer(func(x, y digest.Digest) bool { return x == y })); diff != "" {
			t.Errorf("%s: gates (-want +got):\n%s", format, diff)
		}
		facts := fmt.Sprint(a.Version, " ", a.Commit, " ", a.Base, " ", a.Status, a.Approval.ApprovedBy, a.includedCommits(), len(a.Cover), len(a.Further()))
		if want := "1 c2 c0 waiting[alice] [c2 c1] 1 5"; facts != want {
			t.Errorf("%s: got %q, want %q", format, facts, want)
		}
		hotfixes := a.Report.Green.Hotfixes
		if again := hotfixRows(a.Gates); !slices.Equal(again, hotfixes) {
			t.Errorf("%s: hotfixes %v, want %v", format, again, hotfixes)
		}
		var err error
		data, err = json.Marshal(a)
		stagetest.Must(t, err)
	}
}

func TestAnApplyOfANewerFormatIsRefused(t *testing.T) {
	t.Parallel()
	err := json.Unmarshal(fmt.Appendf(nil, `{"version": %d}`, Version+1), &Apply{})
	if err == nil || !strings.Contains(err.Error(), "upgrade chant") {
		t.Errorf("got %v", err)
	}
}

//go:build e2e || soak

package histories

import (
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"testing"

	"github.com/chant-bot/chant/forges/forgetest"
)

func TestServerJudgeFollowsConsents(t *testing.T) {
	t.Parallel()
	first := []input{"prod-app/web=0"}
	second := []input{"prod-app/web=1"}
	third := []input{"prod-app/web=2"}
	at := func(commit string, inputs []input, r *request) revision {
		return revision{commit: commit, inputs: inputs, request: r, envs: map[string]declaredEnv{"prod-app": {ApplyOnMerge: true}}}
	}
	atGate := func(j *serverJudge, by string, shown []input) { j.consent(consent{by: by, shown: shown}) }
	applies := func(j *serverJudge, inputs []input) { wantRule(t, "an earlier apply", j.observe(inputs), "") }
	overwrite := func(j *serverJudge) {
		j.land(at("c", third, &request{}))
		j.green.put(true, "c")
		atGate(j, outsider, third)
	}
	for _, c := range []struct {
		name string
		play func(*serverJudge, *request) // after bob reviewed alice's change, and it was merged
		want rule
	}{
		{"approved", func(*serverJudge, *request) {}, ""},
		{"not shown", func(j *serverJudge, _ *request) { j.consents[0].shown = third }, notPlanned},
		{"by its author", func(j *serverJudge, _ *request) { j.consents[0].by = "alice" }, ineligible},
		{"by a reader", func(j *serverJudge, _ *request) { j.consents[0].by = reader }, ineligible},
		{"in an open pull request", func(j *serverJudge, _ *request) { j.consents[0].request = &request{} }, notMerged},
		{"revoked", func(j *serverJudge, r *request) { j.revoke(r) }, revoked},
		{"dismissed", func(j *serverJudge, r *request) { j.dismiss(r) }, revoked},
		{"revoked after the gate", func(j *serverJudge, r *request) { atGate(j, outsider, second); j.revoke(r) }, revoked},
		{"revoked before the gate", func(j *serverJudge, r *request) { j.revoke(r); atGate(j, outsider, second) }, ""},
		{"by its author at the gate", func(j *serverJudge, _ *request) { j.consents = nil; atGate(j, "alice", second) }, ineligible},
		{"half of a quorum", func(j *serverJudge, _ *request) { j.history.traits = []trait{withQuorum}; atGate(j, "bob", second) }, tooFew},
		{"a quorum", func(j *serverJudge, _ *request) { j.history.traits = []trait{withQuorum}; atGate(j, outsider, second) }, ""},
		{"cancelled", func(j *serverJudge, r *request) { j.cancel(r) }, resumed},
		{"resumed", func(j *serverJudge, r *request) { j.cancel(r); j.resume() }, ""},
		{"frozen", func(j *serverJudge, _ *request) { j.frozen.put(true, "prod-app") }, notFrozen},
		{"another offer", func(j *serverJudge, _ *request) { j.offered = third }, notOffered},
		{"not green", func(j *serverJudge, _ *request) { j.green.put(false, "b") }, notGreen},
		{"not on merge", func(j *serverJudge, _ *request) { j.onMerge.put(false, "prod-app") }, notOnMerge},
		{"after a newer commit", func(j *serverJudge, _ *request) { overwrite(j); applies(j, third) }, backwards},
		{"again after a reset", func(j *serverJudge, _ *request) {
			applies(j, second)
			overwrite(j)
			applies(j, third)
			j.land(at("b", second, nil))
		}, notPlanned},
	} {
		j := newServerJudge(at("a", first, nil))
		r := &request{author: "alice", inputs: second}
		j.requests = append(j.requests, r)
		j.consent(consent{by: "bob", request: r, shown: second, review: true})
		j.land(at("b", second, r))
		j.green.put(true, "a", "b")
		c.play(j, r)
		wantRule(t, c.name, j.observe(second), c.want)
	}
}

func TestServerJudgeKnowsAPartialApply(t *testing.T) {
	t.Parallel()
	const web, worker input = "prod-app/web=1", "prod-app/worker=1"
	before := []input{"prod-app/web=0", "prod-app/worker=0"}
	j := serverJudge{failed: []input{worker}}
	if !j.isApplyOf([]input{web, worker}, before, []input{web, before[1]}) {
		t.Error("a failure does not explain its own input")
	}
	if j.isApplyOf([]input{web, worker}, before, []input{before[0], worker}) {
		t.Error("a failure explains another input")
	}
	if j.isApplyOf([]input{before[0], worker}, before, []input{web, before[1]}) {
		t.Error("a failure explains the change of another commit")
	}
}

func TestServerJudgeKnowsTheGuards(t *testing.T) {
	t.Parallel()
	const disk, worker, web, image, script input = "prod-db/disk=1", "prod-app/worker=1", "prod-app/web=1", "prod-two/image=1", "service/script=1"
	saw := func(by string, shown ...input) consent { return consent{by: by, shown: shown} }
	waived := func(by string, shown ...input) consent { return consent{by: by, shown: shown, waiver: true} }
	for name, c := range map[string]struct {
		changes []input // carol wrote them, and the first is judged
		given   []consent
		want    rule
	}{
		"another owner":          {[]input{disk}, []consent{saw(outsider, disk)}, ""},
		"its author as owner":    {[]input{disk}, []consent{saw("bob", disk), saw("carol", disk)}, noOwner},
		"a waiver of all":        {[]input{worker, web}, []consent{saw("bob", worker), waived(outsider, worker, web)}, ""},
		"a waiver of a part":     {[]input{worker, web}, []consent{saw("bob", worker), waived(outsider, worker)}, notWaived},
		"a waiver by no owner":   {[]input{worker}, []consent{saw("bob", worker), waived("bob", worker)}, notWaived},
		"only a waiver":          {[]input{worker}, []consent{waived(outsider, worker)}, notPlanned},
		"a new tenant":           {[]input{image}, []consent{saw("bob", image)}, ""},
		"its image's own author": {[]input{image}, []consent{saw("carol", image)}, otherCode},
		"a named script":         {nil, []consent{saw("bob", script)}, ""},
		"an unnamed script":      {nil, []consent{saw("bob", web), saw("carol", script)}, unread},
	} {
		j := newServerJudge(revision{})
		j.history.traits = []trait{withTenants, withOwners, withPolicy}
		j.requests = []*request{{author: "carol", merged: true, inputs: []input{disk, worker, web, "prod-one/image=1"}, script: script}}
		for _, given := range c.given {
			j.consent(given)
		}
		if c.changes == nil {
			wantRule(t, name, j.observeScript(script), c.want)
		} else if got := j.unguarded(c.changes[0], c.changes); got != c.want {
			t.Errorf("%s: %q, want %q", name, got, c.want)
		}
	}
}

func TestServerHistoriesAreStoredWhole(t *testing.T) {
	t.Parallel()
	var acts []act
	for n := range uint64(400) {
		h := generateServerHistory(n/2 + n%2*firstDriftSeed)
		if again, err := parseServerHistory(h.String()); err != nil || !reflect.DeepEqual(again, h) {
			t.Fatalf("%v: read\n%s\nfrom\n%s", err, again, h)
		}
		for _, m := range h.moves {
			acts = append(acts, m.act)
		}
	}
	for _, a := range slices.Concat(pullActs, otherActs, cloudActs) {
		if !slices.Contains(acts, a) && a != touchesRules { // played only when a note asks for it
			t.Errorf("no history has %s", a)
		}
	}
	for _, file := range slices.Concat(forgetest.Must(filepath.Glob(ciHistories)), forgetest.Must(filepath.Glob(soakHistories))) {
		if h, err := parseServerHistory(string(forgetest.Must(os.ReadFile(file)))); err != nil || len(h.moves) == 0 {
			t.Errorf("%s has %d steps: %v", file, len(h.moves), err)
		}
	}
	for _, text := range []string{"start: big", "alice", "alice sings p1", "alice approves", "alice edits p1", "alice edits p1 roof", "alice closes p1: loudly", "lead sets-by-hand p1"} {
		if _, err := parseServerHistory(text); err == nil {
			t.Errorf("%q was accepted", text)
		}
	}
}

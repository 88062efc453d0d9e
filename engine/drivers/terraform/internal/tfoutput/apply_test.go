package tfoutput

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/drivers/exec"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/layout"
	"github.com/chant-bot/chant/engine/record"
)

func TestResultsInTheOutputOfAnApply(t *testing.T) {
	t.Parallel()
	const (
		creating  = "a.x: Creating...\n"
		created   = creating + "a.x: Creation complete after 1s [id=***]\n"
		deposed   = "a.x (deposed object 1a): Destroying... [id=o]\n"
		gone      = "a.x: Destruction complete after 0s\n"
		destroyed = "a.x: Destroying... [id=o]\n" + gone
	)
	for _, tt := range []struct {
		action                 changeset.Action
		output, failed, killed string
	}{
		{changeset.Create, created, "applied", "applied"},
		{changeset.Create, creating, "failed", "outcome unknown"},
		{changeset.Create, creating + "\r", "failed", "outcome unknown"},
		{changeset.Create, creating + "\ra.x: Creation complete after 1s\n", "applied", "applied"},
		{changeset.Create, "", "not started", "not started"},
		{changeset.Create, "a.y (local-exec): a.x: Creation complete after 1s\n", "not started", "not started"},
		{changeset.Create, creating + "a.x (local-exec): Creation complete after 1s\n", "failed", "outcome unknown"},
		{changeset.Create, "a.***: Creating...\n", "outcome unknown", "outcome unknown"},
		{changeset.Create, creating + "a.x: Creation comp", "outcome unknown", "outcome unknown"},
		{changeset.Create, "Outputs:\n" + created, "outcome unknown", "outcome unknown"},
		{changeset.Replace, destroyed + created, "applied", "applied"},
		{changeset.Replace, created + deposed + gone, "applied", "applied"},
		{changeset.Replace, destroyed + creating, "failed after destroying the old object", "outcome unknown after destroying the old object"},
		{changeset.Replace, created + deposed, "failed after creating the new object", "outcome unknown after creating the new object"},
		{changeset.Delete, deposed + gone, "not started", "not started"},
		{changeset.Delete, deposed + destroyed, "outcome unknown", "outcome unknown"},
		{changeset.Forget, created, "outcome unknown", "outcome unknown"},
	} {
		res := ApplyResult{Result: exec.Result{ExitCode: 1, Stdout: []byte(tt.output), Stderr: []byte("Error: no\n")}}
		for killed, want := range map[bool]string{false: tt.failed, true: tt.killed} {
			p := res.Progress("", killed)
			if got := p.ResultOf(changeset.Entry{Address: "a.x", Action: tt.action}).Describe(); got != want {
				t.Errorf("%s in %q, killed %t: got %q, want %q", tt.action, tt.output, killed, got, want)
			}
		}
	}
}

func TestTheStateShowsMovesImportsAndForgets(t *testing.T) {
	t.Parallel()
	state, _ := digest.Decode([]byte(`{"values": {"root_module": {"child_modules": [{"resources": [{"address": "module.m1.a.x"}, {"address": "module.m10.a.y"}]}]}}}`))
	p := ApplyResult{Result: exec.Result{ExitCode: 1}, State: state}.Progress("module.m1.", false)
	for address, present := range map[string]bool{"a.x": true, "a.y": false} {
		arrived := p.Arrival(address).Outcome == record.OutcomeApplied
		forgotten := p.ResultOf(changeset.Entry{Address: address, Action: changeset.Forget}).Outcome == record.OutcomeApplied
		if arrived != present || forgotten == present {
			t.Errorf("%s: arrived %t, forgotten %t", address, arrived, forgotten)
		}
	}
}

func TestALostSupervisorLeavesWhatHadCompleted(t *testing.T) {
	t.Parallel()
	const done = `module.m[0].a.x["k: \"]"]`
	dir := t.TempDir()
	os.Mkdir(filepath.Join(dir, layout.ApplyDir), 0o700)
	os.WriteFile(filepath.Join(dir, layout.ApplyDir, "stdout"), []byte(done+": Creation complete after 0s\n"), 0o600)
	p := UnseenProgress(dir, "")
	for address, want := range map[string]record.Outcome{done: record.OutcomeApplied, "a.y": record.OutcomeUnknown} {
		if got := p.ResultOf(changeset.Entry{Address: address, Action: changeset.Create}).Outcome; got != want {
			t.Errorf("%s: got %s", address, got)
		}
	}
}

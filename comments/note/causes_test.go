package note

import (
	"strings"
	"testing"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/plans/terraform"
	"github.com/chant-bot/chant/engine/report"
)

func TestWhatANoteSaysOfOneChange(t *testing.T) {
	t.Parallel()
	const replace, imports = `"change": {"actions": ["delete", "create"]}`, `"change": {"actions": ["no-op"], "importing": {"id": "db:hunter2"}, `
	update := func(before, after, more string) string {
		return `"change": {"actions": ["update"], "before": {"m": ` + before + `}, "after": {"m": ` + after + `}` + more + `}`
	}
	for _, c := range []struct{ change, want, not string }{
		{`"action_reason": "replace_because_tainted", ` + replace, "(it is tainted", "requested"},
		{`"action_reason": "replace_by_triggers", ` + replace, "`replace_triggered_by` forces it", "tainted"},
		{`"action_reason": "replace_by_request", ` + replace, "(requested)", "tainted"},
		{replace, "runs code: 1 provisioner", "deferred"},
		{imports + `"after": {"name": "db", "pin": "other"}, "after_sensitive": {"pin": true}}`, "(ID `db:hunter2`)", "runs code"},
		{imports + `"after": {"pin": {"a": ["hunter2"]}}, "after_sensitive": {"pin": true}}`, "its ID is hidden", "hunter2"},
		{imports + `"after": {"password": "hunter2"}}`, "its ID is hidden", "hunter2"},
		{imports + `"after_sensitive": true}`, "its ID is hidden", "hunter2"},
		{`"change": {"actions": ["no-op"], "importing": {"id": "unmarked"}}`, "its ID is hidden", "unmarked"},
		{update(`{"a": {"x": 1, "y": "same"}, "b": "same"}`, `{"a": {"x": 2, "y": "same"}, "b": "same"}`, ""), `+         "x": 2`, `"same"`},
		{update(`{"a": null, "b": "same"}`, `{"b": "same"}`, `, "after_unknown": {"m": {"a": true}}`), `"a": (known after apply)`, `"same"`},
		{update(`{"name": "TOKEN", "value": "hunter1"}`, `{"name": "TOKEN", "value": "hunter2"}`, ""), "TOKEN", "hunter"},
		{update(`{"a": 1, "password": "hunter1"}`, `{"a": 1, "password": "hunter2"}`, ""), `"password": (redacted)  (the hidden part changes)`, "hunter"},
	} {
		plan, err := digest.Decode([]byte(`{"resource_changes": [{"address": "t.x[\"k\"]", "mode": "managed", "type": "t", "name": "x", ` + c.change + `}]}`))
		if err != nil {
			t.Fatal(err)
		}
		plan = terraform.HideWhere(plan, str("unmarked").Equal)
		part, err := terraform.Part("net", plan, terraform.Options{Planner: "terraform"})
		if err != nil {
			t.Fatal(err)
		}
		in := estate(t)
		in.Report.ChangeSet = &changeset.Document{Members: []changeset.Member{part.Member}, Entries: part.Entries}
		in.Report.Details = map[string]report.Details{"net": {Details: terraform.DetailsOf(plan, nil)}}
		in.Report.RunsCode = map[string]report.RunsCode{"net": {DeferredReads: true, Provisioners: []report.Provisioner{{Address: "t.x", Type: "local-exec"}}}}
		if got := Render(in, 65_536); !strings.Contains(got, c.want) || strings.Contains(got, c.not) {
			t.Errorf("want %q and not %q for %s:\n%s", c.want, c.not, c.change, got)
		}
		if file, err := in.Report.JSON(); err != nil || strings.Contains(string(file), `"causes"`) {
			t.Errorf("the report file has changed: %v\n%s", err, file)
		}
	}
}

func TestACancelledApplyHasNotFailed(t *testing.T) {
	t.Parallel()
	for message, cancelled := range map[string]string{
		"The run has stopped.":              "cancelled by alice",
		"cancelled by alice.\n\nTry again.": "", // as earlier releases stored it
	} {
		in := greenApply(t)
		r := &in.Report
		r.Status, r.Refusal, r.Message, r.Cancelled = report.Failed, "", message, cancelled
		r.Members[0].Status, r.Members[0].Error = report.MemberFailed, "cancelled by alice"
		state, description := Status(*r)
		if got := Render(in, 65_536); strings.Contains(got, "failed") || state != Failure || description != "cancelled by alice" {
			t.Errorf("%s, %s:\n%s", state, description, got)
		}
	}
}

func TestWordsFollowTheForgeAndTheMembers(t *testing.T) {
	t.Parallel()
	in := greenApply(t)
	in.Forge.Kind, in.Report.ChangeSet.Members[0].Lexicon = engine.GitLab, "aws"
	if got := Render(in, 65_536); !strings.Contains(got, "Includes !14 (") || strings.Contains(got, "root") {
		t.Error(got)
	}
}

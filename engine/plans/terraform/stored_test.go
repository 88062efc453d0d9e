package terraform

import (
	"fmt"
	"testing"

	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/digest"
)

func TestStoredBefore(t *testing.T) {
	t.Parallel()
	change := func(mode, fields string) string {
		return `"resource_changes": [{"mode": "` + mode + `", "type": "t", "name": "n", "change": {` + fields + `}}]`
	}
	for text, want := range map[string]string{
		change("managed", `"before": null, "after": {}`):                         "0 1 true map[] map[]",
		change("managed", `"before": {"id": "1", "arn": "a"}, "after": null`):    "1 0 false map[t 1 a:t.n] map[]",
		change("managed", `"importing": {}, "before": {"id": "1"}, "after": {}`): "0 1 true map[] map[t 1 :t.n]",
		change("data", `"before": {"id": "1"}, "after": {}`):                     "0 0 true map[] map[]",
		`"output_changes": {"o": {"before": 1}}`:                                 "0 0 false map[] map[]",
		`"resource_drift": [{}]`:                                                 "0 0 false map[] map[]",
	} {
		plan, err := digest.Decode([]byte("{" + text + "}"))
		s := StoredBefore(plan, "")
		if got := fmt.Sprint(s.Resources, s.After, s.Empty, s.Objects, s.Imports); err != nil || got != want {
			t.Errorf("%s: got %s, %v, want %s", text, got, err, want)
		}
	}
}

func TestAnEphemeralResourceIsNoChange(t *testing.T) {
	t.Parallel()
	plan, _ := digest.Decode([]byte(`{"resource_changes": [{"address": "ephemeral.t.n", "mode": "ephemeral", "type": "t", "name": "n", "change": {"actions": ["open"]}}]}`))
	if part, err := Part("m", plan, Options{}); err != nil || part.Entries[0].Action != changeset.NoOp || !Unchanged(plan) {
		t.Errorf("got %+v, %v", part.Entries, err)
	}
}

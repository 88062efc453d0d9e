package terraform

import (
	"fmt"
	"maps"
	"strings"
	"testing"

	"github.com/chant-bot/chant/engine/digest"
)

func decodedPlan(t *testing.T, text string) digest.Value {
	t.Helper()
	plan, err := digest.Decode([]byte(text))
	if err != nil {
		t.Fatal(err)
	}
	return plan
}

func TestTwins(t *testing.T) {
	t.Parallel()
	stored := func(kind, action, side, values string) *Stored {
		return StoredBefore(decodedPlan(t, fmt.Sprintf(`{"resource_changes": [{"address": "x", "mode": "managed", "type": %q, "change": {"actions": [%q], %q: %s}}]}`, kind, action, side, values)), "")
	}
	const existing = `{"id": "1", "name": "logs", "tags": {}, "rule": [{"days": 7, "id": "r"}]}`
	for _, c := range []struct {
		old, kind, planned string
		twin               bool
	}{
		{"bucket", "bucket", `{"name": "logs", "tags": null, "rule": [{"days": 7, "id": null}]}`, true},
		{"bucket", "bucket", `{"name": "logs", "rule": [{"days": 8}]}`, false},
		{"bucket", "bucket", `{"name": "other"}`, false},
		{"bucket", "bucket", `{"name": null}`, false},
		{"bucket", "queue", `{"name": "logs"}`, false},
		{"random_pet", "random_pet", `{"name": "logs"}`, false},
	} {
		if destroyed, _ := stored(c.old, "delete", "before", existing).Twin(stored(c.kind, "create", "after", c.planned)); (destroyed != "") != c.twin {
			t.Errorf("%s %s: the twin is %q", c.kind, c.planned, destroyed)
		}
	}
}

func TestCreatedObjects(t *testing.T) {
	t.Parallel()
	got := Created(`a.x: Creating...
a.x (local-exec): a.y: Creation complete after 0s [id=forged]
a.x: Creation complete after 1m2s [id=i-1]
module.m["k: v"].a.z[0]: Creation complete after 0s [id=a]b]
a.secret: Creation complete after 0s
a.old: Modifications complete after 0s [id=i-2]
`)
	const nested = `module.m["k: v"].a.z[0]`
	if !maps.Equal(got, map[string]string{"a.x": ObjectHash("a.x", "i-1"), nested: ObjectHash(nested, "a]b")}) {
		t.Errorf("got %v", got)
	}
}

func TestSecretArgumentsOfActionsAreNotStored(t *testing.T) {
	t.Parallel()
	plan := decodedPlan(t, `{"action_invocations": [{"address": "action.a.x", "config_values": {"marked": "m4rked", "known": "kn0wn", "plain": "pl4in"}, "config_sensitive": {"marked": true}}]}`)
	for want, shown := range map[string]digest.Value{
		"kn0wn pl4in": plan,
		"pl4in":       HideWhere(plan, func(v digest.Value) bool { return v.Equal(digest.StringOf("kn0wn")) }),
		"":            Hide(plan),
	} {
		text := fmt.Sprint(DetailsOf(shown, nil).Actions, EvidenceOf(plan, shown, nil, nil).Actions)
		for _, value := range []string{"m4rked", "kn0wn", "pl4in"} {
			if strings.Contains(text, value) != strings.Contains(want, value) {
				t.Errorf("%s should show only %q", text, want)
			}
		}
	}
}

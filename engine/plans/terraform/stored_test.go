package terraform

import (
	"fmt"
	"slices"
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

func storedFor(t *testing.T, change string) *Stored {
	t.Helper()
	plan, err := digest.Decode([]byte(`{"resource_changes": [{"mode": "managed", "type": "t", "name": "n", "change": {` + change + `}}]}`))
	if err != nil {
		t.Fatal(err)
	}
	return StoredBefore(plan, "")
}

func TestComparingTheObjectsOfTwoStates(t *testing.T) {
	t.Parallel()
	const (
		keeps    = `"actions": ["no-op"], "before": {"id": "1"}, "after": {}`
		deletes  = `"actions": ["delete"], "before": {"id": "1"}`
		replaces = `"actions": ["create", "delete"], "before": {"id": "1"}, "after": {}`
		forgets  = `"actions": ["forget"], "before": {"id": "1"}`
		imports  = `"actions": ["no-op"], "importing": {}, "before": {"id": "1"}, "after": {}`
		creates  = `"actions": ["create"], "after": {}`
		another  = `"actions": ["no-op"], "before": {"id": "2"}, "after": {}`
	)
	for _, tt := range []struct {
		own, other string
		destroys   string
		lacks      bool
	}{
		{deletes, keeps, "t.n", false},
		{replaces, imports, "t.n", false},
		{forgets, keeps, "", false},
		{deletes, deletes, "", false},
		{deletes, another, "", true},
		{creates, keeps, "", true},
		{imports, keeps, "", false},
	} {
		own := storedFor(t, tt.own)
		other := storedFor(t, tt.other)
		if destroys := own.DestroysFrom(other, own.DestroyedTypes()); destroys != tt.destroys || own.Lacks(other) != tt.lacks {
			t.Errorf("%+v: destroys %q, lacks %t", tt, destroys, own.Lacks(other))
		}
		if got := own.DestroysFrom(other, []string{"u"}); got != "" {
			t.Errorf("%+v: destroys %q of another type", tt, got)
		}
		if deleted := slices.Equal(own.DeletedTypes, []string{"t"}); deleted != (tt.own == deletes) {
			t.Errorf("%+v: the deleted types are %q", tt, own.DeletedTypes)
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

package terraform_test

import (
	"fmt"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/chant-bot/chant/engine/plans/terraform"
)

const planTime = "2026-03-04T05:06:07Z"

func TestValuesThatShowThePlansTime(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		change    string
		anyFormat bool
		want      []string
	}{
		"in a map":                 {`"actions": ["create"], "after": {"tags": {"Name": "a", "Built": "at 2026-03-04T05:06:07Z"}}`, false, []string{"t.r.tags.Built"}},
		"in a block":               {`"actions": ["update"], "before": {}, "after": {"env": [{"v": "a"}, {"v": "2026-03-04T05:06:07Z"}]}`, false, []string{"t.r.env.1.v"}},
		"as digits":                {`"actions": ["create"], "after": {"name": "job-20260304050607"}`, true, []string{"t.r.name"}},
		"some hours later":         {`"actions": ["create"], "after": {"until": "2026-03-05T17:06:07Z"}`, true, []string{"t.r.until"}},
		"digits without the call":  {`"actions": ["create"], "after": {"name": "job-050607"}`, false, nil},
		"only the date":            {`"actions": ["create"], "after": {"day": "2026-03-04"}`, true, nil},
		"another time":             {`"actions": ["create"], "after": {"until": "2026-03-04T05:06:08Z"}`, true, nil},
		"a value that stays":       {`"actions": ["update"], "before": {"at": "01:06:07"}, "after": {"at": "01:06:07"}`, true, nil},
		"a sensitive value's keys": {`"actions": ["create"], "after": {"s": {"key": "2026-03-04T05:06:07Z"}}, "after_sensitive": {"s": true}`, true, nil},
	} {
		plan := decode(t, `{"resource_changes": [{"address": "t.r[\"x.y\"]", "mode": "managed", "change": {`+c.change+`}}]}`)
		leaves := terraform.TimedLeaves(plan, planTime, c.anyFormat)
		patterns := terraform.PatternsOf(leaves)
		if diff := cmp.Diff(c.want, patterns); diff != "" {
			t.Errorf("%s: %s", name, diff)
		}
		if left := terraform.TimedLeaves(terraform.Volatile(plan, patterns), planTime, c.anyFormat); len(left) > 0 {
			t.Errorf("%s: the patterns %q leave %v", name, patterns, left)
		}
	}
}

func TestPatternsForOutputsAndCommonTags(t *testing.T) {
	t.Parallel()
	plan := decode(t, `{"output_changes": {"built": {"actions": ["create"], "after": "`+planTime+`"}}}`)
	leaves := terraform.TimedLeaves(plan, planTime, false)
	for i := range 5 {
		address := fmt.Sprint("t.r", i)
		leaves = append(leaves, terraform.Leaf{Address: address, Path: "tags_all.Built"}, terraform.Leaf{Address: address, Path: "name"})
	}
	want := []string{"*.tags_all.Built", "output.built", "t.r0.name", "t.r1.name", "t.r2.name", "t.r3.name", "t.r4.name"}
	if diff := cmp.Diff(want, terraform.PatternsOf(leaves)); diff != "" {
		t.Error(diff)
	}
	left := terraform.WithoutVolatile(leaves, []string{"t.*.tags_all", "t.r?.name"})
	if diff := cmp.Diff([]terraform.Leaf{{Address: "output", Path: "built"}}, left); diff != "" {
		t.Error(diff)
	}
}

package terraform

import (
	"encoding/json"
	"slices"
	"strings"
	"testing"

	"github.com/chant-bot/chant/engine/digest"
)

func planFrom(t *testing.T, text string) digest.Value {
	t.Helper()
	v, err := digest.Decode([]byte(text))
	if err != nil {
		t.Fatal(err)
	}
	return v
}

func TestVolatileHidesOnlyListedValuesFromTheDigest(t *testing.T) {
	t.Parallel()
	const text = `{"resource_changes":[{"address":"module.m[0].a.b[\"k\"]","change":{"actions":["update"],"before":{"size":"OLD"},
		"after":{"size":"SIZE","tags":{"At":"TIME","Team":"TEAM"},"disk":[{"at":"DISK"}]},"after_unknown":{"tags":{}}}}],
		"output_changes":{"at":{"actions":["create"],"after":"OUT","after_unknown":false}}}`
	for pattern, want := range map[string][]string{
		`module.m[0].a.b["k"].tags`: {"TIME", "TEAM"},
		`module.m[1].a.b["k"].tags`: nil,
		"module.m.a.b.tags.At":      {"TIME"},
		"*.disk.?.at":               {"DISK"},
		"module.m.*":                {"SIZE", "TIME", "TEAM", "DISK"},
		"a.b.tags":                  nil,
		"output.at":                 {"OUT"},
	} {
		digestOf := func(text string) digest.Digest {
			d, err := PlanDigest(Volatile(planFrom(t, text), []string{pattern}))
			if err != nil {
				t.Fatal(err)
			}
			return d
		}
		for _, word := range []string{"update", "OLD", "SIZE", "TIME", "TEAM", "DISK", "OUT"} {
			if same := digest.Same(digestOf(text), digestOf(strings.Replace(text, word, "create", 1))); same != slices.Contains(want, word) {
				t.Errorf("%s: changing %s keeps the digest: %t", pattern, word, same)
			}
		}
		d := DetailsOf(Volatile(planFrom(t, text), []string{pattern}), []string{pattern})
		if (len(d.Unmatched) > 0) != (want == nil) {
			t.Errorf("%s: unmatched = %q", pattern, d.Unmatched)
		}
	}
}

func TestDetailsOfAGroupMember(t *testing.T) {
	t.Parallel()
	own, err := GroupPlans(planFrom(t, `{
		"resource_changes":[{"address":"module.m1.a.new","previous_address":"module.m1.a.old","change":{"actions":["no-op"]}}],
		"checks":[{"address":{"to_display":"module.m1.check.c"},"status":"fail",
			"instances":[{"address":{"to_display":"module.m1.check.c"},"status":"fail","problems":[{"message":"Too few."}]}]},
			{"address":{"to_display":"module.m2.check.c"},"status":"pass"}]}`), []string{"m1", "m2"})
	if err != nil {
		t.Fatal(err)
	}
	wantDetails(t, own[0], `{"moved":[{"from":"a.old","to":"a.new"}],"failedChecks":[{"address":"check.c","messages":["Too few."]}]}`)
	wantDetails(t, Hide(own[0]), `{"moved":[{"from":"a.old","to":"a.new"}],"failedChecks":[{"address":"check.c"}]}`)
	wantDetails(t, own[1], `{}`)
}

func TestSensitiveOutputsHaveNoValues(t *testing.T) {
	t.Parallel()
	plan := planFrom(t, `{"output_changes":{"a":{"actions":["delete"],"before":1,"after":null},"same":{"actions":["no-op"]},
		"b":{"actions":["update"],"before":{"k":1},"after":2,"before_sensitive":{"k":true}}}}`)
	const b = `{"name":"b","action":"update","sensitive":true}]}`
	wantDetails(t, plan, `{"outputs":[{"name":"a","action":"delete","before":1},`+b)
	wantDetails(t, Hide(plan), `{"outputs":[{"name":"a","action":"delete","sensitive":true},`+b)
}

func wantDetails(t *testing.T, plan digest.Value, want string) {
	t.Helper()
	if got, err := json.Marshal(DetailsOf(plan, nil)); err != nil || string(got) != want {
		t.Errorf("got  %s, %v\nwant %s", got, err, want)
	}
}

func TestPartialValues(t *testing.T) {
	t.Parallel()
	plan := planFrom(t, `{"resource_changes":[
		{"address":"a.b","change":{"actions":["create"],"after":{"known":{"k":1},"tags":{"At":"now","Team":"x"}},"after_unknown":{"id":true,"known":{}}}},
		{"address":"data.a.b","change":{"actions":["read"],"after":{"block":{"k":1}},"after_unknown":{"block":{"id":true}}}}]}`)
	const read = `"resources":{"data.a.b":{"action":"read","values":{"block":{"after":{"id":null,"k":1},"unknown":{"id":true,"k":false}}}}}}`
	wantDetails(t, plan, `{`+read)
	wantDetails(t, Volatile(plan, []string{"a.b.tags"}), `{`+read)
	wantDetails(t, Volatile(plan, []string{"a.b.tags.At"}),
		`{"partial":[{"address":"a.b","path":"tags","after":{"At":null,"Team":"x"},"unknown":{"At":true}}],`+read)
}

package terraform

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/chant-bot/chant/engine/digest"
)

func TestEvidenceHoldsNoSecret(t *testing.T) {
	t.Parallel()
	plan, err := digest.Decode([]byte(`{
		"resource_changes": [
			{"address": "a.marked", "change": {"actions": ["delete", "create"],
				"before": {"id": "secret-id", "kept": "secret-kept", "part": {"a": "secret-old"}}, "before_sensitive": {"id": true, "kept": true},
				"after": {"kept": "secret-kept", "part": {"a": "secret-new"}}, "after_unknown": {"id": true, "part": {"b": true}}, "after_sensitive": {"part": {"a": true}}}},
			{"address": "a.unmarked", "change": {"actions": ["update"], "before": {"id": "token-id"}, "after": {"part": ["token-part", "visible", null]}, "after_unknown": {"part": [false, false, true]}}}],
		"output_changes": {
			"marked": {"actions": ["update"], "before": "secret-before", "after": {"a": "secret-after"}, "after_unknown": {"b": true}, "after_sensitive": true},
			"unmarked": {"actions": ["update"], "before": "token-before", "after": {"a": "token-after"}}}}`))
	if err != nil {
		t.Fatal(err)
	}
	isToken := func(_, text string) bool { return strings.HasPrefix(text, "token-") }
	for name, e := range map[string]*Evidence{"masked": EvidenceOf(plan, plan, nil, nil).Masked(isToken, func(v digest.Value, _ func(string) string) digest.Value { return v }), "hidden": EvidenceOf(plan, Hide(plan), nil, nil)} {
		data, err := json.Marshal(e)
		if text := string(data); err != nil || strings.Contains(text, "secret-") || strings.Contains(text, "token-") || strings.Contains(text, "visible") != (name == "masked") {
			t.Errorf("%s: %s, %v", name, data, err)
		}
		if e.Resources[0].Object == "" || e.Resources[1].Object == "" {
			t.Errorf("%s: an object has no identity: %s", name, data)
		}
	}
}

func TestUnpinnedDownloads(t *testing.T) {
	t.Parallel()
	plan, err := digest.Decode([]byte(`{"configuration": {
		"provider_config": {"a": {"full_name": "r/x/exact", "version_constraint": ">= 1.0.0, 1.2.3"}, "b": {"full_name": "r/x/range", "version_constraint": "~> 1.2.3"}},
		"root_module": {"module_calls": {
			"branch": {"source": "git::https://example.com/m.git?ref=main"},
			"commit": {"source": "git::https://example.com/m.git//sub?depth=1&ref=0123456789abcdef0123456789abcdef01234567"},
			"range": {"source": "acme/m/aws", "version_constraint": ">= 1.2.3"},
			"tag": {"source": "github.com/acme/m?ref=vpc/v1.2.3"},
			"version": {"source": "acme/m/aws", "version_constraint": "= 1.2.3", "module": {"module_calls": {"latest": {"source": "acme/n/aws"}}}}}}}}`))
	if err != nil {
		t.Fatal(err)
	}
	downloads := []Download{{Name: "r/x/locked", Pinned: true}}
	for name := range strings.FieldsSeq("r/x/exact r/x/range module.branch module.commit module.range module.tag module.version module.version.module.latest") {
		downloads = append(downloads, Download{Name: name})
	}
	want := []string{"module.branch", "module.range", "module.version.module.latest", "r/x/range"}
	if diff := cmp.Diff(want, EvidenceOf(plan, plan, nil, downloads).Unpinned()); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}

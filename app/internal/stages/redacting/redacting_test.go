package redacting

import (
	"crypto/sha256"
	"fmt"
	"strings"
	"testing"
)

func TestValuesAreReplacedOnlyWhereNoDecisionReadsThem(t *testing.T) {
	t.Parallel()
	values, err := ParseValues("\ufeffa&b\"c\r\n\n  12345 \na&b\"c/long\n")
	if err != nil {
		t.Fatal(err)
	}
	const refused = "refused"
	for _, tt := range []struct{ path, data, want string }{
		{"_documents/x.json", `{"a": "x a\u0026b\"c", "a&b\"c/long" : [12345, 1]}`, `{"redacted": {"a": "x [redacted 7.1]", "[redacted 7.3]" : ["[redacted 7.2]", 1]}}` + "\n"},
		{"_members/m/_sources/x.json", `["{\"k\":\"a\\u0026b\\\"c\"}"]`, `{"redacted": ["{\"k\":\"[redacted 7.1]\"}"]}` + "\n"},
		{"_sources/x.json", fmt.Sprintf(`["%x"]`, sha256.Sum256([]byte("12345"))), `{"redacted": ["[redacted 7.2]"]}` + "\n"},
		{"_documents/x.json", `{"a": "\n"}`, `{"a": "\n"}`},
		{"_gates/pr-1.jsonl", "{\"note\":\"ok\"}\n{\"note\":\"12345\"}", "{\"note\":\"ok\"}\n{\"note\":\"[redacted 7.2]\"}"},
		{"_merges/prod/x.json", `{"own": {"net": {"u[\"12345\"]": "create"}}}`, `{"own": {"net": {"u[\"[redacted 7.2]\"]": "create"}}}`},
		{"_changes/prod/x.json", `{"roots": [{"resources": [{"address": "12345"}]}]}`, `{"roots": [{"resources": [{"address": "[redacted 7.2]"}]}]}`},
		{"README", "?k=a%26b%22c%2Flong", "?k=[redacted 7.3]"},
		{"README", "az1hJmIiYy9sb25nCg==", "az1[redacted 7.3]Cg=="}, // base64 of a line that has the value
		{"README", "see 12345", "see [redacted 7.2]"},
		{"_merges/prod/x.json", `{"authors": ["12345"]}`, refused},
		{"_merges/prod/x.json", `{"uncovered": {"12345": {}}}`, refused},
		{"_holds/prod.json", `{"holds": [{"members": ["12345"]}]}`, refused},
		{"_gates/pr-1.jsonl", `{"revokedBy": "12345"}`, refused},
		{"_gates/pr-12345.jsonl", `{}`, refused},
	} {
		w := &rewriter{replacer: newReplacer(7, values), files: map[string]bool{}, plans: map[string]string{}, findings: map[string]string{}}
		data, err := w.File(tt.path, []byte(tt.data))
		got := string(data)
		if err != nil && !strings.Contains(err.Error(), "12345") {
			got = refused
		}
		if got != tt.want || len(w.plans) > 0 {
			t.Errorf("%s %s: got %q, %v, vouching for %v; want %q", tt.path, tt.data, got, err, w.plans, tt.want)
		}
	}
}

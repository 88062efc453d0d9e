package config

import (
	"strings"
	"testing"
)

func TestAnEmptyGuardIsAnError(t *testing.T) {
	t.Parallel()
	const rule = "rules:\n  - name: prod\n    minApprovals: 1\n    "
	for text, want := range map[string]string{
		rule + "requireReview:":                   "line 4: rules[0].requireReview: the value is empty",
		rule + "blockMerge: ~":                    "rules[0].blockMerge",
		rule + "requireSignatures: null":          "rules[0].requireSignatures",
		rule + "approvalFrom:":                    "rules[0].approvalFrom",
		rule + "approvalFrom: []":                 "rules[0].approvalFrom",
		rule + "approvalFrom: [github:a, null]":   "rules[0].approvalFrom[1]",
		rule + "policy: {}":                       "rules[0].policy",
		rule + `policy: {dir: ""}`:                "rules[0].policy.dir",
		rule + "<<: {requireReview: }":            "rules[0].requireReview",
		"pool: &none\n" + rule + "signers: *none": "line 5: rules[0].signers",
		"rules:\n  -":                             "rules[0]",
		"rules:":                                  "line 1: rules",
		"pools:":                                  "line 1: pools",
		"pools: [{name: a, envs: }]":              "pools[0].envs",
		"credentials: [{roots: }]":                "credentials[0].roots",
		"isolation:":                              "isolation",

		"rules: []\npools: []\ncredentials:":                   "",
		rule + "requireReview: false":                          "",
		rule + "envs: []\n    policy: {dir: /p, waivedBy: []}": "",
	} {
		err := decode([]byte(text), new(Config))
		if (err == nil) != (want == "") || err != nil && !strings.Contains(err.Error(), want) {
			t.Errorf("%q: got %v, want %q", text, err, want)
		}
	}
}

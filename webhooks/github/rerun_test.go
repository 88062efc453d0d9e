package github_test

import (
	"fmt"
	"testing"

	"github.com/chant-bot/chant/engine"
)

func TestCheckButtons(t *testing.T) {
	t.Parallel()
	const body = `{"repository":{"id":42,"name":"infra","owner":{"login":"acme"}},"sender":{"login":"ana"},
		%q:{"head_sha":"abc","app":{"slug":"bot"}%s},"action":%q,"requested_action":{"identifier":%q}}`
	const own = `,"name":"chant/details","external_id":"7"`
	for _, c := range []struct{ event, fields, action, button, want string }{
		{"check_run", own, "rerequested", "", "bot/ana/7"},
		{"check_run", own, "requested_action", "plan", "bot/ana/7"},
		{"check_suite", "", "rerequested", "", "bot/ana/0"},
		{"check_run", own, "requested_action", "approve", "ignored"},
		{"check_run", own, "created", "", "ignored"},
		{"check_run", own, "completed", "", "ignored"},
		{"check_run", `,"name":"unit","external_id":null`, "rerequested", "", "//0"},
	} {
		d, err := decode(headers(c.event), fmt.Appendf(nil, body, c.event, c.fields, c.action, c.button))
		got := "ignored"
		if e, ok := d.Decoded.(engine.ChecksChanged); ok {
			got = fmt.Sprintf("%s/%s/%d", e.Rerun.App, e.Rerun.By.Login, e.Rerun.Number)
		}
		if err != nil || got != c.want {
			t.Errorf("%+v: got %s, %v", c, got, err)
		}
	}
}

package note

import (
	"fmt"
	"strings"
	"testing"
)

func TestOnlyLinesBelowTheMarkerNameCommits(t *testing.T) {
	t.Parallel()
	line := func(head string) string {
		return fmt.Sprintf("<!-- chant-shown %s %s %s %d -->\n", "jcs1-sha256:"+strings.Repeat("a", 64), head, "bb", 7)
	}
	for name, tt := range map[string]struct {
		body string
		want int
	}{
		"two plans":           {line("aa") + line("cc"), 2},
		"CRLF":                {strings.ReplaceAll(line("aa")+line("cc"), "\n", "\r\n"), 2},
		"a value in the plan": {line("aa") + "### plan\n```\n" + line("cc"), 1},
		"not a commit":        {line("refs/heads/*"), 0},
	} {
		if got := ParseShown("<!-- chant-pr:prod -->\n" + tt.body); len(got) != tt.want {
			t.Errorf("%s: got %v, want %d plans", name, got, tt.want)
		}
	}
}

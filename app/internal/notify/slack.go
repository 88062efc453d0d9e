package notify

import (
	"encoding/json"
	"fmt"
	"strings"

	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/engine/project"
)

var (
	// Slack makes mentions and links of what is between angle brackets.
	slackEscape = strings.NewReplacer("&", "&amp;", "<", "&lt;", ">", "&gt;")
	inSpan      = strings.NewReplacer("`", "'", "\n", " ")
)

// code shows a repository's text without formatting.
func code(s string) string { return "`" + slackEscape.Replace(inSpan.Replace(note.Plain(s))) + "`" }

func slackMessage(e Event) ([]byte, error) {
	what := map[string]string{Applied: "Applied", Failed: "Apply failed", Waiting: "Approval needed", Drift: "Drift found"}[e.Type]
	if e.Correction {
		what += " (drift correction)"
	}
	text := "*" + what + "* in " + code(e.Env) + " of " + code(e.Repository)
	if e.Member != "" {
		text += ", member " + code(e.Member)
	}
	text += " at " + code(project.Short(e.Commit))
	text += line("Roots", e.Roots, code) + line("Replace", e.Replace, code) + line("Pull requests", e.PullRequests, func(n int) string { return fmt.Sprint("#", n) })
	text += "\n<" + slackEscape.Replace(e.URL) + "|Open in chant>"
	return json.Marshal(struct {
		Text   string `json:"text"`
		Unfurl bool   `json:"unfurl_links"`
	}{Text: text})
}

func line[T any](title string, items []T, show func(T) string) string {
	const shown = 10
	var parts []string
	for _, item := range items[:min(len(items), shown)] {
		parts = append(parts, show(item))
	}
	if rest := len(items) - shown; rest > 0 {
		parts = append(parts, fmt.Sprintf("and %d more", rest))
	}
	if len(parts) == 0 {
		return ""
	}
	return "\n" + title + ": " + strings.Join(parts, ", ")
}

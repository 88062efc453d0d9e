package notify

import (
	"encoding/json"
	"fmt"
	"slices"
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
	if e.Project != "" {
		text += ", member " + code(e.Project)
	}
	text += " at " + code(project.Short(e.Commit))
	text += list("\n• ", "\n• ", e.Roots, e.rootLine) + list("\nReplace: ", ", ", e.Replace, code) + list("\n", "\n", e.PullRequests, e.pullLine)
	text += "\n<" + slackEscape.Replace(e.URL) + "|Open in chant>"
	return json.Marshal(struct {
		Text   string `json:"text"`
		Unfurl bool   `json:"unfurl_links"`
	}{Text: text})
}

// rootLine describes one root. An event that an earlier release queued has only its name.
func (e Event) rootLine(root string) string {
	i := slices.IndexFunc(e.Changes, func(c Change) bool { return c.Root == root })
	if i < 0 {
		return code(root)
	}
	c, words, start := e.Changes[i], []string{"to create", "to update", "to replace", "to destroy"}, ": "
	switch e.Type {
	case Applied:
		words = []string{"created", "updated", "replaced", "destroyed"}
	case Failed: // some of the planned changes may have been made
		start = ": the plan had "
	case Drift:
		start = ": a correction has "
	}
	var counts []string
	for i, n := range []int{c.Create, c.Update, c.Replace, c.Destroy} {
		if n > 0 {
			counts = append(counts, fmt.Sprint(n, " ", words[i]))
		}
	}
	if c.Forget > 0 {
		counts = append(counts, fmt.Sprint(c.Forget, " to forget"))
	}
	if c.RunsCode > 0 {
		counts = append(counts, "runs code")
	}
	line := code(root)
	if len(e.Roots) > 1 && len(c.PullRequests) > 0 {
		line += list(" (", ", ", c.PullRequests, number) + ")"
	}
	return line + list(start, ", ", counts, strings.Clone)
}

func number(n int) string { return fmt.Sprint("#", n) }

func (e Event) pullLine(n int) string {
	i, line := slices.IndexFunc(e.Pulls, func(p Pull) bool { return p.Number == n }), number(n)
	if i < 0 {
		return line
	}
	p := e.Pulls[i]
	if p.URL != "" {
		line = "<" + slackEscape.Replace(p.URL) + "|" + line + ">"
	}
	if p.Title != "" {
		line += " " + code(p.Title)
	}
	if p.Author != "" {
		line += " by " + code(p.Author)
	}
	return line
}

// list shows the first items after start, or nothing if there are none.
func list[T any](start, separator string, items []T, show func(T) string) string {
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
	return start + strings.Join(parts, separator)
}

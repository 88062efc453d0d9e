package demo

import (
	"fmt"
	"regexp"
	"strings"
)

var hashFlags = regexp.MustCompile(` --plan \S+ --sources \S+`)

func (p *play) say(format string, args ...any) {
	text := fmt.Sprintf(format, args...)
	if !p.Verbose {
		text = hashFlags.ReplaceAllString(text, " --plan …")
	}
	p.step++
	fmt.Fprintf(p.Out, "%2d. %s\n", p.step, text)
}

// list prints a file under the step that names it.
func (p *play) list(text string) {
	for line := range strings.Lines(text) {
		fmt.Fprint(p.Out, "      ", line)
	}
}

// quote prints a note as text: only the first one, unless Verbose is set. Folded sections show just their titles, except
// "Planned separately".
func (p *play) quote(note string) (printed bool) {
	if p.notes++; p.notes > 1 && !p.Verbose {
		return false
	}
	shown, folded := true, false
	for line := range strings.SplitSeq(note, "\n") {
		switch title, opens := strings.CutPrefix(line, "<details><summary>"); {
		case opens:
			title = strings.TrimSuffix(title, "</summary>")
			shown, folded = strings.HasPrefix(title, "Planned separately"), true
			fmt.Fprintf(p.Out, "    | + %s\n", title)
		case line == "</details>":
			shown = false
		case shown && !strings.HasPrefix(line, "<") && (line != "" || !folded):
			fmt.Fprintf(p.Out, "    | %s\n", line)
		}
	}
	return true
}

package note

import (
	"strings"

	"github.com/chant-bot/chant/engine/record"
)

// Resumed is what "chant apply" does in one environment and project.
type Resumed struct {
	Env, Project string
	// Starts reports that the environment's apply runs again, and Whole that it applies all roots together.
	Starts, Whole bool
	// Roots are the roots that the command resumes, if they are known. Waits has those that also wait for something else.
	Roots []string
	Waits map[string]record.Stop
	// Held are the failed or cancelled roots that stay stopped.
	Held []string
}

// Resuming says what "chant apply" resumes, and how to resume what it leaves stopped.
func Resuming(places []Resumed) string {
	var paragraphs []string
	for _, p := range places {
		where := Inline(p.Env)
		if p.Project != "" {
			where += " of " + Inline(p.Project)
		}
		if p.Starts {
			paragraphs = append(paragraphs, p.resumes(where))
		}
		if len(p.Held) == 0 {
			continue
		}
		line := "chant apply " + p.Env
		if !p.Whole && len(p.Held) <= namedRoots {
			line += " " + strings.Join(p.Held, " ")
		}
		paragraphs = append(paragraphs, "Still stopped in "+where+", after a failure or a cancel: "+nameList(p.Held, namedRoots)+". To resume that, comment "+Inline(line)+".\n")
	}
	return strings.Join(paragraphs, "\n")
}

const namedRoots = 10

func (p Resumed) resumes(where string) string {
	var b strings.Builder
	if len(p.Roots) == 0 {
		b.WriteString("Resuming the apply of " + where + ".")
	} else {
		b.WriteString("Resuming " + nameList(p.Roots, namedRoots) + " in " + where + ".")
	}
	if p.Whole {
		b.WriteString(" This environment applies as a whole, so that includes what other pull requests have left.")
	}
	for _, root := range p.Roots[:min(len(p.Roots), namedRoots)] {
		if stop, waits := p.Waits[root]; waits {
			b.WriteString(" " + Inline(root) + " " + Text(stop.String()) + ".")
		}
	}
	return b.String() + " The status shows the result.\n"
}

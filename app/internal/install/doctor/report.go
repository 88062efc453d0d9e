package doctor

import (
	"fmt"
	"strings"

	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/engine/snippet"
)

// Status is the outcome of a check.
type Status string

// The outcomes. Only Failed makes the command fail.
const (
	OK        Status = "ok"
	Warning   Status = "warning"
	Failed    Status = "failed"
	Unchecked Status = "unchecked"
)

// Result is one check. Repository is empty for a check of the server.
type Result struct {
	Repository string `json:"repository,omitempty"`
	Check      string `json:"check"`
	Status     Status `json:"status"`
	Message    string `json:"message"`
	Fix        string `json:"fix,omitempty"`

	entry *snippet.Value // the credentials entry that Fix asks for
	block string         // the settings snippet at the end of Fix
}

// addBlock appends a block of settings to the fix. It does not mask secrets: a block has none, and everything below the
// key "credentials" would be taken for one.
func (r *Result) addBlock(b snippet.Block) {
	r.block = "\n\n" + note.Visible(b.YAML()) + "\n"
	r.Fix += r.block
}

// Report has the results in the order of the checks.
type Report struct {
	Checks []Result `json:"checks"`
}

// Failed reports whether any check failed.
func (r Report) Failed() bool { return r.count(Failed) > 0 }

func (r Report) count(s Status) (n int) {
	for _, c := range r.Checks {
		if c.Status == s {
			n++
		}
	}
	return n
}

// Text renders the report for a terminal.
func (r Report) Text() string {
	var b strings.Builder
	const indent = "\n                                " // the width of the first two columns
	for i, c := range r.Checks {
		switch {
		case i == 0 && c.Repository == "":
			b.WriteString("Server\n")
		case i == 0 || c.Repository != r.Checks[i-1].Repository:
			b.WriteString("\n" + c.Repository + "\n")
		}
		status, text := string(c.Status), c.Message
		if c.Status == Failed {
			status = "FAILED"
		}
		if c.Fix != "" {
			text += "\nFix: " + strings.TrimSuffix(c.Fix, c.block)
		}
		fmt.Fprintf(&b, "  %-10s %-18s %s%s\n", status, c.Check, strings.ReplaceAll(text, "\n", indent), c.block)
	}
	fmt.Fprintf(&b, "\n%d ok, %d failed, %d with warnings, %d unchecked\n", r.count(OK), r.count(Failed), r.count(Warning), r.count(Unchecked))
	return b.String()
}

// finding is a Result without the names of its check and repository. Its texts may quote the forge or the repository.
type finding struct {
	status       Status
	message, fix string
	entry        *snippet.Value
}

func passed(format string, args ...any) finding {
	return finding{status: OK, message: fmt.Sprintf(format, args...)}
}

func warning(format string, args ...any) finding {
	return finding{status: Warning, message: fmt.Sprintf(format, args...)}
}

func failed(format string, args ...any) finding {
	return finding{status: Failed, message: fmt.Sprintf(format, args...)}
}

func unchecked(format string, args ...any) finding {
	return finding{status: Unchecked, message: fmt.Sprintf(format, args...)}
}

func (f finding) fixBy(format string, args ...any) finding {
	f.fix = fmt.Sprintf(format, args...)
	return f
}

func (r *Report) add(repository, check string, findings ...finding) {
	for _, f := range findings {
		r.Checks = append(r.Checks, Result{Repository: repository, Check: check, Status: f.status, Message: note.Plain(f.message), Fix: note.Plain(f.fix), entry: f.entry})
	}
}

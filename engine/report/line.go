package report

import (
	"strings"
	"unicode"

	"github.com/chant-bot/chant/engine/cover"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/project"
)

// Line is the command that approves one plan at one gate. Empty fields are left out.
type Line struct {
	Op, Gate string
	Digest   digest.Digest
	// Sources is the hash of the plan's sources; see cover.Side.Hash. Plans with one digest can have different sources.
	Sources string

	// The remaining fields appear only in the shell form of the line; see [Line.Command].
	Env, Project string
	Head, Base   string
	From         string // directory of the plan's report
	Sign         bool
	Approver     string // "<you>" if empty
}

// Line returns the approve line for the report's own digest.
func (r Report) Line() Line {
	return Line{Op: r.Op, Gate: r.Gate, Digest: r.Digest, Sources: r.Sources}
}

// Line returns the approve line for the round.
func (r Round) Line() Line { return Line{Op: r.Op, Gate: r.Gate, Digest: r.Digest, Sources: r.Sources} }

// Line returns the approve line for the wave.
func (w Wave) Line() Line { return Line{Op: w.Op, Gate: w.Gate, Digest: w.Digest, Sources: w.Sources} }

// Names reports whether l, as typed in a command, is the line of an offer. l may lack the hash of the sources.
func (l Line) Names(offer Line) bool {
	sameGate := l.Op == offer.Op && l.Gate == offer.Gate
	sameSources := l.Sources == "" || l.Sources == offer.Sources
	return sameGate && sameSources && digest.Same(l.Digest, offer.Digest)
}

// Comment returns the approve line as it is written in a comment or a review. It is empty without a digest.
func (l Line) Comment() string {
	if l.Digest.IsZero() {
		return ""
	}
	return "chant approve " + l.Op + " " + l.Gate + l.plan()
}

// Command returns the approve line as a shell command. The approver is last, because a shell takes the placeholder <you>
// for redirections and would write to a file named as the next word.
func (l Line) Command() string {
	subject := l.plan() + flag("env", l.Env)
	if !project.OfChange(l.Op) { // other ops are the same in every environment, so show --env first
		subject = flag("env", l.Env) + l.plan()
	}
	line := "chant approve " + l.Op + " " + l.Gate + subject +
		flag("member", l.Project) + flag("head", l.Head) + flag("base", l.Base) + flag("from", shellWord(l.From))
	if l.Sign {
		line += " --sign"
	}
	if l.Approver == "" {
		l.Approver = "<you>"
	}
	return line + flag("approver", l.Approver)
}

// Advice ends the message of an apply that waits for this approval. It starts with a space.
func (l Line) Advice() string { return advice("plan", "it", l.Command()) }

// PlanChanged is the message of an apply whose gate has an approval of another digest.
func (l Line) PlanChanged(approved digest.Digest) string {
	return PlanChangedReason(approved, l.Digest) + advice("new plan", "it", l.Command())
}

// NotCovered is the message of an apply that the approvals of its merges do not cover.
func (l Line) NotCovered(c cover.Report) string {
	return NotCoveredReason(c) + advice("plan", "all of it", l.Command())
}

func advice(plan, what, command string) string {
	return " Read the " + plan + ", and if it is right, approve " + what + ": " + command + "; then run the apply again."
}

func (l Line) plan() string { return flag("plan", l.Digest.String()) + flag("sources", l.Sources) }

func flag(name, value string) string {
	if value == "" {
		return ""
	}
	return " --" + name + " " + value
}

func shellWord(s string) string {
	special := func(r rune) bool {
		return !strings.ContainsRune("/._-", r) && !unicode.IsLetter(r) && !unicode.IsDigit(r)
	}
	if strings.ContainsFunc(s, special) {
		return "'" + strings.ReplaceAll(s, "'", `'\''`) + "'"
	}
	return s
}

// Package command finds the commands in a comment's body. A command is a line that a reader sees as the author's own
// plain text. The package only parses: its caller decides whether a command is allowed, current and from a person.
package command

import (
	"regexp"
	"strings"

	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/shortcode"
)

// Verb is what a command asks for.
type Verb string

// The verbs of a comment command.
const (
	Approve Verb = "approve"
	Revoke  Verb = "revoke"
	Plan    Verb = "plan"
	Apply   Verb = "apply"
	Cancel  Verb = "cancel"
	Unlock  Verb = "unlock"
	Explain Verb = "explain"
	Help    Verb = "help"

	Freeze   Verb = "freeze"
	Unfreeze Verb = "unfreeze"
	Replace  Verb = "replace"
	Correct  Verb = "correct"
	Waive    Verb = "waive"
	Grant    Verb = "grant"
)

var verbs = []Verb{Approve, Revoke, Plan, Apply, Cancel, Unlock, Explain, Help, Freeze, Unfreeze, Replace, Correct, Waive, Grant}

// Command is one line that asks for something.
type Command struct {
	Verb Verb
	// Op and Gate are both set or both empty. Empty means the gate of the pull request or commit that has the comment.
	Op, Gate string
	// Plan is what followed --plan, as typed. Digest is zero unless Plan is a full digest. The handler refuses an approval
	// without a digest, and replies with the approve line to copy.
	Plan   string
	Digest digest.Digest
	// Sources is the full hash that followed --sources, or "". Any other value leaves Digest zero.
	Sources string
	// Code is a short code, which stands for Op, Gate, Digest and Sources. They are then empty.
	Code    string
	Head    string // plan <sha>: 40 or 64 hex digits, lower case; else ""
	Member  string // explain <member>; else ""
	Project string // --member of a repair; else ""
	Mark    string // the lock ID in "unlock ID", which releases a group; else ""
	Line    int    // 1-based line of the body
	Raw     string // the line as typed, without surrounding space and HTML comments
	// Env is set by the commands about an environment, and Reason by a freeze, an unfreeze or an approval.
	Env, Reason string
	// Root is the root to correct, to replace resources in, or to unlock. LockID is the ID of its state lock.
	Root, LockID string
	// Args has the list that Names returns, joined by newlines so that a Command stays comparable.
	Args string
	// Finding is the ID of the policy finding to waive.
	Finding string
	// Entry names the credentials to grant. Mark then has the ID of the root that gets them.
	Entry string
}

// Near is a line of a comment that looks like a command but is not run. Raw is untrusted text: escape it before showing
// it.
type Near struct {
	Line int
	Raw  string
	Why  string // one sentence for the author; words from the comment are quoted
}

// Parsed has the commands and the near misses in a comment's body, each in line order.
type Parsed struct {
	Commands []Command
	Near     []Near
}

// Bounds. A body above MaxBody bytes runs nothing; commands after the first
// MaxCommands are reported, not run; at most MaxNear lines are reported.
const (
	MaxBody     = 64 << 10
	MaxCommands = 8
	MaxNear     = 8
)

var (
	nameWord = regexp.MustCompile(`^[A-Za-z0-9][A-Za-z0-9._-]{0,199}$`)
	markWord = regexp.MustCompile(`^[0-9a-f]{12}$`)
	fullSHA  = regexp.MustCompile(`^(?:[0-9a-f]{40}|[0-9a-f]{64})$`)
)

// Parse returns the commands of a comment or review body, and the lines that look like one and are not run. appName is
// the forge account of the app without "@"; empty when there is none. Parse never fails; it ignores all other text.
func Parse(body, appName string) Parsed {
	body = normalise(body)
	a := address{app: appName}
	if !a.anywhere(body) {
		return Parsed{}
	}
	if len(body) > MaxBody || hard(body) {
		return tooLarge(body, a)
	}
	var p Parsed
	p.addAll(lines([]byte(body)), a)
	return p
}

func (p *Parsed) add(l line, a address) {
	if l.where != "" && !formatsOnlyItsReason(l) {
		if a.resembles(l.text) {
			p.near(l, whyIneligible(l))
		}
		return
	}
	words := strings.Fields(l.text)
	if len(words) == 0 || !a.names(words[0]) {
		if a.resembles(l.text) {
			p.near(l, "it contains formatting or invisible characters; write it as plain text")
		} else if a.approvesWithin(words) {
			p.near(l, "other words come before the command; put it on a line of its own")
		}
		return
	}
	verb, why := readVerb(words)
	if why != "" {
		p.near(l, why)
		return
	}
	if verb == "" {
		return
	}
	cmd := Command{Verb: verb, Line: l.number, Raw: strings.TrimSpace(l.text)}
	if why := cmd.read(words[2:]); why != "" {
		p.near(l, why)
		return
	}
	if len(p.Commands) == MaxCommands {
		p.near(l, "one comment runs at most 8 commands; put the rest into another")
		return
	}
	p.Commands = append(p.Commands, cmd)
}

// untilReason matches a command that takes a reason, up to that flag.
var untilReason = regexp.MustCompile(`^\s*\S+\s+(?i:freeze|unfreeze|approve|waive)\s(?:.*\s)?--reason[\s=]`)

// formatsOnlyItsReason reports whether a line's only Markdown formatting is in the text after --reason. That is harmless,
// because a reason is only quoted later.
func formatsOnlyItsReason(l line) bool {
	return l.where == inFormatted && untilReason.MatchString(l.plainStart)
}

func whyIneligible(l line) string {
	if l.where == inFormatted {
		return "it is " + inFormatted + "; write it without backquotes, emphasis or links"
	}
	return "it is " + l.where + "; write a command on its own line, in plain text"
}

func (p *Parsed) near(l line, why string) {
	if len(p.Near) < MaxNear {
		p.Near = append(p.Near, Near{Line: l.number, Raw: shorten(strings.TrimSpace(l.text)), Why: why})
	}
}

// readVerb returns the verb of a line that addresses chant, or else why it is not a command. Both results are empty if the
// line is prose that happens to start with "chant".
func readVerb(words []string) (verb Verb, why string) {
	slash := strings.HasPrefix(words[0], "/")
	if len(words) == 1 {
		if slash {
			return "", "no command follows; \"chant help\" lists them"
		}
		return "", ""
	}
	word := strings.ToLower(words[1])
	for _, v := range verbs {
		if word == string(v) {
			return v, ""
		}
	}
	if why := foreignVerb(words[1:]); why != "" {
		return "", why
	}
	if slash || misspelt(word) {
		return "", quote(words[1]) + " is not a command; \"chant help\" lists them"
	}
	return "", ""
}

// read fills the command from the words after its verb, or says what is wrong.
func (c *Command) read(args []string) (why string) {
	var positional []string
	switch c.Verb {
	case Waive:
		if len(args) == 0 || !IsFinding(args[0]) {
			return "it names no finding; copy the whole line from the note"
		}
		c.Finding, args = args[0], args[1:]
		fallthrough
	case Approve:
		if positional, why = c.readPlan(args); why != "" {
			return why
		}
		if len(positional) == 1 && c.Plan == "" {
			return c.readCode(positional[0])
		}
		return c.readGate(positional)
	case Revoke:
		return c.readGate(args)
	case Plan:
		return c.readHead(args)
	case Apply:
		return c.readApply(args)
	case Explain:
		if len(args) > 1 {
			return extra(args[1:])
		}
		c.Member = strings.Join(args, "")
		return ""
	case Unlock:
		if len(args) == 1 && markWord.MatchString(args[0]) {
			c.Mark = args[0]
			return ""
		}
		return c.readUnlock(args)
	case Grant:
		return c.readGrant(args)
	case Replace:
		return c.readReplace(args)
	case Correct:
		return c.readCorrect(args)
	case Freeze, Unfreeze:
		return c.readFreeze(args)
	default:
		return extra(args)
	}
}

// readPlan takes --plan, --sources and a final --reason out of args. A missing or malformed digest is not an error
// here, because the reply must show the current digest.
func (c *Command) readPlan(args []string) (rest []string, why string) {
	values := map[string]string{}
	for i := 0; i < len(args) && !c.readReason(args[i:]); i++ {
		name, value, inline := strings.Cut(args[i], "=")
		if name != "--plan" && name != "--sources" {
			rest = append(rest, args[i])
			continue
		}
		if !inline && i+1 < len(args) {
			i++
			value = args[i]
		}
		if _, seen := values[name]; seen {
			return nil, name + " is given twice"
		}
		values[name] = value
	}
	c.Plan = values["--plan"]
	if d, err := digest.Parse(c.Plan); err == nil {
		c.Digest = d
	}
	text, given := values["--sources"]
	if hash, err := digest.Parse(text); err == nil {
		c.Sources = hash.String()
	} else if given {
		c.Digest = digest.Digest{}
	}
	return rest, ""
}

func (c *Command) readCode(word string) (why string) {
	if why := flagWhy(word); why != "" {
		return why
	}
	code, ok := shortcode.Parse(word)
	if !ok {
		return quote(word) + " is not the code of a plan; copy the whole line from the note"
	}
	c.Code = code
	return ""
}

func (c *Command) readGate(args []string) (why string) {
	for i, arg := range args {
		if why := flagWhy(arg); why != "" {
			return why
		}
		if i < 2 && !nameWord.MatchString(arg) {
			return extra(args)
		}
	}
	switch len(args) {
	case 0:
		return ""
	case 1:
		return "one name is given; name both the op and the gate, or neither"
	case 2:
		c.Op, c.Gate = args[0], args[1]
		return ""
	default:
		return extra(args[2:])
	}
}

// readApply reads nothing, or ENV [ROOT...].
func (c *Command) readApply(args []string) (why string) {
	if why := foreignFlags(Apply, args); why != "" || len(args) == 0 {
		return why
	}
	c.Env, c.Args = args[0], strings.Join(args[1:], "\n")
	return ""
}

func (c *Command) readHead(args []string) (why string) {
	switch why := foreignFlags(Plan, args); {
	case why != "" || len(args) == 0:
		return why
	case len(args) > 1:
		return extra(args[1:])
	}
	sha := strings.ToLower(args[0])
	if !fullSHA.MatchString(sha) {
		return quote(args[0]) + " is not a full commit sha (40 hex digits)"
	}
	c.Head = sha
	return ""
}

// flagWhy returns advice for a flag that people often bring from other tools.
func flagWhy(word string) string {
	switch name, _, _ := strings.Cut(word, "="); name {
	case "--approver", "--actor", "--sign", "--role", "--agent", "--env", "--url", "--note":
		return quote(name) + " is only for the command line; a comment's author is the approver"
	case "-replace", "--replace":
		return insteadOfReplace
	case "—plan", "–plan", "-plan":
		return quote(name) + " needs two plain hyphens: --plan"
	}
	return ""
}

func extra(words []string) string {
	if len(words) == 0 {
		return ""
	}
	for _, w := range words {
		if why := flagWhy(w); why != "" {
			return why
		}
	}
	const shown = 5
	quoted := make([]string, 0, shown)
	for _, w := range words[:min(len(words), shown)] {
		quoted = append(quoted, quote(w))
	}
	if len(words) > shown {
		quoted = append(quoted, "and more")
	}
	return "extra words: " + strings.Join(quoted, ", ")
}

// IsFinding reports whether a word has the form of a finding's ID.
func IsFinding(word string) bool {
	return len(word) == 16 && strings.Trim(word, "0123456789abcdef") == ""
}

func (c *Command) readGrant(args []string) (why string) {
	if len(args) != 3 || len(args[2]) != 32 || strings.Trim(args[2], "0123456789abcdef") != "" {
		return "it needs an environment, an entry and a root's ID; copy the whole line from the note"
	}
	c.Env, c.Entry, c.Mark = args[0], args[1], args[2]
	return ""
}

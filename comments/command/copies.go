package command

import (
	"math"
	"regexp"
	"strings"

	"github.com/chant-bot/chant/engine/digest"
)

// ownText matches how chant's notes and replies begin, and the words that introduce a line
// to copy. Mail clients mark a copy in many ways and languages, or not at all, so it is
// recognised by these words instead.
var ownText = regexp.MustCompile(strings.ReplaceAll(strings.Join([]string{
	`chant (plan|apply) for \S+( in member \S+)?:`,
	`Environment[\s\p{Zs}*|]+Changes[\s\p{Zs}*|]+State`,
	`Next: (For [^:]{1,200}: )?(Comment|Push a fix)`,
	`To revoke the approvals, comment`,
	`Not (counted|done|planned|run|started|unlocked):`,
	`Nothing (to do: no approval|was (applied|recorded): (the|this pull|applying))`,
	`Still stopped in \S+( of \S+)?, after a failure`,
	`: the request for \S+ to`,
	`Stopped: the target moved`,
	`waits for your approval`,
	`One command a line`,
	`\S+, component \S+, is`,
	`comment or review with:`,
	`approving review, then comment( with)?:`,
	`To approve [^:]{1,800}, comment:`,
	`(is right|you mean|is safe|of them), comment:`,
}, "|"), " ", `[\s\p{Zs}*]+`))

// copyStart returns the number of the line where a copy of chant's own text starts, or math.MaxInt if there is none. It
// searches either the quoted or the unquoted lines.
func copyStart(all []line, quoted bool) int {
	var text strings.Builder
	var numbers []int
	for _, l := range all {
		if l.quoted == quoted {
			text.WriteString(strings.TrimSpace(untag(strip(l.text))) + "\n")
			numbers = append(numbers, l.number)
		}
	}
	at := ownText.FindStringIndex(text.String())
	if at == nil {
		return math.MaxInt
	}
	return numbers[min(strings.Count(text.String()[:at[0]], "\n"), len(numbers)-1)]
}

var (
	mailDivider   = regexp.MustCompile(`^-{4,} ?\pL[\pL\pM' ]*-{4,}$`)
	mailField     = regexp.MustCompile(`^\**\pL[\pL\pM\p{Zs}-]{0,24}[:：]`)
	addressOrTime = regexp.MustCompile(`\S@\S|\d:\d\d`)
)

// headerStart returns the first line of an unquoted e-mail header, in any language: a divider,
// or three fields with an address or a time. The copy below it may be cut down to one line.
func headerStart(all []line) int {
	fields, telling := 0, false
	for i, l := range all {
		text := strings.TrimSpace(l.text)
		switch {
		case !l.quoted && mailDivider.MatchString(text):
			return l.number
		case l.quoted || l.where == inCode || !mailField.MatchString(text):
			fields, telling = 0, false
		default:
			if fields, telling = fields+1, telling || addressOrTime.MatchString(text); fields >= 3 && telling {
				return all[i+1-fields].number
			}
		}
	}
	return math.MaxInt
}

// addAll parses the lines that the comment's author wrote, and skips copies of chant's own text. A copy without quote
// marks has no visible end, so nothing below its start is run.
func (p *Parsed) addAll(all []line, a address) {
	unmarked, quoted := min(copyStart(all, false), headerStart(all)), copyStart(all, true)
	var copied *line
	for i, l := range all {
		switch {
		case l.number < unmarked && (l.number < quoted || !l.quoted):
			p.add(unwrapped(l, all[i+1:]), a)
		case a.resembles(l.text):
			copied = &l
		}
	}
	if copied != nil && len(p.Commands)+len(p.Near) == 0 {
		p.near(*copied, "it is in or below a copy of chant's own text or an e-mail header; write a command above the copy")
	}
}

// unwrapped rejoins an approve line that a mail client wrapped around its digest and its hash.
func unwrapped(l line, rest []line) line {
	for i, next := range rest {
		text, words := strings.TrimSpace(l.text), strings.Fields(next.text)
		if len(words) == 0 || next.where != "" || next.number != l.number+1+i {
			break
		}
		_, err := digest.Parse(words[0])
		isValue := err == nil && (strings.HasSuffix(text, " --plan") || strings.HasSuffix(text, " --sources"))
		if !isValue && (words[0] != "--sources" || !strings.Contains(text, " --plan ")) {
			break
		}
		l.text = text + " " + strings.Join(words, " ")
	}
	return l
}

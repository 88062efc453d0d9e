package note

import (
	"fmt"
	"regexp"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/chant-bot/chant/comments/redact"
)

// maxName limits the length of an untrusted name. A longer one keeps both ends and says how long it is.
const maxName = 240

// Inline shows untrusted text as a code span that is safe anywhere in a line, including table cells: one line, with no
// mention, link, HTML or invisible character. A pipe is shown as \x7c, because no spelling of it is safe in every
// forge's tables.
func Inline(s string) string { return span(s, maxName) }

func span(s string, limit int) string {
	s = visible(redact.Text(s))
	s = strings.NewReplacer("\n", `\n`, "\t", `\t`, "|", `\x7c`).Replace(s)
	s = shorten(s, limit)
	if s == "" {
		return "(empty)"
	}
	fence := strings.Repeat("`", longestRun(s, '`')+1)
	if s[0] == '`' || s[len(s)-1] == '`' || s[0] == ' ' && s[len(s)-1] == ' ' {
		s = " " + s + " "
	}
	return fence + s + fence
}

// Plain hides the secrets and spells out the invisible characters in untrusted text, for callers that escape it
// themselves, such as HTML templates. LF and TAB stay.
func Plain(s string) string { return visible(redact.Text(s)) }

// Visible is Plain without the hiding of secrets. It is for chant's own text, which has none but may name them.
func Visible(s string) string { return visible(s) }

// Fence shows untrusted text as a code block, with a final newline. The fence is longer than any run of backticks
// inside. A line that starts with a slash gets a backslash, because GitLab has run such lines as quick actions even
// inside a block.
func Fence(language, s string) string {
	s = strings.TrimRight(visible(redact.Text(s)), "\n")
	lines := strings.Split(s, "\n")
	for i, l := range lines {
		if strings.HasPrefix(strings.TrimLeft(l, " \t"), "/") {
			at := strings.IndexByte(l, '/')
			lines[i] = l[:at] + `\` + l[at:]
		}
	}
	s = strings.Join(lines, "\n")
	fence := strings.Repeat("`", max(3, longestRun(s, '`')+1))
	return fence + language + "\n" + s + "\n" + fence + "\n"
}

// Text shows a sentence that may have untrusted parts. Plain words stay prose, and everything else becomes a code span.
// The result is one line, and must not be put at the start of a line.
func Text(s string) string { return prose(s, maxName) }

// prose is Text with code spans of up to limit code points.
func prose(s string, limit int) string {
	words := quotedTogether(strings.Fields(visible(redact.Text(s))))
	var out, code []string
	flush := func() {
		if len(code) > 0 {
			out = append(out, codeWords(strings.Join(code, " "), limit))
			code = nil
		}
	}
	for _, w := range words {
		if plainWord(w) {
			flush()
			out = append(out, w)
			continue
		}
		w = quotedWord.ReplaceAllString(w, "$1$2")
		code = append(code, w)
		if strings.ContainsRune(".,;:", rune(w[len(w)-1])) {
			flush()
		}
	}
	flush()
	return strings.Join(out, " ")
}

// quotedTogether joins the words between a pair of backquotes, such as a command, so that they become one code span.
func quotedTogether(words []string) []string {
	var out []string
	for i := 0; i < len(words); i++ {
		joined := words[i]
		for end := i + 1; strings.Count(joined, "`") == 1 && joined[0] == '`' && end < len(words); end++ {
			if joined += " " + words[end]; quotedWord.MatchString(joined) {
				words[end] = joined
				i = end
			}
		}
		out = append(out, words[i])
	}
	return out
}

// codeWords keeps the punctuation that ends a sentence out of the span.
func codeWords(s string, limit int) string {
	core := strings.TrimRight(s, ",;:")
	if trimmed := strings.TrimSuffix(core, "."); !strings.HasSuffix(trimmed, ".") {
		core = trimmed
	}
	if strings.Count(core, ")") > strings.Count(core, "(") { // the ")" closes a bracket from before the span
		core = strings.TrimSuffix(core, ")")
	}
	if core == "" {
		return span(s, limit)
	}
	return span(core, limit) + s[len(core):]
}

var (
	word   = regexp.MustCompile(`^\(?\p{Latin}+(?:['’-]\p{Latin}+)*\)?[.,;:]?$`)
	number = regexp.MustCompile(`^\d{1,6}[,;]?$`)
	// quotedWord matches a name or command that a message has put in backquotes. The code span replaces them.
	quotedWord = regexp.MustCompile("^`([^`]+)`([.,;:]?)$")
	// special matches plain letters that a forge would turn into a link: a commit ID without digits, or "www".
	special = regexp.MustCompile(`(?i)[a-f]{7,}|www`)
)

// plainWord reports whether a word means nothing to Markdown or a forge: no
// mention, reference, link, sha, emphasis or list mark can be made of it.
func plainWord(w string) bool {
	return word.MatchString(w) && !special.MatchString(w) || number.MatchString(w)
}

var ansi = regexp.MustCompile(`\x1b\[[0-9;?]*[ -/]*[@-~]|\x1b\][^\x07\x1b]*(?:\x07|\x1b\\)`)

// visible drops terminal colours and spells out every character that shows
// nothing or moves what is shown: controls, format characters, bidirectional
// marks, private and unassigned code points, broken UTF-8. LF and TAB stay.
func visible(s string) string {
	s = ansi.ReplaceAllString(s, "")
	s = strings.ReplaceAll(s, "\r\n", "\n")
	var b strings.Builder
	for i, r := range s {
		switch {
		case r == '\n' || r == '\t':
			b.WriteRune(r)
		case r == utf8.RuneError && !strings.HasPrefix(s[i:], "\uFFFD"):
			fmt.Fprintf(&b, `\x%02x`, s[i])
		case r < 0x20 || r == 0x7f:
			fmt.Fprintf(&b, `\x%02x`, r)
		case r == ' ' || unicode.IsGraphic(r) && !unicode.Is(unicode.Zs, r) && !blank(r):
			b.WriteRune(r)
		case r > 0xFFFF:
			fmt.Fprintf(&b, `\U%08x`, r)
		default:
			fmt.Fprintf(&b, `\u%04x`, r)
		}
	}
	return b.String()
}

// blank reports whether r is invisible although Unicode classes it as a letter or a mark: Hangul fillers, the braille
// blank, variation selectors and the combining joiner.
func blank(r rune) bool {
	switch r {
	case 0x034F, 0x115F, 0x1160, 0x17B4, 0x17B5, 0x2800, 0x3164, 0xFFA0:
		return true
	}
	return unicode.Is(unicode.Variation_Selector, r)
}

// shorten cuts the middle out of a text longer than limit code points, and says how long it was.
func shorten(s string, limit int) string {
	if len(s) > limit {
		s = redact.Text(s) // a part of a secret is no longer recognised
	}
	n := utf8.RuneCountInString(s)
	if n <= limit {
		return s
	}
	runes := []rune(s)
	end := limit / 4
	return fmt.Sprintf("%s… (%d characters) …%s", string(runes[:limit-end]), n, string(runes[n-end:]))
}

func longestRun(s string, c byte) int {
	longest, run := 0, 0
	for i := range len(s) {
		if s[i] != c {
			run = 0
			continue
		}
		run++
		longest = max(longest, run)
	}
	return longest
}

var person = regexp.MustCompile(`^[A-Za-z0-9](?:[A-Za-z0-9_.-]{0,99})(?:/[A-Za-z0-9][A-Za-z0-9_.-]{0,99})*$`)

// Mention returns an @-mention of a login or org/team, and is the only way to notify someone. Any other text is
// escaped.
func Mention(name string) string {
	if !person.MatchString(name) {
		return Inline(name)
	}
	return "@" + name
}

// safeURL returns u if it is a web address that is safe in a Markdown link, and otherwise "". chant's own addresses are
// checked too, so that a wrong setting cannot break the note.
func safeURL(u string) string {
	if !webURL.MatchString(u) {
		return ""
	}
	return u
}

var webURL = regexp.MustCompile(`^https?://[A-Za-z0-9.:\[\]-]+(?:/[A-Za-z0-9._~!$&'*+,;=:@%/?#-]*)?$`)

func link(title, u string) string {
	if u = safeURL(u); u == "" {
		return ""
	}
	return "[" + title + "](" + u + ")"
}

// Link returns a Markdown link, or "" if the address is empty or not safe. title must already be escaped.
func Link(title, address string) string { return link(title, address) }

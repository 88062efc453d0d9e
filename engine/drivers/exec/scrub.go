package exec

import (
	"bytes"
	"encoding/json"
	"slices"
	"strings"

	"github.com/chant-bot/chant/engine/drivers/internal/search"
)

const mask = "***"

// minLineSecret is the length in bytes from which one line of a secret of
// several lines is a secret of its own: tools indent and wrap what they print.
const minLineSecret = 16

// scrubber masks exact values in a stream, wherever its chunks are cut.
// Overlapping values are masked as one.
type scrubber struct {
	finder *search.Finder
	tokens bool // TokenStart is among the values
	buf    []byte
}

func newScrubber(values []string) *scrubber {
	var forms []string
	for _, v := range values {
		for _, form := range formsOf(v) {
			forms = append(forms, unwrapped(form))
		}
	}
	return &scrubber{finder: search.New(forms), tokens: slices.Contains(values, TokenStart)}
}

// Mask hides values in a text as Cmd.Scrub does in a stream.
func Mask(text string, values []string) string { return Masker(values)(text) }

// Masker is Mask for many texts. The function is not safe for concurrent use.
func Masker(values []string) func(text string) string {
	s := newScrubber(values)
	return func(text string) string { return string(append(s.next([]byte(text)), s.rest()...)) }
}

// unwrapped turns line breaks into spaces, so that a value also matches where a tool
// wrapped it. Positions stay the same.
func unwrapped(text string) string { return strings.ReplaceAll(text, "\n", " ") }

// formsOf lists how a value may be printed: as it is, as a JSON string's
// content with and without HTML escapes, and its long lines.
func formsOf(v string) []string {
	if v == "" {
		return nil
	}
	forms := []string{v}
	for _, escapeHTML := range []bool{true, false} {
		var b bytes.Buffer
		enc := json.NewEncoder(&b)
		enc.SetEscapeHTML(escapeHTML)
		if err := enc.Encode(v); err != nil {
			continue // never: every string encodes
		}
		quoted := strings.TrimSpace(b.String())
		forms = append(forms, quoted[1:len(quoted)-1])
	}
	if strings.Contains(v, "\n") {
		for line := range strings.Lines(v) {
			if line = strings.TrimSpace(line); len(line) >= minLineSecret {
				forms = append(forms, line)
			}
		}
	}
	slices.Sort(forms)
	return slices.Compact(forms)
}

func (s *scrubber) pending() int { return len(s.buf) }

// next adds a chunk of the stream and returns the masked text so far. It holds back an ending that may start a secret.
func (s *scrubber) next(chunk []byte) []byte {
	if s.finder.Empty() {
		return chunk
	}
	s.buf = append(s.buf, chunk...)
	matches, open := s.find()
	return s.drain(matches, min(open, openToken(s.buf)))
}

// rest returns what was held back; the stream has ended.
func (s *scrubber) rest() []byte {
	matches, _ := s.find()
	return s.drain(matches, len(s.buf))
}

// find is Finder.Find for the buffer. A match of TokenStart extends to the end of its token.
func (s *scrubber) find() (matches []search.Span, open int) {
	matches, open = s.finder.Find(unwrapped(string(s.buf)))
	if !s.tokens {
		return matches, open
	}
	var joined []search.Span
	end := 0
	for _, m := range matches {
		if m.To <= end { // inside a token
			continue
		}
		end = m.To
		if i := bytes.LastIndex(s.buf[m.From:m.To], []byte(TokenStart)); i >= 0 {
			end = max(end, m.From+i+tokenLength(s.buf[m.From+i:]))
		}
		joined = search.Join(joined, search.Span{From: m.From, To: end})
	}
	return joined, open
}

// drain masks and returns the buffered text before the position decided. Text from there on may be the start of a secret,
// and stays in the buffer.
func (s *scrubber) drain(matches []search.Span, decided int) []byte {
	var out []byte
	done := 0
	for _, m := range matches {
		if m.To > decided { // it may still grow
			decided = min(decided, m.From)
			break
		}
		out = append(out, s.buf[done:m.From]...)
		out = append(out, mask...)
		done = m.To
	}
	out = append(out, s.buf[done:decided]...)
	s.buf = slices.Delete(s.buf, 0, decided) // the next chunk reuses the room
	return out
}

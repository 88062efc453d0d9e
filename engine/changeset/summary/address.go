package summary

import (
	"fmt"
	"strings"
	"unicode"

	"github.com/chant-bot/chant/engine/digest"
)

// splitKeys returns an address without its instance keys, and the decoded keys.
func splitKeys(address string) (bare string, keys []string) {
	for {
		open := strings.IndexByte(address, '[')
		end := closingBracket(address, open)
		if end < 0 {
			return bare + address, keys
		}
		bare, keys = bare+address[:open], append(keys, decodeKey(address[open+1:end]))
		address = address[end+1:]
	}
}

// closingBracket returns the index of the bracket that closes the one at open, or -1 if there is none or open is -1.
func closingBracket(address string, open int) int {
	quoted := false
	for i := open + 1; open >= 0 && i < len(address); i++ {
		switch c := address[i]; {
		case quoted && c == '\\':
			i++
		case c == '"':
			quoted = !quoted
		case c == ']' && !quoted:
			return i
		}
	}
	return -1
}

func decodeKey(key string) string {
	if strings.Contains(key, `\`) {
		if v, err := digest.Decode([]byte(key)); err == nil {
			text, _ := v.Text()
			return text
		}
	}
	return unquoted(key)
}

func unquoted(key string) string { return strings.TrimSuffix(strings.TrimPrefix(key, `"`), `"`) }

// marker returns an address as the tool choudoufu writes it into resource tags. Like choudoufu, it ends a key at the
// first closing bracket, even inside quotes.
func marker(address string) string {
	if !strings.Contains(address, "[") {
		return address
	}
	stray := strings.NewReplacer("]", "", `"`, "")
	var b strings.Builder
	for {
		before, rest, found := strings.Cut(address, "[")
		b.WriteString(stray.Replace(before))
		if !found {
			return b.String()
		}
		var key string
		key, address, _ = strings.Cut(rest, "]")
		b.WriteByte(':')
		for _, r := range unquoted(key) {
			b.WriteString(markerRune(r))
		}
	}
}

func markerRune(r rune) string {
	switch {
	case r == '+':
		return "++"
	case r == '@':
		return "@@"
	case r == '.':
		return "@d"
	case r == ':':
		return "@c"
	case unicode.IsLetter(r) || unicode.IsDigit(r) || strings.ContainsRune(" -=_/", r):
		return string(r)
	}
	return fmt.Sprintf("+%06X", r)
}

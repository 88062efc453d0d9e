package redacting

import (
	"bytes"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/engine/drivers/declare"
	"github.com/chant-bot/chant/engine/drivers/terraform"
)

// minLength keeps a stray character from rewriting every file.
const minLength = 4

// ParseValues reads one value from each line that is not blank.
func ParseValues(text string) (values []string, _ error) {
	for i, line := range strings.Split(string(declare.UTF8([]byte(text))), "\n") {
		switch line = strings.TrimSpace(line); {
		case line == "" || slices.Contains(values, line):
		case len(line) < minLength:
			return nil, repository.Refusef("line %d of standard input has fewer than %d characters; give the whole value", i+1, minLength)
		default:
			values = append(values, line)
		}
	}
	if len(values) == 0 {
		return nil, repository.Refusef("standard input has no value; give one on each line")
	}
	return values, nil
}

// newReplacer gives each value its own marker, so that plans which differed still differ. It also finds a
// value inside JSON text, a URL or base64, and the hash that evidence has instead of a likely secret.
func newReplacer(number int, values []string) *strings.Replacer {
	var pairs [][]string
	for i, value := range values {
		html, _ := json.Marshal(value) //nolint:errchkjson // a string always encodes
		plain := quote(value)
		forms := []string{value, string(html[1 : len(html)-1]), plain[1 : len(plain)-1], fmt.Sprintf("%x", sha256.Sum256([]byte(value)))}
		for _, form := range append(forms, terraform.SecretForms(value)...) {
			pairs = append(pairs, []string{form, fmt.Sprintf("[redacted %d.%d]", number, i+1)})
		}
	}
	slices.SortStableFunc(pairs, func(a, b []string) int { return len(b[0]) - len(a[0]) }) // one value may start another
	return strings.NewReplacer(slices.Concat(pairs...)...)
}

func quote(text string) string {
	var b strings.Builder
	encoder := json.NewEncoder(&b)
	encoder.SetEscapeHTML(false)
	_ = encoder.Encode(text) //nolint:errchkjson // a string always encodes
	return strings.TrimSuffix(b.String(), "\n")
}

// place is where a text stands in JSON: under some keys, or as a key below them.
type place struct {
	keys  []string
	isKey bool
}

var errNotJSON = errors.New("not JSON")

// replaceIn changes the strings and numbers of a series of JSON values, and no other byte. may is asked about each change.
func replaceIn(data []byte, r *strings.Replacer, may func(place) error) ([]byte, error) {
	d := json.NewDecoder(bytes.NewReader(data))
	d.UseNumber()
	var out []byte
	var walk func(at place) (string, error)
	copied := 0
	walk = func(at place) (text string, _ error) {
		start := int(d.InputOffset())
		token, err := d.Token()
		if err != nil {
			return "", errNotJSON
		}
		switch t := token.(type) {
		case json.Delim:
			for d.More() && err == nil {
				below := place{keys: at.keys}
				if t == '{' {
					text, err = walk(place{keys: at.keys, isKey: true})
					below.keys = append(slices.Clip(at.keys), text)
				}
				if err == nil {
					_, err = walk(below)
				}
			}
			if _, endErr := d.Token(); err == nil && endErr != nil {
				err = errNotJSON
			}
			return "", err
		case string:
			text = t
		case json.Number:
			text = string(t)
		}
		replaced := r.Replace(text)
		if replaced == text {
			return text, nil
		}
		start = len(data) - len(bytes.TrimLeft(data[start:], " \t\r\n,:"))
		out, copied = append(append(out, data[copied:start]...), quote(replaced)...), int(d.InputOffset())
		return replaced, may(at)
	}
	for d.More() {
		if _, err := walk(place{}); err != nil {
			return nil, err
		}
	}
	if _, err := d.Token(); !errors.Is(err, io.EOF) {
		return nil, errNotJSON
	}
	return append(out, data[copied:]...), nil
}

// isFree reports whether a record's text can change without permitting more. Names of people, roots and
// commits cannot: a renamed author could approve their own change, and a renamed root would lose its freeze.
func isFree(path string, at place) bool {
	switch depth := len(at.keys); {
	case depth == 0:
		return false
	case at.keys[0] == "own":
		return at.isKey && depth == 2
	case at.isKey:
		return false
	case at.keys[0] == "downloads", at.keys[0] == "roots" && inDir(path, "_changes") && at.keys[depth-1] != "outcome":
		return true
	}
	return slices.Contains([]string{"note", "description", "reason", "message", "unmet", "replace"}, at.keys[len(at.keys)-1])
}

func inDir(path, dir string) bool { return strings.Contains("/"+path, "/"+dir+"/") }

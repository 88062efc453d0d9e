package secrets

import (
	"bytes"
	"encoding/base64"
	"encoding/json"
	"net/url"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/drivers/internal/search"
)

// minLength is that of the shortest secret that is looked for inside other text. Shorter ones would match by chance.
const minLength = 8

func isLong(text string) bool { return utf8.RuneCountInString(text) >= minLength }

// Forms returns the ways in which a provider may write a secret, or nil for a short one.
func Forms(secret string) []string {
	var forms []string
	for _, text := range slices.Compact([]string{secret, strings.TrimSpace(secret)}) {
		if !isLong(strings.TrimSpace(text)) {
			continue
		}
		forms = append(forms, text, url.QueryEscape(text), url.PathEscape(text), unquoted(strconv.Quote(text)))
		for _, escaped := range inJSON(text) {
			forms = append(forms, escaped, strings.ReplaceAll(escaped, "/", `\/`))
			forms = append(forms, inJSON(escaped)...)
			forms = append(forms, inBase64(escaped)...)
		}
		forms = append(forms, inBase64(text)...)
	}
	for _, text := range indented(strings.TrimSpace(secret)) {
		forms = slices.Concat(forms, []string{text}, inJSON(text), inBase64(text))
	}
	slices.Sort(forms)
	return slices.Compact(forms)
}

var startOfLine = regexp.MustCompile(`\n(.)`)

// indented returns a text of several lines as it is in a YAML block, or after Terraform's indent function.
func indented(text string) (forms []string) {
	const deepest = 12
	if !isLong(text) || !strings.Contains(text, "\n") {
		return nil
	}
	for indent := "  "; len(indent) <= deepest; indent += "  " {
		inYAML := startOfLine.ReplaceAllString(text, "\n"+indent+"$1") // it leaves blank lines empty
		forms = append(forms, strings.ReplaceAll(text, "\n", "\n"+indent), inYAML)
	}
	return slices.Compact(forms)
}

// inJSON returns the text as the content of a JSON string, with and without the escapes of HTML characters.
func inJSON(text string) (forms []string) {
	for _, escapeHTML := range []bool{true, false} {
		var b bytes.Buffer
		encoder := json.NewEncoder(&b)
		encoder.SetEscapeHTML(escapeHTML)
		if err := encoder.Encode(text); err == nil {
			forms = append(forms, unquoted(strings.TrimSpace(b.String())))
		}
	}
	return slices.Compact(forms)
}

func unquoted(quoted string) string { return quoted[1 : len(quoted)-1] }

// inBase64 returns the ways in which a text can appear in base64: encoded alone, or inside a longer text, at each of the
// three possible alignments.
func inBase64(text string) (forms []string) {
	for _, encoding := range []*base64.Encoding{base64.StdEncoding, base64.URLEncoding} {
		whole := encoding.EncodeToString([]byte(text))
		forms = append(forms, whole, strings.TrimRight(whole, "="))
		for offset := range 3 {
			encoded := encoding.EncodeToString([]byte(strings.Repeat(" ", offset) + text))
			forms = append(forms, encoded[(offset*8+5)/6:(offset+len(text))*8/6])
		}
	}
	return forms
}

func finderOf(secrets []Secret) *search.Finder {
	var texts, forms []string
	for _, s := range secrets {
		if !s.Number {
			texts = append(texts, s.Text)
		}
	}
	slices.Sort(texts)
	for _, text := range slices.Compact(texts) {
		forms = append(forms, Forms(text)...)
	}
	return search.New(forms)
}

// Copies returns a function that lists the parts of a value's strings that repeat one of some secrets.
func Copies(secrets []Secret) func(digest.Value) []string {
	finder := finderOf(secrets)
	return func(v digest.Value) (copies []string) {
		for _, text := range longTexts(v) {
			matches, _ := finder.Find(text)
			for _, m := range matches {
				copies = append(copies, text[m.From:m.To])
			}
		}
		return copies
	}
}

// MayRepeat reports whether a value has a string that is long enough to contain a secret.
func MayRepeat(v digest.Value) bool { return len(longTexts(v)) > 0 }

func longTexts(v digest.Value) []string {
	texts := slices.DeleteFunc(append(v.Keys(), textOf(v)), func(text string) bool { return !isLong(text) })
	for i := range v.Len() {
		texts = append(texts, longTexts(v.At(i))...)
	}
	return texts
}

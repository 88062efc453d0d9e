package redact

import (
	"strings"
	"testing"

	"pgregory.net/rapid"
)

// wholeText is Text without its shortcuts.
func wholeText(s string) string {
	for _, t := range tokens {
		s = t.format.ReplaceAllString(s, Mark)
	}
	return hideNamed(userinfo.ReplaceAllString(s, "${1}"+Mark+"@"))
}

func TestTextInPartsHidesWhatTheWholeTextWould(t *testing.T) {
	t.Parallel()
	pieces := rapid.SampledFrom([]string{
		"\n", "\n", ",\n", "{\n", "[\n", "}\n", "]\n", " ", `"`, "'", ":", "=", " = ", `": "`, "=>", "name", "arn:aws", "hunter2hunter2hunter2",
		"password", "Passwd", "passphrase", "passcode", "PWD", "secrets", "tokens", "apiKey", "credential", "dsn", "connection_string",
		"Authorization", "cookie", "x-api-\u212aey", "Bearer ", "baſic ", "BASIC\n", "sig=", "SharedAccessSignature=", "https://u:p@h",
		"glpat-0123456789abcdefghij", "-----BEGIN PRIVATE KEY-----", "-----END PRIVATE KEY-----", "Creating...", "[]", "{}",
	})
	rapid.Check(t, func(t *rapid.T) {
		for range 50 {
			text := strings.Join(rapid.SliceOfN(pieces, 1, 14).Draw(t, "pieces"), "")
			if got, want := Text(text), wholeText(text); got != want {
				t.Fatalf("%q: got %q, want %q", text, got, want)
			}
		}
	})
}

func TestOnlyTheLinesOfAPlanThatMayNameASecretAreMatched(t *testing.T) {
	t.Parallel()
	const secret = "  \"password\": \"x\",\n"
	ordinary := strings.Repeat("{\n  \"path\": \"input\",\n  \"after\": \"b\"\n},\n", 100)
	matched := ""
	for part := range statements(ordinary + secret + ordinary) {
		if mayNameSecret(part) {
			matched += part
		}
	}
	if matched != secret {
		t.Errorf("matched %q", matched)
	}
}

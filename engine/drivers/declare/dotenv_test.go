package declare

import (
	"strings"
	"testing"
)

func TestValues(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]string{
		"\ufeffA=b\r\n":                "b",
		"\xff\xfeA\x00=\x00\xe9\x00":   "é",
		"\xfe\xff\x00A\x00=\x00b":      "b",
		"# c\r  export A = b # c\r":    "b",
		"A=#b#c=d e":                   "#b#c=d e",
		"A= # none":                    "",
		"A=pa$word$1":                  "pa$word$1",
		`A='${B} \n # "'`:              `${B} \n # "`,
		`export A="b\n\"\\n\${c}"; #d`: "b\n\"\\n${c}",
		"A=\"b\r\nC=d\"\r\n":           "b\nC=d",
		`A={"b": ["c"]}`:               `{"b": ["c"]}`,
	} {
		got, err := ParseDotenv([]byte(text))
		if err != nil || len(got) != 1 || got[0].Name != "A" || got[0].Value != want {
			t.Errorf("Parse(%q) = %+v, %v; want A=%q", text, got, err, want)
		}
	}
}

func TestUTF16WithoutAByteOrderMarkIsNamed(t *testing.T) {
	t.Parallel()
	const text = "A\x00=\x00b\x00"
	_, dotenvErr := ParseDotenv([]byte(text))
	_, jsonErr := parseFile([]byte(text), "a.json", false)
	for _, err := range []error{dotenvErr, jsonErr} {
		if err == nil || !strings.Contains(err.Error(), "is not UTF-8 text") {
			t.Errorf("got %v", err)
		}
	}
}

func TestErrorsNameTheLineAndNoValue(t *testing.T) {
	t.Parallel()
	for _, line := range []string{
		"SECRET", "A: SECRET", `A="SECRET`, `A='a'SECRET`, "A=${SECRET}", `A="$SECRET"`, "A=$(cat SECRET)",
		"export A=a B=SECRET", "A=“SECRET”", "A=SECRET\xe9",
	} {
		_, err := ParseDotenv([]byte("B='1\n2'\n\n" + line))
		if err == nil || !strings.HasPrefix(err.Error(), "line 4: ") || strings.Contains(err.Error(), "SECRET") {
			t.Errorf("%q: got %v", line, err)
		}
	}
}

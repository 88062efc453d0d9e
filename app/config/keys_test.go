package config

import (
	"strings"
	"testing"
)

func TestAnUnknownKeyListsTheKeysOfItsSection(t *testing.T) {
	t.Parallel()
	files := [][2]string{
		{"credentials: [{typo: 1}]", "repository"},
		{"credentials: [{plan: {typo: 1}}]", "env"},
		{"otherForges: {typo: 1}", "gitlab"},
		{"otherForges: {gitlab: [{typo: 1}]}", "webUrl"},
	}
	for _, f := range Fields() {
		parts := strings.Split(f.Key, ".")
		last := len(parts) - 1
		files = append(files, [2]string{"{" + strings.Join(append(parts[:last:last], "typo: 1"), ": {") + strings.Repeat("}", len(parts)), parts[last]})
	}
	for _, file := range files {
		err := decode([]byte(file[0]), new(Config))
		if err == nil {
			t.Fatalf("%s was accepted", file[0])
		}
		if _, known, _ := strings.Cut(err.Error(), `unknown key "typo"; known here:`); !strings.Contains(known+",", " "+file[1]+",") {
			t.Errorf("%s: %v; want %s listed", file[0], err, file[1])
		}
	}
}

package tfscan

import (
	"io/fs"
	"strings"
	"testing"
)

func TestHadState(t *testing.T) {
	t.Parallel()
	backend := func(key string) string { return "terraform {\n backend \"s3\" { key = " + key + " }\n}\n" }
	a, b := backend(`"a"`), backend(`"b"`)
	for name, tt := range map[string]struct {
		main, file, then, now string // "" is absent
		want                  bool
	}{
		"a resource":          {a, "main.tf", a + uses("1"), uses("2") + a, true},
		"a new file":          {a, "x.tf", "", uses("1"), true},
		"another root":        {a, "../prod/main.tf", a, b, true},
		"the key":             {a, "main.tf", b, a, false},
		"a removed override":  {a, "override.tf", b, "", false},
		"a removed unit":      {a, "terragrunt.hcl", "inputs = {}", "", false},
		"a repaired file":     {a, "main.tf", a + "{", a, false},
		"JSON":                {a, "x.tf.json", "{}", "{ }", false},
		"a link before":       {a, "x.tf", "-> y", uses("1"), false},
		"a link now":          {a, "x.tf", "", "-> y", false},
		"a computed location": {backend("local.k"), "x.tf", "locals { k = 1 }", "locals { k = 2 }", false},
	} {
		f, file := files{mainFile: tt.main}, locate("envs/dev", tt.file)
		if tt.now != "" {
			f[file] = tt.now
		}
		got := f.scan(t, Request{}).HadState([]string{file}, func(string) ([]byte, error) {
			if strings.HasPrefix(tt.then, "-> ") {
				return nil, fs.ErrInvalid
			}
			return []byte(tt.then), nil
		})
		if got != tt.want {
			t.Errorf("%s: got %t, want %t", name, got, tt.want)
		}
	}
}

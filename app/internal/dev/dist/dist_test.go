package dist

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// script returns the path of a script in .ci. Opening it makes go test notice its changes.
func script(t *testing.T, name string) string {
	t.Helper()
	path, err := filepath.Abs("../../../../.ci/" + name)
	must(t, err)
	_, err = os.ReadFile(path)
	must(t, err)
	return path
}

func run(t *testing.T, dir string, args ...string) (string, error) {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), args[0], args[1:]...)
	cmd.Dir = dir
	out, err := cmd.CombinedOutput()
	return strings.TrimSpace(string(out)), err
}

func output(t *testing.T, dir string, args ...string) string {
	t.Helper()
	out, err := run(t, dir, args...)
	if err != nil {
		t.Fatalf("%v: %v\n%s", args, err, out)
	}
	return out
}

func TestBadInputIsRefusedBeforeABuild(t *testing.T) {
	t.Parallel()
	for _, tc := range []struct{ setting, platform, want string }{
		{"VERSION=1.2.3", "linux/amd64", "invalid version"},
		{"VERSION=v1.2", "linux/amd64", "invalid version"},
		{"VERSION=v1.02.3", "linux/amd64", "invalid version"},
		{"VERSION=v1.2.3+build", "linux/amd64", "invalid version"},
		{"VERSION=v1.2.3 -X main.x=y", "linux/amd64", "invalid version"},
		{"VERSION=v1.2.3/../x", "linux/amd64", "invalid version"},
		{"VERSION=v1.2.3-rc.1", "linux", "invalid platform"},
		{"VERSION=v1.2.3-rc.1", "linux/amd46", "invalid platform"},
		{"IMAGE=registry.example.com/chant:1.2.3", "linux/amd64", "invalid IMAGE"},
	} {
		out, err := run(t, t.TempDir(), "env", "VERSION=v1.2.3", tc.setting, script(t, "dist"), "out", tc.platform)
		if err == nil || !strings.HasPrefix(out, tc.want) {
			t.Errorf("%s for %s: %v\n%s", tc.setting, tc.platform, err, out)
		}
	}
}

func TestGitVersion(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	const commit = "git -c user.name=t -c user.email=t@example.com commit -q --allow-empty -m x"
	for _, step := range []struct{ script, want string }{
		{"git init -q && touch f && git add f && " + commit + " && git tag ci/other", `v0\.0\.0-g[0-9a-f]+`},
		{"git tag v1.2.3", `v1\.2\.3`},
		{commit, `v1\.2\.3-1-g[0-9a-f]+`},
		{"echo x >f", `v1\.2\.3-1-g[0-9a-f]+-dirty`},
	} {
		output(t, dir, "sh", "-c", step.script)
		version := output(t, dir, script(t, "version"))
		if !regexp.MustCompile("^" + step.want + "$").MatchString(version) {
			t.Errorf("after %s: %s, want %s", step.script, version, step.want)
		}
	}
}

func TestNoticesHaveTheLicensesOfLinkedCode(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	for name, text := range map[string]string{
		"go.mod": "module example.com/program\ngo 1.27\nrequire (\nexample.com/lib v1.0.0\nexample.com/mac v1.1.0\n)\n" +
			"replace example.com/lib => ./lib\nreplace example.com/mac => ./mac\n",
		"main.go":                 "package main\nimport _ \"example.com/lib/copied/deep\"\n",
		"main_darwin.go":          "package main\nimport _ \"example.com/mac\"\n",
		"lib/go.mod":              "module example.com/lib\n",
		"lib/LICENSE.txt":         "terms of lib",
		"lib/NOTICE":              "notice of lib",
		"lib/license.go":          "package lib // source code",
		"lib/copied/COPYING":      "terms of copied code",
		"lib/copied/deep/deep.go": "package deep",
		"lib/unused/LICENSE":      "terms of unused code",
		"mac/go.mod":              "module example.com/mac\n",
		"mac/mac.go":              "package mac",
	} {
		path := filepath.Join(dir, name)
		must(t, os.MkdirAll(filepath.Dir(path), 0o700))
		must(t, os.WriteFile(path, []byte(text), 0o600))
	}

	notices := output(t, dir, "env", "GOOS=linux", script(t, "notices"), ".")
	for text, want := range map[string]bool{
		"example.com/lib@v1.0.0: LICENSE.txt\n\nterms of lib": true,
		"notice of lib":        true,
		"terms of copied code": true,
		"The Go Authors":       true,
		"package lib":          false,
		"terms of unused code": false,
	} {
		if got := strings.Contains(notices, text); got != want {
			t.Errorf("the notices have %q: %t, want %t", text, got, want)
		}
	}

	out, err := run(t, dir, "env", "GOOS=darwin", script(t, "notices"), ".")
	if err == nil || !strings.Contains(out, "example.com/mac@v1.1.0 has no license file") {
		t.Errorf("a module without a license: %v\n%s", err, out)
	}
}

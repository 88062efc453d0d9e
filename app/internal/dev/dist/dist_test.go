package dist

import (
	"bytes"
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

func output(t *testing.T, dir string, args ...string) string {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), args[0], args[1:]...)
	cmd.Dir = dir
	out, err := cmd.CombinedOutput()
	if err != nil {
		t.Fatalf("%v: %v\n%s", args, err, out)
	}
	return strings.TrimSpace(string(out))
}

func TestArchiveIsReproducibleAndMatchesItsChecksum(t *testing.T) {
	t.Parallel()
	binary := filepath.Join(t.TempDir(), "built")
	must(t, os.WriteFile(binary, []byte("#!/bin/sh\necho runs\n"), 0o600))
	var archives [2][]byte
	for i := range archives {
		r := Release{Source: "../../../..", Out: t.TempDir(), Version: "v1.2.3"}
		path, err := r.Package(binary, Platform{"darwin", "arm64"})
		must(t, err)
		_, err = r.WriteChecksums([]string{path})
		must(t, err)
		if got := output(t, r.Out, "sha256sum", "-c", "checksums.txt"); got != "chant_1.2.3_darwin_arm64.tar.gz: OK" {
			t.Errorf("sha256sum: %s", got)
		}
		const want = "chant\nLICENSE\nREADME.md\ncompletions/chant.bash\ncompletions/_chant\ncompletions/chant.fish"
		if got := output(t, r.Out, "tar", "xvf", path); got != want {
			t.Errorf("files:\n%s", got)
		}
		if got := output(t, r.Out, "./chant"); got != "runs" {
			t.Errorf("the program printed %q", got)
		}
		archives[i], err = os.ReadFile(path)
		must(t, err)
	}
	if !bytes.Equal(archives[0], archives[1]) {
		t.Error("the same files gave different archives")
	}
}

func TestInvalidVersionsAreRefused(t *testing.T) {
	t.Parallel()
	for _, version := range []string{"", "1.2.3", "v1.2", "latest", "v1.2.3 -X main.x=y", "v1.2.3/../x"} {
		_, err := Release{Version: version}.Build(t.Context(), Host())
		if err == nil || !strings.Contains(err.Error(), "invalid version") {
			t.Errorf("%q: %v", version, err)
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
		version, err := GitVersion(t.Context(), dir)
		must(t, err)
		must(t, Release{Version: version}.check())
		if !regexp.MustCompile("^" + step.want + "$").MatchString(version) {
			t.Errorf("after %s: %s, want %s", step.script, version, step.want)
		}
	}
}

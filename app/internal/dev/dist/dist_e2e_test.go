//go:build e2e || soak

package dist

import (
	"debug/buildinfo"
	"encoding/json"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/chant-bot/chant/engine/drivers/testenv"
)

func TestAReleaseHasOneVersionAndItsProgramWorks(t *testing.T) {
	t.Parallel()
	path := os.Getenv("PATH")
	for _, program := range []string{"goreleaser", "syft", "helm"} {
		path += ":" + filepath.Dir(testenv.Program(t, program))
	}
	dir := t.TempDir()
	output(t, dir, "env", "PATH="+path, "QUICK=1", "VERSION=v1.2.3-rc.1", "IMAGE=registry.example.com/chant",
		script(t, "dist"), ".", runtime.GOOS+"/"+runtime.GOARCH)

	const chart = "chant-1.2.3-rc.1.tgz"
	const archive = "chant_1.2.3-rc.1_" + runtime.GOOS + "_" + runtime.GOARCH + ".tar.gz"
	const sbom = archive + ".spdx.json"
	checkLines(t, output(t, dir, "ls"), chart, archive, sbom, "checksums.txt")
	checkLines(t, output(t, dir, "sha256sum", "-c", "checksums.txt"), chart+": OK", archive+": OK", sbom+": OK")
	checkLines(t, output(t, dir, "tar", "xvf", archive), "chant", "CHANGELOG.md", "LICENSE", "README.md", "THIRD_PARTY_NOTICES",
		"completions/_chant", "completions/chant.bash", "completions/chant.fish")
	// A time or an owner from the build would make two builds of one commit differ.
	for line := range strings.Lines(output(t, dir, "tar", "--utc", "-tvf", archive)) {
		if !strings.Contains(line, " root/root ") || !strings.Contains(line, " 2000-01-01 00:00 ") {
			t.Errorf("the archive has %s", line)
		}
	}

	if got := output(t, dir, "./chant", "version"); !strings.Contains(got, "v1.2.3-rc.1") {
		t.Errorf("chant version: %s", got)
	}
	manifests := output(t, dir, testenv.Program(t, "helm"), "template", chart, "--kube-version", "1.30.0", "--set", "config.externalUrl=https://chant.example.com")
	if !strings.Contains(manifests, "image: registry.example.com/chant:1.2.3-rc.1\n") {
		t.Errorf("the chart does not use the release's image:\n%s", manifests)
	}
	checkModulesAreListed(t, dir, sbom)
	output(t, dir, script(t, "laptop"), dir+"/chant")
	checkCompletion(t, dir)
}

func checkLines(t *testing.T, text string, want ...string) {
	t.Helper()
	got := slices.Sorted(strings.SplitSeq(text, "\n"))
	slices.Sort(want)
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}

// checkModulesAreListed compares the SBOM and the notices with the modules that the linker recorded.
func checkModulesAreListed(t *testing.T, dir, sbom string) {
	t.Helper()
	type spdxPackage struct {
		Name    string `json:"name"`
		Version string `json:"versionInfo"`
	}
	var document struct {
		Packages []spdxPackage `json:"packages"`
	}
	must(t, json.Unmarshal([]byte(output(t, dir, "cat", sbom)), &document))
	notices := output(t, dir, "cat", "THIRD_PARTY_NOTICES")
	program, err := buildinfo.ReadFile(filepath.Join(dir, "chant"))
	must(t, err)
	if len(program.Deps) == 0 {
		t.Fatal("the program records no modules")
	}
	for _, module := range program.Deps {
		if !slices.Contains(document.Packages, spdxPackage{module.Path, module.Version}) {
			t.Errorf("the SBOM lacks %s %s", module.Path, module.Version)
		}
		if !strings.Contains(notices, "\n"+module.Path+"@"+module.Version+": ") {
			t.Errorf("the notices lack %s %s", module.Path, module.Version)
		}
	}
}

func checkCompletion(t *testing.T, dir string) {
	t.Helper()
	for shell, script := range map[string]string{
		"bash": `. completions/chant.bash; COMP_WORDS=(./chant completion ''); COMP_CWORD=2; _chant ./chant; echo "${COMPREPLY[@]}"`,
		"zsh":  `compdef() { :; }; _describe() { echo ${(P)2}; }; . completions/_chant; words=(./chant completion ''); CURRENT=3; _chant`,
		"fish": `set PATH $PWD $PATH; source completions/chant.fish; echo (complete -C 'chant completion ')`,
	} {
		got := strings.Fields(output(t, dir, "env", "HOME="+t.TempDir(), testenv.Program(t, shell), "-c", script))
		if text := strings.Join(got, " "); len(got) != 3 || !strings.Contains(text, "fish") {
			t.Errorf("%s completes %q", shell, text)
		}
	}
}

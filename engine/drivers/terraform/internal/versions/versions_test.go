package versions

import (
	"cmp"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/chant-bot/chant/engine/project"
)

type files = map[string]string

func program(version string) string {
	return "#!/bin/sh\necho '{\"terraform_version\": \"" + version + "\"}'\n"
}

func tree(t *testing.T, content files) string {
	t.Helper()
	dir := t.TempDir()
	for name, text := range content {
		path := filepath.Join(dir, name)
		if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o755), os.WriteFile(path, []byte(text), 0o755)); err != nil {
			t.Fatal(err)
		}
	}
	return dir
}

// request asks for the root in a/b.
func request(t *testing.T, root project.Root, content files) Request {
	t.Helper()
	top := tree(t, content)
	root.Name, root.File, root.Line = "net", "chant.config.json", 3
	return Request{Root: root, Top: top, Dir: filepath.Join(top, "a/b")}
}

func requires(constraint string) string {
	return "terraform {\n  required_version = \"" + constraint + "\"\n}\n"
}

func TestChoose(t *testing.T) {
	t.Setenv("PATH", tree(t, files{"terraform": program("1.9.8"), "tofu": program("1.8.0"), "tofu-new": program("1.12.0")}))
	installed := tree(t, files{
		"terraform1.5.7": program("1.5.7"), "terraform_1.5.0": program("1.5.0"), "1.6.6/terraform": program("1.6.6"),
		"versions/1.10.5/terraform": program("1.10.5"), "terraform/1.7.5/bin/terraform": program("1.7.5"),
		"terraform-1.11.0-rc1": program("1.11.0-rc1"), "OpenTofu/1.9.1/tofu": program("1.9.1"),
		"terraform1.3.0": program("1.2.0"), "terraform-docs-2.0.0": "", "terraform_2.0.0_linux_amd64.zip": "",
	})
	const pin, tf = "a/b/.terraform-version", "a/b/main.tf"
	for name, tc := range map[string]struct {
		binary    string
		named     bool
		root      project.Root
		files     files
		want, err string
	}{
		"nothing asked":       {want: "terraform 1.9.8"},
		"entry over file":     {root: project.Root{Version: "1.6.6"}, files: files{pin: "1.5.7"}, want: "terraform 1.6.6"},
		"entry's binary":      {root: project.Root{Binary: "tofu"}, named: true, files: files{pin: "1.5.7"}, want: "tofu 1.8.0"},
		"nearest file":        {files: files{".terraform-version": "1.5.7", "a/.terraform-version": "1.7.5"}, want: "terraform 1.7.5"},
		"above the checkout":  {files: files{"../.terraform-version": "1.5.7"}, want: "terraform 1.9.8"},
		"BOM, CRLF, comments": {files: files{pin: "\ufeff# why\r\n\r\n v1.5.7 # pinned\r\n"}, want: "terraform 1.5.7"},
		"UTF-16":              {files: files{pin: "\xff\xfe1\x00.\x006\x00\r\x00\n\x00"}, want: "terraform 1.6.6"},
		"tofu's file":         {files: files{".opentofu-version": "1.9.1"}, named: true, want: "tofu 1.9.1"},
		"both files":          {files: files{".opentofu-version": "1.9.1", ".terraform-version": "1.5.7"}, want: "terraform 1.5.7"},
		"leftover file":       {binary: "tofu", files: files{pin: "1.5.7"}, want: "tofu 1.8.0"},
		"latest":              {files: files{pin: "latest"}, want: "terraform 1.10.5"},
		"latest by pattern":   {files: files{pin: `latest:^1\.5`}, want: "terraform 1.5.7"},
		"latest-allowed":      {files: files{pin: "latest-allowed", tf: requires("< 1.8")}, want: "terraform 1.7.5"},
		"min-required":        {files: files{pin: "min-required", tf: requires("<= 1.9.8, >= 1.0, ~> 1.5")}, want: "terraform 1.5.0"},
		"prerelease":          {files: files{pin: "1.11.0-rc1"}, want: "terraform 1.11.0-rc1"},
		"default satisfies":   {files: files{tf: requires(">= 1.5")}, want: "terraform 1.9.8"},
		"HCL and JSON":        {files: files{tf: "\ufeff" + requires("< 1.8"), "a/b/v.tf.json": `{"terraform": [{"required_version": "!= 1.7.5"}]}`}, want: "terraform 1.6.6"},
		"override":            {files: files{tf: requires("1.6.6"), "a/b/a_override.tf": requires("~> 1.5.0")}, want: "terraform 1.5.7"},
		".tofu for tofu":      {binary: "tofu", files: files{tf: requires("1.6.6"), "a/b/main.tofu": requires(">= 1.9")}, want: "tofu 1.9.1"},
		".tofu for terraform": {files: files{tf: requires("1.6.6"), "a/b/main.tofu": requires(">= 1.9")}, want: "terraform 1.6.6"},
		"tofu 1.12, .tf":      {binary: "tofu-new", files: files{tf: requires("~> 1.14")}, want: "tofu 1.12.0"},
		"tofu 1.12, .tofu":    {binary: "tofu-new", files: files{"a/b/main.tofu": requires("< 1.10")}, want: "tofu 1.9.1"},
		"syntax errors":       {files: files{tf: "terraform { required_version = ", "a/b/v.tf.json": `{"required_version`}, want: "terraform 1.9.8"},
		"empty file":          {files: files{pin: "\n"}, err: pin + " has 0 versions"},
		"not a version":       {files: files{pin: "../../bin"}, err: pin + `: "../../bin" is not a version`},
		"no minimum":          {files: files{pin: "min-required"}, err: "min-required needs a required_version"},
		"not a constraint":    {files: files{tf: requires("new")}, err: "a/b/main.tf:2) is not a version constraint"},
		"mislabelled binary":  {files: files{pin: "1.3.0"}, err: "is version 1.2.0, not 1.3.0"},
		"unavailable": {binary: "tofu", files: files{tf: requires(">= 2")}, err: `root net: tofu ">= 2" (required_version in a/b/main.tf:2) is required, ` +
			`but not installed (available: 1.9.1, 1.8.0); install it in a directory listed in terraformDirs (--terraform-dir), or set terraformDownload`},
	} {
		t.Run(name, func(t *testing.T) {
			c := New(Config{Default: cmp.Or(tc.binary, "terraform"), Dirs: []string{installed}})
			got, err := c.Choose(t.Context(), request(t, tc.root, tc.files))
			if tc.err != "" {
				wantError(t, err, tc.err)
				return
			}
			if err != nil || got.Engine() != tc.want {
				t.Fatalf("got %v, %v; want %s", got, err, tc.want)
			}
			if got.Planner == "tofu" && got.Named != tc.named {
				t.Errorf("named by the repository: %t", got.Named)
			}
			if again, err := c.Exact(t.Context(), got.Engine()); err != nil || again.Path != got.Path || again.Engine() != got.Engine() {
				t.Errorf("Exact gives %v, %v; want %v", again, err, got)
			}
		})
	}
}

func wantError(t *testing.T, err error, text string) {
	t.Helper()
	if err == nil || !strings.Contains(err.Error(), text) {
		t.Fatalf("got error %v, want %q", err, text)
	}
}

func TestVersionFileCannotLinkOutOfTheCheckout(t *testing.T) {
	req := request(t, project.Root{}, files{"../outside": "1.5.7"})
	if err := os.Symlink("../outside", filepath.Join(req.Top, ".terraform-version")); err != nil {
		t.Fatal(err)
	}
	_, err := New(Config{}).Choose(t.Context(), req)
	wantError(t, err, ".terraform-version: path escapes")
}

func TestMissingDirectoryIsAnError(t *testing.T) {
	t.Setenv("PATH", t.TempDir())
	_, err := New(Config{Dirs: []string{filepath.Join(t.TempDir(), "typo")}}).Choose(t.Context(), request(t, project.Root{}, nil))
	wantError(t, err, "typo: no such file")
}

package repository

import (
	"maps"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/chant-bot/chant/engine/drivers/declare"
	"github.com/chant-bot/chant/engine/drivers/git"
	"github.com/chant-bot/chant/engine/drivers/git/gittest"
	"github.com/chant-bot/chant/engine/project"
)

// linkedPolicy commits a policy with some more files, of which "-> TARGET" is a link. It returns the
// policy's content, its files, the warnings of the checkout and the error of writing it.
func linkedPolicy(t *testing.T, more ...map[string]string) (content, dir, warnings string, _ error) {
	t.Helper()
	files := map[string]string{
		"chant.workspace.json": `{"name": "w", "schema": 1, "x-bot": {"policies": [{"name": "p", "policy": ["policy"]}]}}`,
		"conftest.toml":        "-> gov/settings.toml",
		"policy":               "-> gov/rules/",
		"data":                 "-> gov",
		"gov/lists":            "-> ../lib/../lists",
		"gov/settings.toml":    `data = "data/lists/eu"`,
		"gov/rules/main.rego":  "main",
		"gov/rules/lib.rego":   "-> ../../lib/lib.rego",
		"lib/lib.rego":         "lib",
		"lib/other.rego":       "other",
		"lists/eu/sizes.yaml":  "sizes",
	}
	for _, m := range more {
		maps.Copy(files, m)
	}
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	work := t.TempDir()
	for name, text := range files {
		name = filepath.Join(work, name)
		must(os.MkdirAll(filepath.Dir(name), 0o700))
		if target, link := strings.CutPrefix(text, "-> "); link {
			must(os.Symlink(target, name))
		} else {
			must(os.WriteFile(name, []byte(text), 0o600))
		}
	}
	gittest.Run(t, work, "init", "-q")
	gittest.Run(t, work, "add", ".")
	gittest.Run(t, work, "commit", "-qm", "policy")
	clone, err := git.Open(t.Context(), filepath.Join(t.TempDir(), "clone.git"), work, git.Auth{})
	must(err)
	t.Cleanup(clone.Close)
	must(clone.Fetch(t.Context(), "+refs/heads/*:refs/heads/*"))
	client, commit := &Client{Clone: clone}, strings.TrimSpace(gittest.Run(t, work, "rev-parse", "HEAD"))
	d, err := client.Declaration(t.Context(), commit)
	must(err)
	check := d.Bot.Rules[0].Check
	check.Commit, dir = commit, filepath.Join(t.TempDir(), "policy")
	content, err = contentOf(t.Context(), client, check)
	must(err)
	w, err := declare.Options{}.Load(work)
	must(err)
	warnings = strings.Join(declare.RuleWarnings(work, &project.Workspace{Declaration: w.Declaration}), "\n")
	return content, dir, warnings, WritePolicy(t.Context(), client, check, dir)
}

func TestAPolicyFollowsLinks(t *testing.T) {
	t.Parallel()
	content, dir, warnings, err := linkedPolicy(t)
	if err != nil || warnings != "" {
		t.Fatal(err, warnings)
	}
	for name, want := range map[string]string{
		"conftest.toml": `data = "data/lists/eu"`, "policy/main.rego": "main", "policy/lib.rego": "lib", "data/lists/eu/sizes.yaml": "sizes", "lib/other.rego": "",
	} {
		if got, err := os.ReadFile(filepath.Join(dir, name)); string(got) != want {
			t.Errorf("%s: got %q, %v; want %q", name, got, err, want)
		}
	}
	for name, belongs := range map[string]bool{
		"gov/settings.toml": true, "gov/rules/main.rego": true, "lib/lib.rego": true, "lists/eu/sizes.yaml": true, "lib/other.rego": false,
	} {
		edited, _, _, err := linkedPolicy(t, map[string]string{name: `data = "data/lists/eu" # edited`})
		if err != nil || (edited != content) != belongs {
			t.Errorf("editing %s: %v; content %s, was %s", name, err, edited, content)
		}
	}
}

func TestUnusableLinksOfAPolicy(t *testing.T) {
	t.Parallel()
	for _, c := range [][3]string{
		{"conftest.toml", "absent.toml", "symbolic link"},
		{"policy", "../outside", "leaves the repository"},
		{"policy", "policy", "in a loop"},
		{"gov/rules/lib.rego", t.TempDir(), "absolute path"},
		{"gov/rules/lib.rego", "absent.rego", "does not exist"},
		{"gov/rules/lib.rego", "..", "leads back"},
	} {
		_, _, warnings, err := linkedPolicy(t, map[string]string{c[0]: "-> " + c[1]})
		if err == nil || !strings.Contains(err.Error(), c[2]) || !strings.Contains(warnings, c[0]+": ") || !strings.Contains(warnings, c[2]) {
			t.Errorf("%s -> %s: got %v and warnings %q, want %q", c[0], c[1], err, warnings, c[2])
		}
	}
}

//go:build soak

package mutants

import (
	"fmt"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// selected returns the mutants that all of the MUTANTS_ variables select.
func selected(t *testing.T, getenv func(string) string) []mutant {
	t.Helper()
	all := mutants()
	if dirs := strings.Fields(getenv("MUTANTS_IN")); len(dirs) > 0 {
		all = slices.DeleteFunc(all, func(m mutant) bool {
			file := m.mutate(t).path
			return !slices.ContainsFunc(dirs, func(dir string) bool {
				return strings.HasPrefix(file+"/", filepath.Join(root, strings.TrimSuffix(dir, "..."))+"/")
			})
		})
		if len(all) == 0 {
			t.Fatalf("MUTANTS_IN: there is no mutant in %q", dirs)
		}
	}
	if commit := getenv("MUTANTS_SINCE"); commit != "" {
		changed := changedPackages(t, commit)
		all = slices.DeleteFunc(all, func(m mutant) bool {
			file := m.mutate(t).path
			return !changed[filepath.Dir(file)] && !slices.ContainsFunc(strings.Fields(m.killers), func(pkg string) bool {
				return changed[filepath.Join(root, pkg)]
			})
		})
	}
	part, parts := 1, 1
	if text := getenv("MUTANTS_PART"); text != "" {
		if _, err := fmt.Sscanf(text, "%d/%d", &part, &parts); err != nil || part < 1 || part > parts {
			t.Fatalf("MUTANTS_PART is %q; use 2/4 for the second of four parts", text)
		}
	}
	var chosen []mutant
	for i := part - 1; i < len(all); i += parts { // neighbours cost about the same
		chosen = append(chosen, all[i])
	}
	if len(chosen) == 0 {
		t.Fatal("no mutant is selected; check MUTANTS_IN, MUTANTS_SINCE and MUTANTS_PART")
	}
	return chosen
}

// changedPackages returns the directories whose tracked files or testdata differ from a commit.
func changedPackages(t *testing.T, commit string) map[string]bool {
	t.Helper()
	out, err := exec.CommandContext(t.Context(), "git", "-C", root, "diff", "--name-only", "--no-renames", commit, "--").CombinedOutput()
	if err != nil {
		t.Fatalf("MUTANTS_SINCE: %v\n%s", err, out)
	}
	changed := map[string]bool{}
	for file := range strings.Lines(string(out)) {
		dir, _, _ := strings.Cut(filepath.Dir(file), "/testdata")
		changed[filepath.Join(root, dir)] = true
	}
	return changed
}

func TestEachMutantIsInOnePart(t *testing.T) {
	t.Parallel()
	left := mutants()
	for _, part := range []string{"1/3", "2/3", "3/3"} {
		for _, m := range selected(t, func(name string) string { return map[string]string{"MUTANTS_PART": part}[name] }) {
			i := slices.Index(left, m)
			if i < 0 {
				t.Fatalf("%s is in two parts", m.name)
			}
			left = slices.Delete(left, i, i+1)
		}
	}
	if len(left) > 0 {
		t.Errorf("%d mutants are in no part", len(left))
	}
}

package chant_test

import (
	"os/exec"
	"slices"
	"strings"
	"testing"
)

// library are the packages that other programs embed.
var library = []string{"./engine/digest", "./engine/changeset/...", "./engine/plans/..."}

func TestLibraryGainsNoDependency(t *testing.T) {
	t.Parallel()
	list := func(args ...string) []string {
		out, err := exec.CommandContext(t.Context(), "go", slices.Concat([]string{"list"}, args, library)...).Output()
		if err != nil {
			t.Fatal(err)
		}
		return strings.Fields(string(out))
	}
	// Terraform's plan digest sorts addresses by locale.
	allowed := append(list(), "golang.org/x/text/collate", "golang.org/x/text/language")
	for _, path := range list("-f", `{{join .Imports " "}}`) {
		if host, _, _ := strings.Cut(path, "/"); strings.Contains(host, ".") && !slices.Contains(allowed, path) {
			t.Errorf("the library imports %s; it may use only itself, the standard library and locale collation", path)
		}
	}
}

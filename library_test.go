package chant_test

import (
	"os"
	"os/exec"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// library are the only packages that other programs may import.
var library = []string{
	"./engine/digest",
	"./engine/changeset",
	"./engine/changeset/summary",
	"./engine/plans/terraform",
	"./engine/plans/choudoufu",
	"./engine/plans/lifecycle",
	"./engine/plans/warden",
}

const libraryPage = "docs/reference/library.md"

func TestLibraryGainsNoDependency(t *testing.T) {
	t.Parallel()
	helpers := []string{"./engine/plans/internal/...", "./engine/plans/terraform/standin", "./engine/plans/terraform/states"}
	list := func(args ...string) []string {
		args = slices.Concat([]string{"list"}, args, library, helpers)
		out, err := exec.CommandContext(t.Context(), "go", args...).Output()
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

func readText(t *testing.T, name string) string {
	t.Helper()
	text, err := os.ReadFile(name)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

func TestLibraryPageLinksEachPackageToItsExamples(t *testing.T) {
	t.Parallel()
	row := regexp.MustCompile("(?m)^\\| \\[`(.+?)`\\]\\(\\.\\./\\.\\./(.+?)\\) \\|")
	var listed []string
	for _, match := range row.FindAllStringSubmatch(readText(t, libraryPage), -1) {
		listed = append(listed, "./"+match[1])
		examples := path.Join(match[1], "example_test.go")
		if match[2] != examples {
			t.Errorf("%s links %s to %s, want %s", libraryPage, match[1], match[2], examples)
		}
		text := readText(t, examples)
		// go test runs only the examples that state their output.
		if n := strings.Count(text, "\nfunc Example"); n == 0 || n != strings.Count(text, "\n\t// Output:") {
			t.Errorf("%s needs an example, and an Output comment in each", examples)
		}
	}
	if !slices.Equal(listed, library) {
		t.Errorf("%s lists %q, want %q", libraryPage, listed, library)
	}
}

func TestLibraryPageShowsAnExampleThatRuns(t *testing.T) {
	t.Parallel()
	const source = "engine/plans/example_test.go"
	program := strings.NewReplacer("package plans_test", "package main", "func Example()", "func main()").Replace(readText(t, source))
	page := readText(t, libraryPage)
	if strings.Count(page, "```go") != 1 || !strings.Contains(page, "```go\n"+program+"```") {
		t.Errorf("the only Go code in %s must be %s as a program:\n%s", libraryPage, source, program)
	}
}

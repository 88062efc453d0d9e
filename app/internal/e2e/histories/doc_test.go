// Package histories plays random histories against the chant program and Terraform, and judges
// from outside whether what applied was approved.
package histories

import (
	"go/parser"
	"go/token"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/chant-bot/chant/forges/forgetest"
)

// A judge that shared code with chant would share its mistakes.
func TestImportsNoProductCode(t *testing.T) {
	for _, name := range forgetest.Must(filepath.Glob("*.go")) {
		for _, spec := range forgetest.Must(parser.ParseFile(token.NewFileSet(), name, nil, parser.ImportsOnly)).Imports {
			path, ours := strings.CutPrefix(forgetest.Must(strconv.Unquote(spec.Path.Value)), "github.com/chant-bot/chant/")
			if ours && !slices.Contains([]string{"engine/drivers/testenv", "engine/drivers/terraform/testprovider", "forges/forgetest"}, path) {
				t.Errorf("%s imports %s", name, path)
			}
		}
	}
}

//go:build e2e || soak

// Package histories plays random histories against the chant program and Terraform, and judges
// from outside whether what applied was approved.
//
// These variables change a run:
//
//	HISTORIES=N                 the number of histories; HISTORIES_SERVER sets it for the server's
//	HISTORIES_CHANT=PATH        the program to test
//	HISTORIES_SHRINK=N          the attempts to shorten a failing history
//	HISTORIES_APPLY_BY=MODE     the applyBy of command line histories
//	HISTORIES_STORIES=1         play only the stories of stories_test.go
//	HISTORIES_POOLS=1           give every server history pools, instead of every tenth
//	HISTORIES_COUNT_NEEDLESS=1  count a needless approval, and play on
//
// Server seeds from 20,000 to 29,999 have drift. The generators revoke, push and fail on purpose, so the
// share of histories with a second approval compares programs and does not predict real use.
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

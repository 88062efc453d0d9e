// Package chant_test holds what is true of the project as a whole. It checks the packages
// and the directions of their imports against docs/ARCHITECTURE.md.
package chant_test

import (
	"encoding/json"
	"errors"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"io"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

const module = "github.com/chant-bot/chant"

// testenv may be imported from every folder, but is not linked into the program.
const testenv = module + "/engine/drivers/testenv"

func TestProgramDoesNotLinkTestenv(t *testing.T) {
	t.Parallel()
	out, err := exec.CommandContext(t.Context(), "go", "list", "-deps", "./cmd/chant").Output()
	if err != nil {
		t.Fatal(err)
	}
	for _, path := range []string{testenv, "github.com/chromedp/chromedp"} {
		if slices.Contains(strings.Fields(string(out)), path) {
			t.Errorf("cmd/chant depends on %s", path)
		}
	}
	if strings.Contains(string(out), module+"/app/internal/dev/") {
		t.Error("cmd/chant depends on a package in app/internal/dev")
	}
}

// goPackage is what `go list -json` says of a package.
type goPackage struct {
	ImportPath   string
	Dir          string
	GoFiles      []string
	Imports      []string
	TestImports  []string
	XTestImports []string
}

// packages lists every package of the module, whether or not it compiles.
func packages(t *testing.T) []goPackage {
	t.Helper()
	// go test does not see what go list reads. The walk makes a cached result depend on every file.
	err := filepath.WalkDir(".", func(path string, d fs.DirEntry, err error) error {
		if err == nil && d.IsDir() && path != "." && strings.HasPrefix(d.Name(), ".") {
			return fs.SkipDir
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	cmd := exec.CommandContext(t.Context(), "go", "list", "-e", "-json=ImportPath,Dir,GoFiles,Imports,TestImports,XTestImports", "./...")
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("go list: %v", err)
	}
	var all []goPackage
	for dec := json.NewDecoder(strings.NewReader(string(out))); ; {
		var p goPackage
		err := dec.Decode(&p)
		if errors.Is(err, io.EOF) {
			return all
		}
		if err != nil {
			t.Fatalf("reading the output of go list: %v", err)
		}
		all = append(all, p)
	}
}

// room is the packages of one folder, which have one place in the order of imports.
type room string

// The five folders between app and engine never import one another.
const (
	cmdRoom      room = "cmd"
	appRoom      room = "app"
	webhooksRoom room = "webhooks"
	forgesRoom   room = "forges"
	commentsRoom room = "comments"
	sqlRoom      room = "sql"
	driversRoom  room = "engine/drivers"
	engineRoom   room = "engine"
	examplesRoom room = "examples" // data, embedded
)

// mayImport says which other packages those of a folder may import. They may always
// import one another.
var mayImport = map[room][]room{
	cmdRoom:      {appRoom, webhooksRoom, forgesRoom, commentsRoom, sqlRoom, driversRoom, engineRoom, examplesRoom},
	appRoom:      {webhooksRoom, forgesRoom, commentsRoom, sqlRoom, driversRoom, engineRoom, examplesRoom},
	webhooksRoom: {engineRoom},
	forgesRoom:   {engineRoom},
	commentsRoom: {engineRoom},
	sqlRoom:      {engineRoom},
	driversRoom:  {engineRoom},
	engineRoom:   {},
	examplesRoom: {},
}

// roomOf finds the folder that a package of this module belongs to.
func roomOf(path string) (room, error) {
	rel := strings.TrimPrefix(path, module+"/")
	if rel == string(driversRoom) || strings.HasPrefix(rel, string(driversRoom)+"/") {
		return driversRoom, nil
	}
	top, _, _ := strings.Cut(rel, "/")
	if _, ok := mayImport[room(top)]; !ok {
		return "", fmt.Errorf("%s is in no folder that docs/ARCHITECTURE.md knows", path)
	}
	return room(top), nil
}

func ours(path string) bool { return strings.HasPrefix(path, module+"/") }

func TestImportsGoOneWay(t *testing.T) {
	t.Parallel()
	for _, p := range packages(t) {
		if !ours(p.ImportPath) {
			continue // the root package, which has only these tests
		}
		from, err := roomOf(p.ImportPath)
		if err != nil {
			t.Error(err)
			continue
		}
		for _, path := range slices.Concat(p.Imports, p.TestImports, p.XTestImports) {
			if !ours(path) || path == testenv {
				continue
			}
			to, err := roomOf(path)
			if err != nil {
				t.Error(err)
				continue
			}
			if from != to && !slices.Contains(mayImport[from], to) {
				t.Errorf("%s imports %s: %s may import %v only", p.ImportPath, path, from, mayImport[from])
			}
		}
	}
}

// layers are the folders of app/internal. Each may import those before it.
var layers = []string{"mergestatus", "kinds", "repository", "host", "guards", "stages", "loop", "server", "install", "dev", "e2e"}

// layerOf returns the index of a package's folder in layers, or -1 for an unknown folder.
func layerOf(path string) (index int, internal bool) {
	rest, internal := strings.CutPrefix(path, module+"/app/internal/")
	folder, _, _ := strings.Cut(rest, "/")
	return slices.Index(layers, folder), internal
}

func TestInternalPackagesFormLayers(t *testing.T) {
	t.Parallel()
	for _, p := range packages(t) {
		from, internal := layerOf(p.ImportPath)
		if !internal {
			continue
		}
		if from < 0 {
			t.Errorf("%s: move it to one of the folders %v", p.ImportPath, layers)
			continue
		}
		if strings.HasPrefix(p.ImportPath, module+"/app/internal/server/httpd") {
			from = slices.Index(layers, "install") // httpd serves the pages of install
		}
		for _, path := range p.Imports {
			if to, internal := layerOf(path); internal && to > from {
				t.Errorf("%s imports %s: it may import only from %v", p.ImportPath, path, layers[:from+1])
			}
		}
	}
}

// impure are packages of the standard library that reach outside a function's
// arguments.
var impure = []string{
	"os", "net", "net/http", "io/fs", "io/ioutil", "path/filepath", "syscall", "unsafe", "plugin",
	"database/sql", "log", "log/slog", "math/rand", "math/rand/v2", "crypto/rand", "runtime", "embed", "flag", "testing",
}

// fromOutside are functions of `time` that read or wait for the clock.
var fromOutside = []string{"Now", "Since", "Until", "After", "AfterFunc", "Tick", "NewTimer", "NewTicker", "Sleep"}

// pureLibraries are the modules of others that do no I/O, and that decisions may use.
var pureLibraries = []string{"golang.org/x/text", "golang.org/x/mod/semver"}

// mergeStatus is as pure as engine. It is outside engine because it imports comments/note for its wording.
const mergeStatus = module + "/app/internal/mergestatus"

func inEngine(path string) bool {
	folder, err := roomOf(path)
	return err == nil && folder == engineRoom
}

func isBelow(path, parent string) bool {
	return path == parent || strings.HasPrefix(path, parent+"/")
}

// importsPurely reports whether a package of decisions may import path.
func importsPurely(from, path string) bool {
	if ours(path) {
		usesWords := from == mergeStatus && path == module+"/comments/note"
		return inEngine(path) || usesWords
	}
	host, _, _ := strings.Cut(path, "/")
	if strings.Contains(host, ".") {
		return slices.ContainsFunc(pureLibraries, func(library string) bool { return isBelow(path, library) })
	}
	return !slices.Contains(impure, path) && !isBelow(path, "os") && !isBelow(path, "net/http")
}

func TestEngineDecidesFromItsArgumentsAlone(t *testing.T) {
	t.Parallel()
	for _, p := range packages(t) {
		if !inEngine(p.ImportPath) && p.ImportPath != mergeStatus {
			continue
		}
		for _, path := range p.Imports {
			if !importsPurely(p.ImportPath, path) {
				t.Errorf("%s imports %s: decisions do no I/O and draw no random numbers", p.ImportPath, path)
			}
		}
		for _, file := range p.GoFiles {
			for _, call := range clockReads(t, filepath.Join(p.Dir, file)) {
				t.Errorf("%s: engine takes times as arguments", call)
			}
		}
	}
}

// clockReads lists where a file uses a function of `time` that reads the clock.
func clockReads(t *testing.T, path string) []string {
	t.Helper()
	files := token.NewFileSet()
	file, err := parser.ParseFile(files, path, nil, parser.SkipObjectResolution)
	if err != nil {
		t.Fatal(err)
	}
	var found []string
	ast.Inspect(file, func(n ast.Node) bool {
		s, ok := n.(*ast.SelectorExpr)
		if !ok {
			return true
		}
		if x, ok := s.X.(*ast.Ident); ok && x.Name == "time" && slices.Contains(fromOutside, s.Sel.Name) {
			found = append(found, fmt.Sprintf("%s uses time.%s", files.Position(s.Pos()), s.Sel.Name))
		}
		return true
	})
	return found
}

// sdks are clients of forges: each stays in the adapter of its forge.
var sdks = map[string]string{
	"github.com/google/go-github":         "forges/github",
	"github.com/bradleyfalzon/":           "forges/github",
	"gitlab.com/gitlab-org/api/client-go": "forges/gitlab",
	"code.gitea.io/sdk":                   "forges/forgejo",
	"codeberg.org/mvdkleijn/forgejo-sdk":  "forges/forgejo",
}

func TestOnlyTheAdapterOfAForgeImportsItsClient(t *testing.T) {
	t.Parallel()
	for _, p := range packages(t) {
		for _, path := range slices.Concat(p.Imports, p.TestImports, p.XTestImports) {
			for sdk, home := range sdks {
				if strings.HasPrefix(path, sdk) && p.ImportPath != module+"/"+home {
					t.Errorf("%s imports %s: only %s may", p.ImportPath, path, home)
				}
			}
		}
	}
}

// Every other package gets the roots' ledger records from package repository, as a rootstate.Env. Package custody
// filters what repository sees.
func TestFewPackagesOpenTheRecordsOfRoots(t *testing.T) {
	t.Parallel()
	opens := regexp.MustCompile(`record\.((GreenApply|Attempt|Base|Holds|States)Path|Parse(Apply|Attempt|Base|FirstRoots|Holds|States))\b`)
	for _, p := range packages(t) {
		if slices.Contains([]string{"repository", "stages/auditing", "dev/bench"}, strings.TrimPrefix(p.ImportPath, module+"/app/internal/")) {
			continue
		}
		if p.ImportPath == module+"/engine/custody" {
			continue
		}
		for _, file := range p.GoFiles {
			text, err := os.ReadFile(filepath.Join(p.Dir, file))
			if err != nil {
				t.Fatal(err)
			}
			if name := opens.Find(text); name != nil {
				t.Errorf("%s/%s uses %s: call repository.ReadEnv or repository.EnvUpdate", p.ImportPath, file, name)
			}
		}
	}
}

// spans finds the inline code of a Markdown text.
var spans = regexp.MustCompile("`([^`\n]+)`")

// declared matches a function written as `Name()` in the documents.
var declared = regexp.MustCompile(`^([A-Za-z]\w*)\(\)$`)

// topLevel are the beginnings of what counts as a path in the documents.
var topLevel = regexp.MustCompile(`^(?:app|cmd|comments|docs|engine|examples|forges|sql|webhooks)/[\w./*-]+$|^[\w.-]+\.(?:go|md|yml)$`)

func TestDocumentsNameWhatIsThere(t *testing.T) {
	t.Parallel()
	documents, err := filepath.Glob("docs/adr/*.md")
	if err != nil {
		t.Fatal(err)
	}
	for _, document := range append(documents, "docs/ARCHITECTURE.md", "README.md") {
		text, err := os.ReadFile(document)
		if err != nil {
			t.Fatal(err)
		}
		at := "" // the path named last
		for _, span := range spans.FindAllStringSubmatch(string(text), -1) {
			if topLevel.MatchString(span[1]) {
				if at = span[1]; !exists(at) {
					t.Errorf("%s names %s, which is not there", document, at)
				}
				continue
			}
			if name := declared.FindStringSubmatch(span[1]); name != nil && !declares(t, at, name[1]) {
				t.Errorf("%s says that %s declares %s", document, at, name[1])
			}
		}
	}
}

func exists(path string) bool {
	_, err := os.Stat(path)
	return err == nil
}

// declares tells whether a file, or a file directly in a folder, declares a
// function or method.
func declares(t *testing.T, path, name string) bool {
	t.Helper()
	files := []string{path}
	if !strings.HasSuffix(path, ".go") {
		var err error
		if files, err = filepath.Glob(filepath.Join(path, "*.go")); err != nil {
			t.Fatal(err)
		}
	}
	declaration := regexp.MustCompile(`(?m)^func (?:\([^)]*\) )?` + name + `[\[(]`)
	for _, file := range files {
		text, err := os.ReadFile(file)
		if err == nil && declaration.Match(text) {
			return true
		}
	}
	return false
}

// TestPackagesKeepNoState: a package-level variable is a table, a compiled
// pattern or an error, and nothing ever writes to it.
func TestPackagesKeepNoState(t *testing.T) {
	t.Parallel()
	for _, p := range packages(t) {
		files := token.NewFileSet()
		var parsed []*ast.File
		for _, name := range p.GoFiles {
			// The parser's name resolution is deprecated because it works only within one file, which is all that this
			// needs.
			file, err := parser.ParseFile(files, filepath.Join(p.Dir, name), nil, 0)
			if err != nil {
				t.Fatal(err)
			}
			parsed = append(parsed, file)
		}
		variables := packageVariables(parsed)
		for _, file := range parsed {
			ast.Inspect(file, func(n ast.Node) bool {
				for _, target := range writtenBy(n) {
					if id := rootOf(target); id != nil && variables.has(id) {
						t.Errorf("%s writes to the package-level %s", files.Position(id.Pos()), id.Name)
					}
				}
				return true
			})
		}
	}
}

// variables are those of one package, by name and by declaration.
type variables map[string]*ast.ValueSpec

func packageVariables(files []*ast.File) variables {
	found := variables{}
	for _, file := range files {
		for _, decl := range file.Decls {
			d, ok := decl.(*ast.GenDecl)
			if !ok || d.Tok != token.VAR {
				continue
			}
			for _, spec := range d.Specs {
				if v, ok := spec.(*ast.ValueSpec); ok {
					for _, name := range v.Names {
						if name.Name != "_" {
							found[name.Name] = v
						}
					}
				}
			}
		}
	}
	return found
}

// has tells whether a name means the package's variable: it was resolved to its
// declaration, or to nothing in its own file.
func (v variables) has(id *ast.Ident) bool {
	spec, ok := v[id.Name]
	return ok && (id.Obj == nil || id.Obj.Decl == spec)
}

// writtenBy lists what a statement writes to or takes the address of.
func writtenBy(n ast.Node) []ast.Expr {
	switch n := n.(type) {
	case *ast.AssignStmt:
		if n.Tok != token.DEFINE {
			return n.Lhs
		}
	case *ast.IncDecStmt:
		return []ast.Expr{n.X}
	case *ast.UnaryExpr:
		if n.Op == token.AND {
			return []ast.Expr{n.X}
		}
	case *ast.CallExpr:
		if f, ok := n.Fun.(*ast.Ident); ok && (f.Name == "delete" || f.Name == "clear" || f.Name == "copy") && len(n.Args) > 0 {
			return n.Args[:1]
		}
	}
	return nil
}

// rootOf is the variable at the start of x.f[i].g; nil when there is none.
func rootOf(x ast.Expr) *ast.Ident {
	for {
		switch e := x.(type) {
		case *ast.Ident:
			return e
		case *ast.SelectorExpr:
			x = e.X
		case *ast.IndexExpr:
			x = e.X
		case *ast.StarExpr:
			x = e.X
		case *ast.ParenExpr:
			x = e.X
		default:
			return nil
		}
	}
}

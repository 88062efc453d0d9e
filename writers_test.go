package chant_test

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// forgeWrites are the calls that change what a forge shows, with the packages below app that may make them.
var forgeWrites = []struct {
	call    *regexp.Regexp
	allowed []string
}{
	{regexp.MustCompile(`\.(SetStatus|CreateNote|EditNote|CreateCheck)\(ctx, [\w.]*[rR]epo\b`), []string{"loop/publish", "loop/hosting"}},
	{regexp.MustCompile(`Poster\.(Status|Note)\(|hosting\.(ResolveAlert|Retire\w+|PullNote)\(`), []string{"loop/publish"}},
	// Commands reply for themselves.
	{regexp.MustCompile(`Poster\.Once\(|[fF]orge\.(Reply|React)\(`), []string{"loop/publish", "loop/commands"}},
}

func TestOnePackageWritesToTheForge(t *testing.T) {
	t.Parallel()
	found := make([]bool, len(forgeWrites))
	for _, p := range packages(t) {
		name, inApp := strings.CutPrefix(p.ImportPath, module+"/app/")
		name = strings.TrimPrefix(name, "internal/")
		if !inApp || name == "install/exercise" { // it acts as the users of a pull request
			continue
		}
		for _, file := range p.GoFiles {
			text, err := os.ReadFile(filepath.Join(p.Dir, file))
			if err != nil {
				t.Fatal(err)
			}
			for i, w := range forgeWrites {
				call := w.call.Find(text)
				found[i] = found[i] || call != nil
				if call != nil && !slices.Contains(w.allowed, name) {
					t.Errorf("%s/%s calls %s: write through package publish", name, file, call)
				}
			}
		}
	}
	if i := slices.Index(found, false); i >= 0 {
		t.Errorf("nothing matches %s any more", forgeWrites[i].call)
	}
}

// loopOrder lists the packages of the loop. Each may import those before it.
var loopOrder = []string{"hosting", "pullview", "publish", "gather", "commands", "cijob", "reconciling"}

func TestTheLoopReadsAndWritesApart(t *testing.T) {
	t.Parallel()
	const loop = module + "/app/internal/loop/"
	for _, p := range packages(t) {
		from, inLoop := strings.CutPrefix(p.ImportPath, loop)
		if inLoop && !slices.Contains(loopOrder, from) {
			t.Errorf("add %s to loopOrder", from)
		}
		for _, path := range p.Imports {
			to, toLoop := strings.CutPrefix(path, loop)
			if inLoop && toLoop && (slices.Index(loopOrder, to) > slices.Index(loopOrder, from) || from == "gather" && to == "publish") {
				t.Errorf("%s imports %s", from, to)
			}
		}
	}
}

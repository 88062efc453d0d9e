package scoping

import (
	"strings"
	"testing"
	"testing/fstest"

	"github.com/chant-bot/chant/app/internal/stages/planning/scanning"
	"github.com/chant-bot/chant/engine/drivers/tfscan"
	"github.com/chant-bot/chant/engine/project"
)

func TestStateIndexLeavesOutOnlyOtherKeys(t *testing.T) {
	t.Parallel()
	tree := tfscan.NewTree(fstest.MapFS{"main.tf": {Data: []byte("terraform {\n backend \"s3\" {}\n}")}})
	s := &Scope{Scan: &scanning.Scan{Roots: map[string]*tfscan.Root{}}}
	for name, backend := range map[string]map[string]string{
		"a": {"bucket": "x", "key": "1"}, "b": {"bucket": "x"}, "c": {"key": "1"}, "d": {"bucket": "x", "key": "2"},
	} {
		var err error
		s.Roots[name], err = tree.Scan(tfscan.Request{Root: project.Root{Dir: ".", BackendConfig: backend}})
		if err != nil {
			t.Fatal(err)
		}
	}
	index := s.indexStates([]string{"a", "b", "c", "d"})
	for name, want := range map[string]string{"a": "abc", "b": "abcd", "c": "abc", "d": "bd"} {
		if got := strings.Join(index.candidates(s.Roots[name].State), ""); got != want {
			t.Errorf("candidates for the state of %s: %s, want %s", name, got, want)
		}
	}
}

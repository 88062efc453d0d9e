package tfscan

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/chant-bot/chant/engine/project"
)

func TestVarFilesOfOtherRootsStayInputs(t *testing.T) {
	t.Parallel()
	f, cache := files{"a/main.tf": uses("1"), "data": "", "linked": ""}, NewCache("build", nil)
	for _, step := range [][3]string{
		{"a/v/x.tfvars.json", "{}", "a/main.tf a/v/x.tfvars.json"},
		{"a/v/x.tfvars.json", `{"v": 1}`, "a/main.tf a/v/x.tfvars.json"},
		{"a/v/x.tfvars.json", `{"v": "../data"}`, "a/main.tf a/v/x.tfvars.json data"},
		{"a/v/y.tfvars", "", "a/main.tf a/v/x.tfvars.json a/v/y.tfvars data"},
		{"a/v/y.tfvars", "-> ../../linked", "a/main.tf a/v/x.tfvars.json a/v/y.tfvars data linked"},
	} {
		f[step[0]] = step[1]
		root, err := Known{Scans: cache}.Tree(f.fs()).Scan(Request{Root: project.Root{Dir: "a"}})
		if got := strings.Join(root.Inputs.Files(), " "); err != nil || got != step[2] {
			t.Errorf("%q: got %s, %v", step, got, err)
		}
	}
}

// Ten times the roots should take about ten times as long.
func BenchmarkAVarFileForEachRoot(b *testing.B) {
	for _, roots := range []int{200, 2000} {
		f, dir := files{"a/main.tf": uses("1")}, b.TempDir()
		var requests []Request
		for i := range roots {
			name := fmt.Sprintf("t%d.tfvars", i)
			f["a/"+name] = "v = 1"
			requests = append(requests, Request{Root: project.Root{Dir: "a", VarFiles: []string{name}}})
		}
		if err := os.CopyFS(dir, f.fs()); err != nil {
			b.Fatal(err)
		}
		b.Run(fmt.Sprint(roots), func(b *testing.B) {
			for b.Loop() {
				if _, err := (Known{Scans: NewCache("build", nil)}).Tree(os.DirFS(dir)).ScanAll(requests); err != nil {
					b.Fatal(err)
				}
			}
		})
	}
}

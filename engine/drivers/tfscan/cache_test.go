package tfscan

import (
	"bytes"
	"maps"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/project"
)

// scanCached checks each result against an uncached scan, and returns the directories that were parsed.
func (f files) scanCached(t *testing.T, c *Cache, requests ...Request) string {
	t.Helper()
	tree := Known{Scans: c}.Tree(f.fs())
	for _, req := range requests {
		got, err := tree.Scan(req)
		if err != nil {
			t.Fatal(err)
		}
		want := NewTree(f.fs()).scanRoot(req)
		want.Inputs.tree = tree
		if !reflect.DeepEqual(got, want) { //nolint:govet // both have one Tree, and so one error
			t.Errorf("cached scan of %s:\n got %+v %+v\nwant %+v %+v", req.Root.Dir, got, got.Inputs, want, want.Inputs)
		}
	}
	return strings.Join(slices.Sorted(maps.Keys(tree.configs)), " ")
}

func cachedRepository(t *testing.T) (files, []Request, []byte) {
	t.Helper()
	f := files{
		"a/main.tf":        `module "m" { source = "../m" }`,
		"b/main.tf":        `module "m" { source = "../m" }`,
		"c/main.tf":        "terraform {\n backend \"http\" { address = \"https://u:hunter2@x\" }\n}\n" + uses("file(var.f)"),
		"c/linked.tf":      "-> ../shared/one.tf",
		"u/terragrunt.hcl": `include { path = find_in_parent_folders("root.hcl") }`,
		"root.hcl":         `dependency "a" { config_path = "../a" }`,
		"m/main.tf":        "data \"external\" \"e\" {}\ndata \"terraform_remote_state\" \"s\" { backend = \"local\" }",
		"m/run.sh":         "true", "c.tfvars": `f = "../x"`, "shared/one.tf": "", "shared/two.tf": "",
	}
	requests := []Request{
		{Root: project.Root{Dir: "a"}}, {Root: project.Root{Dir: "b"}}, {Root: project.Root{Dir: "u"}},
		{Root: project.Root{Dir: "c", VarFiles: []string{"../c.tfvars"}, Watch: []string{"policy/*.rego"}}},
	}
	c := NewCache("1", nil)
	f.scanCached(t, c, requests...)
	return f, requests, c.Encode()
}

func TestCacheParsesOnlyWhatAChangeReaches(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct{ file, text, parsed string }{
		"a new root":         {"d/main.tf", uses("1"), ""},
		"a root":             {"b/main.tf", uses("1"), "b"},
		"a shared module":    {"m/main.tf", uses(`file("../y")`), "a b m"},
		"a shared script":    {"m/run.sh", "git remote; . ../lib.sh", "a b m"},
		"an added file":      {"m/more.tf", uses("1"), "a b m"},
		"a removed file":     {"m/run.sh", "", "a b m"},
		"a var file":         {"c.tfvars", `f = "../y"`, "c"},
		"an absent input":    {"x/y", "y", "c"},
		"a watched file":     {"policy/p.rego", "p", "c"},
		"a link":             {"c/linked.tf", "-> ../shared/two.tf", "c"},
		"a link's target":    {"shared/one.tf", `output "o" {}`, "c"},
		"an include":         {"root.hcl", "prevent_destroy = true", "u"},
		"a setting over all": {".terraform-version", "1.9.0", "a b c m u"},
	} {
		f, requests, stored := cachedRepository(t)
		f[tt.file] = tt.text
		if tt.text == "" {
			delete(f, tt.file)
		}
		if got := f.scanCached(t, NewCache("1", stored), requests...); got != tt.parsed {
			t.Errorf("%s: parsed %q, want %q", name, got, tt.parsed)
		}
	}
}

func TestCacheFollowsEveryInput(t *testing.T) {
	t.Parallel()
	for _, tt := range inputCases {
		if tt.req.Root.Dir == "" {
			tt.req.Root.Dir = "envs/dev"
		}
		// The second request finds the files parsed already.
		c, second := NewCache("1", nil), tt.req
		second.Root.Name = "second"
		for _, file := range slices.AppendSeq(strings.Fields(tt.in+" "+tt.out), maps.Keys(tt.files)) {
			edited := files{}
			maps.Copy(edited, tt.files)
			edited.scanCached(t, c, tt.req, second)
			edited[file] = uses(`file("../../elsewhere")`)
			edited.scanCached(t, c, tt.req, second)
			delete(edited, file)
			edited.scanCached(t, c, tt.req, second)
		}
	}
}

func TestCacheIsByBuildAndRequest(t *testing.T) {
	t.Parallel()
	f, requests, stored := cachedRepository(t)
	if got := f.scanCached(t, NewCache("2", stored), requests...); got != "a b c m u" {
		t.Errorf("another build parsed only %q", got)
	}
	requests[0].Root.Line, requests[3].Vars = 7, map[string]digest.Value{"f": digest.StringOf("../z")}
	if got := f.scanCached(t, NewCache("1", stored), requests...); got != "c" {
		t.Errorf("parsed %q, want the root with a new variable", got)
	}
	if bytes.Contains(stored, []byte("hunter2")) {
		t.Error("the cache shows a password")
	}
}

func TestDamagedCacheMisses(t *testing.T) {
	t.Parallel()
	f, requests, stored := cachedRepository(t)
	for i := 0; i < len(stored); i += 1 + i/16 {
		flipped := slices.Clone(stored)
		flipped[i] ^= 0x81
		for _, damaged := range [][]byte{flipped, stored[:i]} {
			c := NewCache("1", damaged)
			if f.scanCached(t, c, requests...) == "" || f.scanCached(t, NewCache("1", c.Encode()), requests...) != "" {
				t.Errorf("damage at byte %d was not found and repaired", i)
			}
		}
	}
}

func TestCacheDropsUnusedEntries(t *testing.T) {
	t.Parallel()
	for size, want := range map[int]int{1: minUnused + 4, 1 << 20: MaxCacheSize>>20 - 1 + 4} {
		f, requests, _ := cachedRepository(t)
		c, filler := NewCache("1", nil), bytes.Repeat([]byte("x"), size)
		for i := range want + 10 {
			c.entries[strconv.Itoa(i)], c.order = filler, append(c.order, strconv.Itoa(i))
		}
		f.scanCached(t, c, requests...)
		c = NewCache("1", c.Encode())
		if parsed := f.scanCached(t, c, requests...); len(c.entries) != want || parsed != "" || c.Encode() != nil {
			t.Errorf("kept %d entries and parsed %q, want %d and nothing", len(c.entries), parsed, want)
		}
	}
}

func TestTypeOfKnowsOnlyCleanPaths(t *testing.T) {
	t.Parallel()
	tree := NewTree(files{"a/b": "1", "c": "1"}.fs())
	for range 2 { // the second time, the directories are listed
		for name, want := range map[string]bool{
			".": true, "a": true, "a/b": true, "c": true,
			"": false, "./c": false, "/c": false, "a/": false, "a//b": false, "a/.": false, "a/../c": false, "c/d": false, "..": false,
		} {
			if _, exists := tree.typeOf(name); exists != want {
				t.Errorf("%q exists: %t", name, exists)
			}
		}
	}
}

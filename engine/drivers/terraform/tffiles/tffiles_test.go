package tffiles

import (
	"io/fs"
	"strings"
	"testing"
	"testing/fstest"
)

func TestConfigFiles(t *testing.T) {
	t.Parallel()
	names := strings.Fields("z.tf a_override.tf v1.2_override.tf.json override.old.tf b.tf b.tofu b.tf.json c.tfx.tf c.tfx.tofu .hidden.tf d.tf~ e.tfvars")
	for planner, want := range map[string]string{
		"terraform": "b.tf b.tf.json c.tfx.tf",
		"tofu":      "b.tf.json b.tofu c.tfx.tofu",
		"choudoufu": "b.tf.json b.tofu c.tfx.tofu",
		AnyPlanner:  "b.tf b.tf.json b.tofu c.tfx.tf c.tfx.tofu",
	} {
		want += " override.old.tf z.tf a_override.tf v1.2_override.tf.json"
		if got := strings.Join(ConfigFiles(names, planner), " "); got != want {
			t.Errorf("%q reads %s, want %s", planner, got, want)
		}
	}
}

func TestBlocksInEverySpelling(t *testing.T) {
	t.Parallel()
	tree := fstest.MapFS{"r/6.tf": {Data: []byte("../shared"), Mode: fs.ModeSymlink}}
	for name, text := range map[string]string{
		"r/1.tf":      "\ufeffresource \"t\" \"mark\" {}",
		"r/2.tf":      "resource t unquoted {\r\n}\r\n",
		"r/3.tf":      "/*\nresource \"t\" \"comment\" {}\n*/ resource\"t\"\"tight\"{}",
		"r/4.tf.json": "\ufeff" + `{"\u0072esource": {"t": {"json": {}}}}`,
		"r/5.tf/a.tf": `resource "t" "below" {}`,
		"shared":      `resource "t" "link" {}`,
	} {
		tree[name] = &fstest.MapFile{Data: []byte(text)}
	}
	module, err := Load(tree, "r", "terraform")
	var names []string
	for _, b := range module.Blocks("resource") {
		names = append(names, b.Labels[1])
	}
	if got, want := strings.Join(names, " "), "mark unquoted tight json link"; err != nil || got != want {
		t.Errorf("got %q, %v, want %q", got, err, want)
	}
}

package plans_test

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/changeset/summary"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/plans/choudoufu"
	"github.com/chant-bot/chant/engine/plans/lifecycle"
	"github.com/chant-bot/chant/engine/plans/terraform"
	"github.com/chant-bot/chant/engine/plans/warden"
)

// FuzzAdapters checks that whatever composes can be stored, verified and summarised.
func FuzzAdapters(f *testing.F) {
	files, _ := filepath.Glob("*/testdata/adapter-*.json")
	edges, _ := filepath.Glob("terraform/testdata/terraform-0[456]-*.json")
	for _, file := range append(files, edges...) {
		data, _ := os.ReadFile(file)
		vector, err := digest.Decode(data)
		if err != nil {
			f.Fatal(err)
		}
		f.Add([]byte(vector.Get("plan").String() + vector.Get("document").String() + vector.Get("showJson").String()))
	}
	f.Fuzz(func(t *testing.T, data []byte) {
		plan, err := digest.Decode(data)
		if err != nil {
			return
		}
		if parts, err := choudoufu.Parts(plan); err == nil {
			checkParts(t, parts...)
		}
		if part, err := lifecycle.Part("m", plan, lifecycle.Options{}); err == nil {
			checkParts(t, part)
		}
		if part, err := warden.Part("m", plan, warden.Options{}); err == nil {
			checkParts(t, part)
		}
		if part, err := terraform.Part("m", plan, terraform.Options{}); err == nil {
			checkParts(t, part)
		}
	})
}

func checkParts(t *testing.T, parts ...changeset.Part) {
	t.Helper()
	doc, err := changeset.Compose(parts, "")
	if err != nil {
		return
	}
	stored, err := changeset.Parse(doc.JSON())
	if err == nil {
		err = stored.Check()
	}
	if err != nil {
		t.Fatalf("%v in %s", err, doc.JSON())
	}
	if got, want := len(summary.Of(stored).Destroys), len(doc.Summary.Deletes)+len(doc.Summary.Replacements); got != want {
		t.Fatalf("the summary names %d destroys of %d", got, want)
	}
}

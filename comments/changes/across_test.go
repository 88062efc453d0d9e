package changes

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/digest"
)

// creating makes a plan of one member from creates such as "ConfigMap/shop/flags=2".
func creating(lexicon, member, creates string) *changeset.Document {
	doc := &changeset.Document{Members: []changeset.Member{{Member: member}}}
	for create := range strings.FieldsSeq(creates) {
		address, value, _ := strings.Cut(create, "=")
		typ, _, _ := strings.Cut(address, "/")
		doc.Entries = append(doc.Entries, changeset.Entry{
			Member: member, Lexicon: lexicon, Address: address, Type: typ, Action: changeset.Create,
			Attributes: []changeset.Attribute{{Path: "v", After: digest.StringOf(value)}, {Path: stackLabel, After: digest.StringOf(member)}},
		})
	}
	return doc
}

func TestAcrossPairsResourcesWithOtherAddresses(t *testing.T) {
	t.Parallel()
	for name, tc := range map[string]struct{ lexicon, dev, prod, want string }{
		"another namespace":      {"k8s", "Job/test/db=1", "Job/live/db=1", ""},
		"another value":          {"k8s", "Job/test/db=1 Job/test/a=1", "Job/live/db=2 Job/live/a=1", "Job/live/db create create [v]"},
		"the environment's name": {"gcp", "Topic/p1/dev-orders=1", "Topic/p2/prod-orders=1", ""},
		"several namespaces":     {"k8s", "Job/a-dev/db=1 Job/b-dev/db=2", "Job/a-prod/db=1 Job/b-prod/db=2", ""},
		"a name with dev in it":  {"k8s", "Job/test/devices=1", "Job/live/devices=1", ""},
		"another type":           {"k8s", "Job/test/db=1", "Pod/live/db=1", "Job/test/db create  []; Pod/live/db  create []"},
		"two candidates":         {"k8s", "Job/a/db=1", "Job/b/db=1 Job/c/db=1", "Job/a/db create  []; Job/b/db  create []; Job/c/db  create []"},
		"Terraform":              {"terraform", "a.dev=1", "a.prod=1", "a.dev create  []; a.prod  create []"},
	} {
		var got []string
		for _, d := range Across(creating(tc.lexicon, "trial", tc.dev), creating(tc.lexicon, "shop", tc.prod), "dev", "prod") {
			got = append(got, fmt.Sprintf("%s %s %s %v", d.Name, d.Was, d.Now, d.Paths))
		}
		slices.Sort(got)
		if strings.Join(got, "; ") != tc.want {
			t.Errorf("%s: got %q, want %q", name, got, tc.want)
		}
	}
}

func TestAcrossIgnoresTheOldObject(t *testing.T) {
	t.Parallel()
	plan := func(action changeset.Action, id, size string) *changeset.Document {
		return &changeset.Document{Members: []changeset.Member{{Member: "db"}}, Entries: []changeset.Entry{{Member: "db", Address: "a.b", Action: action, Attributes: []changeset.Attribute{
			{Path: "id", Before: digest.StringOf(id), Unknown: action == changeset.Replace}, {Path: "size", Before: digest.StringOf("0"), After: digest.StringOf(size)},
		}}}}
	}
	for _, action := range []changeset.Action{changeset.Replace, changeset.Delete} {
		if got := Across(plan(action, "i-1", "2"), plan(action, "i-2", "2"), "dev", "prod"); len(got) > 0 {
			t.Errorf("%s with another old ID: %+v", action, got)
		}
	}
	if got := Across(plan(changeset.Replace, "i-1", "2"), plan(changeset.Replace, "i-2", "3"), "dev", "prod"); len(got) != 1 || !slices.Equal(got[0].Paths, []string{"size"}) {
		t.Errorf("another size: %+v", got)
	}
}

func TestAcrossIgnoresTheUnchangedPartsOfAValue(t *testing.T) {
	t.Parallel()
	plan := func(name, interval string) *changeset.Document {
		value := func(interval string) digest.Value {
			v, _ := digest.Decode(fmt.Appendf(nil, `{"name": %q, "checks": [{"path": %[1]q%s}]}`, name, interval))
			return v
		}
		input := changeset.Attribute{Path: "input", Before: value(`, "interval": 30`), After: value(interval)}
		return &changeset.Document{Members: []changeset.Member{{Member: "lb"}}, Entries: []changeset.Entry{{Member: "lb", Address: "a.b", Action: changeset.Update, Attributes: []changeset.Attribute{input}}}}
	}
	for interval, differs := range map[string]bool{`, "interval": 15`: false, `, "interval": 10`: true, `, "interval": 15, "port": 1`: true, "": true} {
		if got := Across(plan("dev", `, "interval": 15`), plan("prod", interval), "dev", "prod"); (len(got) > 0) != differs {
			t.Errorf("%q: got %+v", interval, got)
		}
	}
}

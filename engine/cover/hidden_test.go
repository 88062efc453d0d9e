package cover

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/plans/terraform"
)

var serverKey = terraform.Key("the key of a server")

// concealed is planned for a reader of a secret, in which every value but an ID has one exposure. An ID is hidden
// if it starts with "hunter".
func concealed(t *testing.T, text string, exposure terraform.Exposure, key terraform.Key, volatile ...string) Side {
	t.Helper()
	raw, err := digest.Decode([]byte("{" + text + "}"))
	if err != nil {
		t.Fatal(err)
	}
	raw = terraform.Volatile(raw, volatile)
	shown := terraform.Conceal(raw, terraform.Exposures{
		Attribute: func(resource digest.Value, name string) terraform.Exposure {
			if name != "id" {
				return exposure
			}
			if id, _ := resource.Get("change").Get("before").Get("id").Text(); strings.HasPrefix(id, "hunter") {
				return terraform.BothExposed
			}
			return terraform.NotExposed
		},
		Output: func(string) terraform.Exposure { return exposure },
	})
	p, err := terraform.Part(net, shown, terraform.Options{})
	if err != nil {
		t.Fatal(err)
	}
	p.Member.PlanDigest = planned(t, text, volatile...).Doc.Members[0].PlanDigest
	evidence := terraform.EvidenceOf(raw, shown, volatile, nil)
	evidence.AddComputed(raw, digest.Value{}, volatile)
	evidence.AddHashes(raw, shown, volatile, net, key)
	s := side(t, p)
	stored, err := json.Marshal(map[string]*terraform.Evidence{net: evidence})
	if err == nil {
		err = json.Unmarshal(stored, &s.Evidence)
	}
	if all := string(stored) + string(s.Doc.JSON()); err != nil || strings.Contains(all, "hunter") {
		t.Fatalf("the ledger would get %s, %v", all, err)
	}
	return s
}

func updated(before, after string) string {
	return resource("update", `{"id": "i", "n": `+before+`}`, `{"id": "i", "n": `+after+`}`, "{}")
}

func TestHiddenValuesAreCompared(t *testing.T) {
	t.Parallel()
	const old, both = terraform.OldExposed, terraform.BothExposed
	deleted := func(values string) string { return resource("delete", values, "null", "{}") }
	marked := func(before string) string {
		return strings.Replace(updated(before, `"hunter2"`), `"before"`, `"after_sensitive": {"n": true}, "before"`, 1)
	}
	inRegion := func(region string) string { return deleted(`{"id": "i", "region": "` + region + `"}`) }
	for name, c := range map[string]struct {
		approved, fresh, reason string
		exposure                terraform.Exposure
		volatile                []string
	}{
		"the same":            {updated(`"hunter1"`, `"hunter2"`), updated(`"hunter1"`, `"hunter2"`), "", both, nil},
		"another old value":   {updated(`"hunter1"`, `"hunter2"`), updated(`"hunter7"`, `"hunter2"`), "the old value of `n` is hidden, and is not", both, nil},
		"another new value":   {updated(`"hunter1"`, `"hunter2"`), updated(`"hunter1"`, `"hunter3"`), "the new value of `n` is hidden, and is not", both, nil},
		"set by hand":         {updated("null", `"hunter2"`), updated(`"hunter7"`, `"hunter2"`), "the old value of `n`", both, nil},
		"only the old hidden": {updated(`"hunter1"`, "2"), updated(`"hunter1"`, "2"), "", old, nil},
		"its old differs":     {updated(`"hunter1"`, "2"), updated(`"hunter7"`, "2"), "the old value of `n`", old, nil},
		"its new differs":     {updated(`"hunter1"`, "2"), updated(`"hunter1"`, "3"), "`n` is 3 now, 2 was approved", old, nil},
		"a removed key":       {updated(`{"hunter1": 1}`, "{}"), updated(`{"hunter7": 1}`, "{}"), "the old value of `n`", old, nil},
		"a rounded number":    {updated("9007199254740993", "2"), updated("9007199254740995", "2"), "the old value of `n`", old, nil},
		"unknown before":      {created("null", "true"), created(`"hunter2"`, "false"), "", both, nil},
		"unknown now":         {created(`"hunter2"`, "false"), created("null", "true"), "the new value of `n`", both, nil},
		"beside an unknown":   {created(`["hunter1", null]`, "[false, true]"), created(`["hunter7", null]`, "[false, true]"), "the new value of `n`", both, nil},
		"no longer set":       {created(`"hunter2"`, "false"), created("null", "false"), "`n` is not set now", both, nil},
		"a volatile part":     {updated(`{"a": "hunter1", "t": 1}`, `{"a": "hunter2", "t": 2}`), updated(`{"a": "hunter1", "t": 3}`, `{"a": "hunter2", "t": 4}`), "", both, []string{"a.x.n.t"}},
		"Terraform's mark":    {marked(`"hunter1"`), marked(`"hunter7"`), "", both, nil},
		"the same object":     {deleted(`{"id": "hunter1"}`), deleted(`{"id": "hunter1"}`), "", both, nil},
		"another object":      {deleted(`{"id": "hunter1"}`), deleted(`{"id": "hunter7"}`), "the identity of the object", both, nil},
		"one without an ID":   {deleted(`{"n": "hunter1"}`), deleted(`{"n": "hunter7"}`), "the identity of the object", old, nil},
		"another region":      {inRegion("hunter1"), inRegion("hunter7"), "the region", both, nil},
		"the same output":     {output("1", `"hunter2"`, "false"), output("1", `"hunter2"`, "false"), "", both, nil},
		"another output":      {output("1", `"hunter2"`, "false"), output("1", `"hunter7"`, "false"), "the new value of `output.o`", both, nil},
		"an unknown output":   {output("1", "null", "true"), output("1", `"hunter7"`, "false"), "", both, nil},
		"a shown output":      {output(`"hunter1"`, "2", "false"), output(`"hunter1"`, "3", "false"), "`output.o` is 3 now", old, nil},
		"the same action":     {action(`{"to": "hunter1"}`, "{}"), action(`{"to": "hunter1"}`, "{}"), "", both, nil},
		"another action":      {action(`{"to": "hunter1"}`, "{}"), action(`{"to": "hunter7"}`, "{}"), "the new value of `to`", both, nil},
	} {
		approved := concealed(t, c.approved, c.exposure, serverKey, c.volatile...)
		fresh := distinct(t, concealed(t, c.fresh, c.exposure, serverKey, c.volatile...), "b")
		if ok, reason := PlanCoveredBy(approved, fresh, net); ok != (c.reason == "") || !strings.Contains(reason, c.reason) {
			t.Errorf("%s: covered %v: %s", name, ok, reason)
		}
		keyless := concealed(t, c.fresh, c.exposure, nil, c.volatile...)
		if ok, _ := PlanCoveredBy(concealed(t, c.approved, c.exposure, nil, c.volatile...), keyless, net); ok && c.reason != "" {
			t.Errorf("%s: it is covered without a key", name)
		}
		if !UnderApproval(keyless, keyless.Hash(), nil).Complete() {
			t.Errorf("%s: without a key, an approval of the plan itself does not cover it", name)
		}
	}
}

func TestHiddenValuesWithoutOneKey(t *testing.T) {
	t.Parallel()
	text := updated(`"hunter1"`, `"hunter2"`)
	with := func(key terraform.Key) Side { return concealed(t, text, terraform.BothExposed, key) }
	released := with(nil) // hid every value, and hashed none
	released.Evidence[net].Hashed = nil
	for name, c := range map[string]struct {
		approved, fresh Side
		reason          string
	}{
		"no key":             {with(nil), with(nil), "CHANT_COMPARE_KEY"},
		"applied in CI":      {with(serverKey), with(nil), "CHANT_COMPARE_KEY"},
		"planned in CI":      {with(nil), with(serverKey), "cannot be compared"},
		"another key":        {with(terraform.Key("lost")), with(serverKey), "cannot be compared"},
		"an earlier release": {released, with(serverKey), "its value was not seen"},
	} {
		if ok, reason := PlanCoveredBy(c.approved, c.fresh, net); !ok {
			t.Errorf("%s: the same plan is not covered: %s", name, reason)
		}
		if ok, reason := PlanCoveredBy(c.approved, distinct(t, c.fresh, "b"), net); ok || !strings.Contains(reason, c.reason) {
			t.Errorf("%s: another plan is covered %v: %s", name, ok, reason)
		}
	}
}

func TestTheLedgerHasNoUnkeyedHashOfAHiddenValue(t *testing.T) {
	t.Parallel()
	for _, values := range []string{`{"id": "hunter%d"}`, `{"n": "hunter%d"}`} {
		evidence := func(n int) string {
			return concealed(t, resource("delete", fmt.Sprintf(values, n), "null", "{}"), terraform.BothExposed, nil).Hash()
		}
		if evidence(1) != evidence(2) {
			t.Errorf("without a key, the evidence depends on %s", values)
		}
	}
}

func TestAHiddenOldValueFollowsAnAppliedMerge(t *testing.T) {
	t.Parallel()
	of := func(text string) Side { return concealed(t, text, terraform.OldExposed, serverKey) }
	create := func(n string) string { return resource("create", "null", `{"n": `+n+`}`, `{"id": true}`) }
	ofHidden := func(id string) string {
		return resource("update", `{"id": "`+id+`", "n": 2}`, `{"id": "`+id+`", "n": 3}`, "{}")
	}
	for name, c := range map[string]struct {
		first, approved, fresh string
		covered                bool
	}{
		"the rest of an update":        {updated("1", "2"), updated("1", "3"), updated("2", "3"), true},
		"from a value that nobody set": {updated("1", "2"), updated("1", "3"), updated("7", "3"), false},
		"a merge that it did not show": {updated("0", "2"), updated("1", "3"), updated("2", "3"), false},
		"the rest of a creation":       {create("2"), create("3"), ofHidden("hunter1"), true},
		"another object":               {create("2"), create("3"), ofHidden("hunter7"), false},
	} {
		m := Merge{PR: 2, Side: of(c.approved), Applied: func(string) []Applied {
			return []Applied{{Side: of(c.first), Created: map[string]string{"a.x": serverKey.Hash(terraform.ObjectHash("a.x", "hunter1"))}}}
		}}
		if v := Decide([]Merge{m}, of(c.fresh), nil).Members[0]; (v.Status == Covered) != c.covered {
			t.Errorf("%s: %s %s", name, v.Status, v.Reason)
		}
	}
}

func TestInputsThatNoPlanShows(t *testing.T) {
	t.Parallel()
	with := func(in terraform.Input, atGate bool) Side {
		s := planned(t, created("1", "false"))
		in.Name = "net.v"
		s.Evidence[net].Inputs = []terraform.Input{in}
		s.Evidence[net].AtGate = atGate
		return s
	}
	used := func(hash string) Side { return with(terraform.Input{Hash: hash, UsedBy: "a provisioner"}, false) }
	unused := func(hash string) Side { return with(terraform.Input{Hash: hash}, false) }
	unknown := with(terraform.Input{Unknown: true, UsedBy: "a provisioner"}, false)
	atGate := with(terraform.Input{UsedBy: "a provisioner"}, true)
	const blue, green = "sha256:b", "sha256:g"
	for name, c := range map[string]struct {
		approved, fresh Side
		reason          string
	}{
		"the same":                   {used(blue), used(blue), ""},
		"another":                    {used(blue), used(green), "`net.v` reaches a provisioner, and has another value"},
		"another secret":             {used("b"), used("g"), "has another value"},
		"nothing runs with it":       {used(blue), unused(green), ""},
		"an earlier release":         {planned(t, created("1", "false")), used(blue), "does not record its value"},
		"unknown in a group":         {unknown, used(green), ""},
		"unknown now":                {used(blue), unknown, "known only after apply"},
		"no key, pull request":       {used(""), used(""), ""},
		"no key, after the merge":    {used(""), atGate, "CHANT_COMPARE_KEY"},
		"no key, planned by server":  {used("b"), atGate, "CHANT_COMPARE_KEY"},
		"no key, approved at a gate": {atGate, atGate, ""},
		"a key only now":             {used(""), used("b"), "cannot be compared"},
	} {
		if ok, reason := PlanCoveredBy(c.approved, c.fresh, net); ok != (c.reason == "") || !strings.Contains(reason, c.reason) {
			t.Errorf("%s: covered %v: %s", name, ok, reason)
		}
	}
	if used("").Hash() == atGate.Hash() || used(blue).Hash() == used(green).Hash() {
		t.Error("an approval's hash does not name the inputs")
	}
	upstream := History{Others: []Other{{Approved: unused(green).Doc, Evidence: unused(green).Evidence[net], Pending: true}}}
	m := Merge{PR: 2, Side: used(blue), History: map[string]History{net: upstream}}
	if v := Decide([]Merge{m}, used(green), nil).Members[0]; v.Status != Covered {
		t.Errorf("a value that another approved plan had: %s", v.Reason)
	}
}

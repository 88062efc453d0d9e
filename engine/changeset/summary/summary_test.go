package summary

import (
	"encoding/json"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/digest"
)

func readVector[T any](t *testing.T, name string) (vector T) {
	t.Helper()
	data, err := os.ReadFile("testdata/" + name + ".json")
	if err == nil {
		err = json.Unmarshal(data, &vector)
	}
	if err != nil {
		t.Fatal(err)
	}
	return vector
}

func value(t *testing.T, text string) digest.Value {
	t.Helper()
	v, err := digest.Decode([]byte(text))
	if err != nil {
		t.Fatal(err)
	}
	return v
}

func TestPublishedSummaries(t *testing.T) {
	t.Parallel()
	for _, name := range []string{"summary-01-mixed", "summary-03-thirty"} {
		v := readVector[struct {
			Document        *changeset.Document
			ExpectedSummary digest.Value
		}](t, name)
		for range 2 { // the order of entries does not matter
			text, _ := json.Marshal(Of(v.Document))
			if got := value(t, string(text)); !got.Equal(v.ExpectedSummary) {
				t.Errorf("%s (-want +got):\n%s", name, cmp.Diff(v.ExpectedSummary.String(), got.String()))
			}
			slices.Reverse(v.Document.Entries)
		}
	}
}

func TestPublishedAddresses(t *testing.T) {
	t.Parallel()
	v := readVector[struct {
		Cases []struct {
			Address, Marker string
			Split           struct {
				Bare string
				Keys []string
			}
		}
	}](t, "summary-06-addresses")
	if len(v.Cases) == 0 {
		t.Fatal("no cases")
	}
	for _, c := range v.Cases {
		if bare, keys := splitKeys(c.Address); bare != c.Split.Bare || !slices.Equal(keys, c.Split.Keys) || marker(c.Address) != c.Marker {
			t.Errorf("%s: got %s, %q, %s; want %+v", c.Address, bare, keys, marker(c.Address), c)
		}
	}
}

func update(t *testing.T, member, address, after string) changeset.Entry {
	t.Helper()
	return changeset.Entry{
		Member: member, Address: address, Type: "t", Action: changeset.Update,
		Attributes: []changeset.Attribute{{Path: "v", After: value(t, after)}},
	}
}

func layout(s Summary) string {
	var groups []string
	for _, g := range s.Groups {
		groups = append(groups, strings.Join(g.Units, " "))
	}
	return strings.Join(groups, " | ")
}

func TestWhatCountsAsTheSameChange(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		addresses, values [2]string
		same              bool
	}{
		{[2]string{"t.n[0]", `t.n["x"]`}, [2]string{"1", "1.0"}, true},
		{[2]string{"module.eu_one.t.eu-one", "module.b.t.us-two"}, [2]string{"1", "1"}, false},
		{[2]string{"module.eu_one.t.eu-one", "module.us_two.t.us-two"}, [2]string{"1", "1"}, true},
		{[2]string{"eu_one.n", "us_two.n"}, [2]string{"1", "1"}, false},
		{[2]string{"t.n", "t.n"}, [2]string{`["logs-eu-one"]`, `["logs-us-two"]`}, true},
		{[2]string{"t.n", "t.n"}, [2]string{`"xeu-one"`, `"xus-two"`}, false},
		{[2]string{"t.n", "t.n"}, [2]string{`{"eu-one":1}`, `{"us-two":1}`}, false},
		{[2]string{"t.n", "t.n"}, [2]string{`"x-e1"`, `"x-e2"`}, true},
		{[2]string{"t.n", "t.n"}, [2]string{`"x.e1"`, `"x.e2"`}, false},
		{[2]string{"t.n", "t.n"}, [2]string{`{"tofu-estate":"e1"}`, `{"tofu-estate":"e2"}`}, true},
		{[2]string{"t.n[1]", "t.n[2]"}, [2]string{`{"tofu-address":"t.","tofu-address-2":"n:1"}`, `{"tofu-address":"t","tofu-address-2":".n:2"}`}, true},
		{[2]string{"t.n[1]", "t.n[2]"}, [2]string{`{"tofu-address":"t.n:1"}`, `{"tofu-address":"t.n:1"}`}, false},
		{[2]string{"t.n", "t.n"}, [2]string{"12345678901234567890", "12345678901234567891"}, false},
	} {
		s := Of(&changeset.Document{
			Members: []changeset.Member{{Member: "envs/eu-one", Scope: "e1"}, {Member: "envs/us-two/", Scope: "e2"}},
			Entries: []changeset.Entry{update(t, "envs/eu-one", c.addresses[0], c.values[0]), update(t, "envs/us-two/", c.addresses[1], c.values[1])},
		})
		if (len(s.Groups) == 1) != c.same {
			t.Errorf("%v: groups %s", c, layout(s))
		}
	}
}

func TestOneMemberIsGroupedByInstance(t *testing.T) {
	t.Parallel()
	doc := &changeset.Document{
		Members:     []changeset.Member{{Member: "m"}},
		Entries:     []changeset.Entry{{Member: "m", Address: "t.idle", Action: changeset.NoOp}, update(t, "m", `t.n["odd"]`, `"other"`), update(t, "m", "t.a", "1")},
		SideEffects: []changeset.SideEffect{{Member: "m", Address: "action.x.y", Type: "x", Trigger: `t.n["web"]`}},
	}
	for _, key := range []string{"api", "cdn", "web"} {
		doc.Entries = append(doc.Entries, update(t, "m", fmt.Sprintf("t.n[%q]", key), `"logs-`+key+`"`))
	}
	s := Of(doc)
	if want := `t.a | t.n["api"] t.n["cdn"] | t.n["odd"] | t.n["web"]`; s.Unit != ByInstance || s.Units != 5 || layout(s) != want {
		t.Fatalf("%d of %s: %s; want %s", s.Units, s.Unit, layout(s), want)
	}
	if odd := s.Groups[2]; s.Groups[0].Outlier || !odd.Outlier || odd.Resource != "t.n" || odd.Changes[0].DiffersFrom != s.Groups[1].ID || len(s.Groups[3].SideEffects) != 1 {
		t.Errorf("groups: %+v", s.Groups)
	}
}

func TestProvisionalMembersAreNeverGroupedWithRealOnes(t *testing.T) {
	t.Parallel()
	doc := &changeset.Document{
		Members: []changeset.Member{{Member: "a", Provisional: true}, {Member: "b", Provisional: true}, {Member: "c", Provisional: true}, {Member: "d"}},
		Entries: []changeset.Entry{update(t, "a", "t.n", "1"), update(t, "b", "t.n", "1"), update(t, "c", "t.n", "1"), update(t, "c", "t.o", "1"), update(t, "d", "t.n", "1")},
	}
	s := Of(doc)
	if layout(s) != "d | a b | c" {
		t.Fatal(layout(s))
	}
	if planned, preview := s.Groups[0], s.Groups[1]; planned.Outlier || planned.Provisional || !preview.Provisional || planned.ID == preview.ID || s.Groups[2].Extends != preview.ID {
		t.Errorf("groups: %+v", s.Groups)
	}
}

package standin

import (
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/chant-bot/chant/engine/digest"
)

// value decodes JSON. An empty text is an absent value.
func value(t *testing.T, text string) digest.Value {
	t.Helper()
	if text == "" {
		return digest.Value{}
	}
	v, err := digest.Decode([]byte(text))
	if err != nil {
		t.Fatal(err)
	}
	return v
}

func TestMake(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct{ output, after, unknown, before, beforeType, prefix, wantType string }{
		"a new output":   {unknown: "true", prefix: `"known-after-apply-`, wantType: `"string"`},
		"a number":       {unknown: "true", before: "5432", prefix: "4", wantType: `"number"`},
		"an address":     {unknown: "true", before: `"10.0.0.7"`, prefix: `"240.`, wantType: `"string"`},
		"an ARN":         {unknown: "true", before: `"arn:aws:s3:::logs"`, prefix: `"arn:aws:iam::000000000000:`, wantType: `"string"`},
		"a new ARN":      {output: "role_arn", unknown: "true", prefix: `"arn:aws:`, wantType: `"string"`},
		"a set":          {after: `["a",null]`, unknown: "[false,true]", before: `["a"]`, beforeType: `["set","string"]`, prefix: `["a","known`, wantType: `["set","string"]`},
		"a tuple":        {after: `[1,null]`, unknown: "[false,true]", beforeType: `["tuple",["number"]]`, prefix: `[1,4`, wantType: `["tuple",["number","number"]]`},
		"a map":          {after: `{"a":1,"b":null}`, unknown: `{"b":true}`, before: `{"a":1}`, beforeType: `["map","number"]`, prefix: `{"a":1,"b":4`, wantType: `["map","number"]`},
		"an object":      {after: `{"id":null,"on":true}`, unknown: `{"id":true}`, prefix: `{"id":"known`, wantType: `["object",{"id":"string","on":"bool"}]`},
		"a bool":         {unknown: "true", before: "true"},
		"a whole list":   {unknown: "true", before: `["a"]`},
		"a known output": {after: `"a"`},
	} {
		o := Output{Name: "net." + c.output, After: value(t, c.after), Unknown: value(t, c.unknown), Before: value(t, c.before), BeforeType: value(t, c.beforeType)}
		got, ok := Make(o, Shown)
		if ok != (c.prefix != "") {
			t.Errorf("%s: ok is %t", name, ok)
		}
		if !ok {
			continue
		}
		if !strings.HasPrefix(got.Value.String(), c.prefix) || !got.Type.Equal(value(t, c.wantType)) {
			t.Errorf("%s: got %s of type %s, want %s... of type %s", name, got.Value, got.Type, c.prefix, c.wantType)
		}
		if control, _ := Make(o, Control); got.StandIns.In(control.Value) || control.StandIns.In(got.Value) {
			t.Errorf("%s: %s and %s share a stand-in", name, got.Value, control.Value)
		}
	}
}

var standIns = Set{digest.StringOf("<1>"), digest.StringOf("<2>"), digest.IntOf(40001)}

func TestHide(t *testing.T) {
	t.Parallel()
	for _, c := range [][4]string{
		{`{"a":"x <1>","b":"y"}`, `{"id":true}`, `{"a":null,"b":"y"}`, `{"a":true,"id":true}`},
		{`["a",40001,"port 40001","id-a40001"]`, ``, `["a",null,null,"id-a40001"]`, `[false,true,true,false]`},
		{`{"tags":{"<2>":"x"}}`, `{}`, `{"tags":null}`, `{"tags":true}`},
	} {
		shown, unknown := standIns.Hide(value(t, c[0]), value(t, c[1]))
		if !shown.Equal(value(t, c[2])) || !unknown.Equal(value(t, c[3])) {
			t.Errorf("Hide(%s) = %s, %s; want %s, %s", c[0], shown, unknown, c[2], c[3])
		}
	}
}

func TestShow(t *testing.T) {
	t.Parallel()
	for _, c := range [][4]string{
		{`"allow * on <1>, <2>"`, ``, `"allow * on (known after apply), (known after apply)"`, `false`},
		{`["<1>",40001,"port 40001","id-a40001"]`, ``, `[null,null,"port (known after apply)","id-a40001"]`, `[true,true,false,false]`},
		{`{"id":null,"tags":{"<2>":"x"}}`, `{"id":true}`, `{"id":null,"tags":{"<2>":"x"}}`, `{"id":true,"tags":{}}`},
	} {
		shown, unknown := standIns.Show(value(t, c[0]), value(t, c[1]))
		if !shown.Equal(value(t, c[2])) || !unknown.Equal(value(t, c[3])) {
			t.Errorf("Show(%s) = %s, %s; want %s, %s", c[0], shown, unknown, c[2], c[3])
		}
	}
}

func TestBind(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct{ template, actual, filled string }{
		"a list":                    {`["a","<1>"]`, `["a","b"]`, `"b <2> 40001"`},
		"a set":                     {`["m","<1>"]`, `["b","m"]`, `"b <2> 40001"`},
		"a map":                     {`{"x":"<2>","y":40001}`, `{"x":"c","y":80}`, `"<1> c 80"`},
		"a value like a stand-in":   {`["<1>","<2>"]`, `["<2>","c"]`, `"<2> c 40001"`},
		"another known part":        {`["a","<1>"]`, `["x","b"]`, ``},
		"one more item":             {`["<1>"]`, `["a","b"]`, ``},
		"another key":               {`{"x":"<1>"}`, `{"y":"b"}`, ``},
		"another type":              {`"<1>"`, `["b"]`, ``},
		"no value":                  {`{"x":"<1>"}`, `{"x":null}`, ``},
		"two values for a stand-in": {`["<1>","<1>"]`, `["a","b"]`, ``},
	} {
		b := Bindings{}
		bound := standIns.Bind(b, value(t, c.template), value(t, c.actual))
		if bound != (c.filled != "") {
			t.Errorf("%s: bound is %t", name, bound)
		}
		if got := b.Fill(digest.StringOf("<1> <2> 40001")); bound && !got.Equal(value(t, c.filled)) {
			t.Errorf("%s: got %s, want %s", name, got, c.filled)
		}
	}
}

func TestFillingATemplateGivesTheRealOutput(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(t *rapid.T) {
		texts := rapid.SliceOfN(rapid.String(), 1, 6).Draw(t, "texts")
		var actual, after, unknown []digest.Value
		for i, text := range texts {
			isUnknown := i == 0 || rapid.Bool().Draw(t, "unknown")
			actual = append(actual, digest.StringOf(text))
			after = append(after, digest.StringOf(text))
			unknown = append(unknown, digest.BoolOf(isUnknown))
			if isUnknown {
				after[i] = digest.NullValue()
			}
		}
		template, ok := Make(Output{Name: "net.ids", After: digest.ArrayOf(after...), Unknown: digest.ArrayOf(unknown...)}, Shown)
		b := Bindings{}
		if !ok || !template.StandIns.Bind(b, template.Value, digest.ArrayOf(actual...)) {
			t.Fatalf("%s does not bind", template.Value)
		}
		if got := itemsOf(b.Fill(template.Value)); !slices.EqualFunc(got, actual, digest.Equal) {
			t.Fatalf("got %s, want %s", got, actual)
		}
	})
}

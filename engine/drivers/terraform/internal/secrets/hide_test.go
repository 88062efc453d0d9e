package secrets

import (
	"encoding/base64"
	"encoding/json"
	"fmt"
	"net/url"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/digest"
	plans "github.com/chant-bot/chant/engine/plans/terraform"
)

type fataler interface {
	Helper()
	Fatal(args ...any)
}

func decode(t fataler, text string) digest.Value {
	t.Helper()
	v, err := digest.Decode([]byte(text))
	if err != nil {
		t.Fatal(err, text)
	}
	return v
}

// stored is all that chant derives from the values of a plan.
type stored struct {
	Part     changeset.Part  `json:"part"`
	Details  plans.Details   `json:"details"`
	Evidence *plans.Evidence `json:"evidence"`
}

func storedOf(t fataler, plan digest.Value) (s stored, text string) {
	t.Helper()
	known := InPlan(plan)
	plan, _ = Hide(plan, append(known, Former(plan, known)...))
	part, err := plans.Part("net", plan, plans.Options{})
	if err != nil {
		t.Fatal(err)
	}
	s = stored{Part: part, Details: plans.DetailsOf(plan, nil), Evidence: plans.EvidenceOf(plan, plan, nil, nil)}
	data, err := json.Marshal(s)
	if err != nil {
		t.Fatal(err)
	}
	return s, string(data)
}

func TestOnlyTheCopyIsReplaced(t *testing.T) {
	t.Parallel()
	const marked = `["123456789012", "210987654321", "password", 86400000, "4711", true, "line one\n\nline two\n"]`
	for name, tt := range map[string]struct{ before, after, more, want string }{
		"inside a policy":      {`"read"`, `"arn:aws:iam::123456789012:root may write"`, "", `"read" -> "arn:aws:iam::(sensitive):root may write"`},
		"one for another":      {`"a 123456789012"`, `"a 210987654321"`, "", `"a (old sensitive)" -> "a (sensitive)"`},
		"rotated upstream":     {`["a=retired-value;b","retired-value!"]`, `["a=123456789012;b"]`, "", `["a=(old sensitive);b","(old sensitive)!"] -> ["a=(sensitive);b"]`},
		"two rotated":          {`"retired-one/retired-two"`, `"123456789012/210987654321"`, "", `"(old sensitive)/(old sensitive 2)" -> "(sensitive)/(sensitive 2)"`},
		"text beside a copy":   {`"123456789012 may read"`, `"123456789012"`, "", `"(sensitive) may read" -> "(sensitive)"`},
		"other text around it": {`"a=some-literal;b"`, `"a=123456789012;c"`, "", `"a=some-literal;b" -> "a=(sensitive);c"`},
		"in a YAML block":      {`""`, `"k: |\n    line one\n\n    line two\nh: 1"`, "", `"" -> "k: |\n    (sensitive)\nh: 1"`},
		"indented":             {`""`, `"k line one\n  \n  line two\n  "`, "", `"" -> "k (sensitive)\n  "`},
		"swapped":              {`["123456789012","210987654321"]`, `["210987654321","123456789012"]`, "", `["(sensitive 2)","(sensitive)"] -> ["(sensitive)","(sensitive 2)"]`},
		"a key":                {`{}`, `{"account-123456789012":1}`, "", `{} -> {"account-(sensitive)":1}`},
		"an attribute's name":  {`{}`, `{"password":1}`, "", `{} -> {"password":1}`},
		"a number":             {`1`, `[86400000,"86400000",123456789012]`, "", `1 -> [86400000,"86400000",123456789012]`},
		"short, elsewhere":     {`"a"`, `["4711","true"]`, "", `"a" -> ["4711","true"]`},
		"short, same resource": {`"a"`, `["pin","spin"]`, `,"code":"pin"},"after_sensitive":{"code":true`, `"a" -> ["(sensitive)","spin"]`},
		"a false placeholder":  {`"(sensitive)"`, `"123456789012"`, "", "sensitive"},
		"colliding keys":       {`{}`, `{"(sensitive)":1,"123456789012":2}`, "", "sensitive"},
	} {
		s, _ := storedOf(t, decode(t, `{"resource_changes":[
			{"address":"a.b","change":{"actions":["update"],"before":{"v":`+tt.before+`},"after":{"v":`+tt.after+tt.more+`}}},
			{"address":"a.c","change":{"actions":["no-op"],"after":{"v":`+marked+`},"after_sensitive":{"v":true}}}]}`))
		written := s.Part.Entries[0].Attributes
		a := written[len(written)-1]
		got := fmt.Sprint(a.Before, " -> ", a.After)
		if a.Sensitive {
			got = "sensitive"
		}
		if got != tt.want {
			t.Errorf("%s: got %s, want %s", name, got, tt.want)
		}
	}
}

func TestObjectsWhoseIDIsASecretStillDiffer(t *testing.T) {
	t.Parallel()
	object := func(id, zone string) string {
		s, _ := storedOf(t, decode(t, `{"resource_changes":[{"address":"a.b","change":{"actions":["delete"],
			"before":{"id":"`+id+`","name":"correct-horse","zone":"`+zone+`"},"before_sensitive":{"name":true}}}]}`))
		return s.Evidence.Resources[0].Object
	}
	if got := object("correct-horse-7", "a"); got != "(sensitive)-7" {
		t.Errorf("the object is %s", got)
	}
	if a, b := object("correct-horse", "a"), object("correct-horse", "b"); a == b {
		t.Errorf("both objects are %s", a)
	}
}

func TestSecretsOfAStateFile(t *testing.T) {
	t.Parallel()
	state := decode(t, `{"outputs":{"open":{"value":"no"},"closed":{"value":{"k":"output"},"sensitive":true}},"resources":[{"instances":[{
		"attributes":{"id":"no","result":"plain","tags":{"A":"no","B":"tag"},"input":{"value":{"a":["no","item"]},"type":["object",{}]}},
		"sensitive_attributes":[
			[{"type":"get_attr","value":"result"}],
			[{"type":"get_attr","value":"tags"},{"type":"index","value":{"value":"B","type":"string"}}],
			[{"type":"get_attr","value":"input"},{"type":"get_attr","value":"a"},{"type":"index","value":{"value":1,"type":"number"}}]]}]}]}`)
	if got, want := Texts(InState(state)), []string{"output", "plain", "tag", "item"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

// sources are the places in which a plan can mark the value %s.
var sources = []string{
	`"variables":{"v":{"value":%s}},"configuration":{"root_module":{"variables":{"v":{"sensitive":true}}}}`,
	`"configuration":{"root_module":{"module_calls":{"m":{"expressions":{"v":{"constant_value":%s}},"module":{"variables":{"v":{"sensitive":true}}}}}}}`,
	`"prior_state":{"values":{"outputs":{"o":{"value":[%s],"sensitive":true}}}}`,
	`"prior_state":{"values":{"root_module":{"child_modules":[{"resources":[{"values":{"a":[{"b":%s}]},"sensitive_values":{"a":[{"b":true}]}}]}]}}}`,
	`"planned_values":{"root_module":{"resources":[{"values":{"a":{"k":%s}},"sensitive_values":{"a":true}}]}}`,
	`"resource_drift":[{"address":"c.d","change":{"before":{"a":%s},"before_sensitive":{"a":true}}}]`,
}

// places are those that show the unmarked value %[1]s, or the string %[2]s.
var places = []string{
	`"resource_changes":[{"address":"a.b","change":{"actions":["create"],"after":{"v":%[1]s}}}]`,
	`"resource_changes":[{"address":"a.b","change":{"actions":["update"],"before":{"v":%[1]s},"after":{"v":1}}}]`,
	`"resource_changes":[{"address":"a.b","change":{"actions":["update"],"before":{"name":%[2]s,"v":1},"after":{"name":%[2]s,"v":2}}}]`,
	`"resource_changes":[{"address":"a.b","change":{"actions":["delete"],"before":{"id":%[2]s,"tags":%[1]s}}}]`,
	`"resource_changes":[{"address":"a.b","change":{"actions":["delete","create"],"before":{"v":%[1]s},"after":{"v":%[1]s}}}]`,
	`"resource_changes":[{"address":"a.b","change":{"actions":["delete","create"],"before":{"v":{}},"after":{"v":{%[2]s:1}},"replace_paths":[["v",%[2]s]]}}]`,
	`"resource_changes":[{"address":"a.b","change":{"actions":["create"],"after":{"v":{"k":%[1]s}},"after_unknown":{"v":{%[2]s:true}}}}]`,
	`"resource_changes":[{"address":"a.b","change":{"actions":["create"],"after":{"v":{"k":%[1]s,"s":"x"}},"after_sensitive":{"v":{"s":true}}}}]`,
	`"resource_changes":[{"address":"a.b","change":{"actions":["read"],"after":{"v":%[1]s}}}]`,
	`"resource_changes":[{"address":"a.b","change":{"actions":["no-op"],"before":{"region":%[2]s},"after":{"region":%[2]s}}}]`,
	`"resource_changes":[{"address":"a.b","change":{"actions":["no-op"],"importing":{"id":%[2]s},"before":{"id":%[2]s},"after":{"id":%[2]s}}}]`,
	`"output_changes":{"o":{"actions":["update"],"before":%[2]s,"after":%[1]s}}`,
	`"action_invocations":[{"address":"action.a.b","config_values":{"v":%[1]s}}]`,
	`"checks":[{"status":"fail","instances":[{"status":"fail","problems":[{"message":%[2]s}]}]}]`,
}

func TestAPlantedSecretIsNeverStored(t *testing.T) {
	t.Parallel()
	quoted := func(text string) string { return digest.StringOf(text).String() }
	const shown = "Public-"
	rapid.Check(t, func(t *rapid.T) {
		core := rapid.StringMatching(`Q[A-Z0-9]{11}`).Draw(t, "core")
		secret := core + rapid.StringMatching(`[a-z"\\<&/ \n+é]{0,6}`).Draw(t, "tail")
		around := rapid.StringMatching(`[a-z:= ]{0,7}`)
		text := around.Draw(t, "before") + secret + around.Draw(t, "after")
		switch rapid.IntRange(0, 5).Draw(t, "encoding") {
		case 0:
			text = quoted(text)
		case 1:
			inner, err := json.Marshal(quoted(text))
			if err != nil {
				t.Fatal(err)
			}
			text = string(inner)
		case 2:
			text = base64.StdEncoding.EncodeToString([]byte(text))
		case 3:
			text = base64.RawURLEncoding.EncodeToString([]byte(text))
		case 4:
			text = url.QueryEscape(text)
		}
		copied := quoted(shown + text)
		value := copied
		for _, wrap := range rapid.SliceOfN(rapid.SampledFrom([]string{`[1,%s]`, `{"k":%s}`, `{` + strings.ReplaceAll(copied, "%", "%%") + `:%s}`}), 0, 3).Draw(t, "nesting") {
			value = fmt.Sprintf(wrap, value)
		}
		source := fmt.Sprintf(rapid.SampledFrom(sources).Draw(t, "source"), quoted(secret))
		place := fmt.Sprintf(rapid.SampledFrom(places).Draw(t, "place"), value, copied)

		_, got := storedOf(t, decode(t, "{"+source+","+place+"}"))
		if !strings.Contains(got, shown) {
			t.Fatalf("the text around the secret is hidden too: %s", got)
		}
		for _, leak := range []string{core, inBase64(core)[2], inBase64(core)[3], inBase64(core)[4]} {
			if strings.Contains(got, leak) {
				t.Fatalf("%s is stored: %s", leak, got)
			}
		}
	})
}

// The time for a resource should not depend on their number, although each has its own secret.
func BenchmarkHide(b *testing.B) {
	for _, n := range []int{500, 5000} {
		changes := make([]string, n)
		for i := range changes {
			changes[i] = fmt.Sprintf(`{"address":"a.b[%[1]d]","change":{"actions":["create"],"after":{"key":"secret-%08[1]d","url":"https://example.com/secret-%08[1]d/"},"after_sensitive":{"key":true}}}`, i)
		}
		plan := decode(b, `{"resource_changes":[`+strings.Join(changes, ",")+`]}`)
		b.Run(fmt.Sprint(n), func(b *testing.B) {
			for b.Loop() {
				Hide(plan, InPlan(plan))
			}
			b.ReportMetric(float64(b.Elapsed().Nanoseconds())/float64(b.N*n), "ns/resource")
		})
	}
}

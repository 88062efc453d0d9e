//go:build e2e || soak

package main

import (
	"bytes"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/chant-bot/chant/app/cli"
	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/digest"
)

// The test vectors are stored with the packages that they test. These tests run the command line on the same vectors.
const (
	digestVectors    = "../../engine/digest/testdata/digest-*.json"
	changeSetVectors = "../../engine/changeset/testdata/changeset-*.json"
	terraformVectors = "../../engine/plans/terraform/testdata/terraform-*.json"
	adapterVectors   = "../../engine/plans/*/testdata/adapter-*.json"
	rawPlan          = "../../engine/plans/terraform/testdata/rawplan-01-terraform-1.11.4.show.json"
)

// command runs one command line in this process.
func command(t *testing.T, stdin []byte, args ...string) (code int, stdout, stderr string) {
	t.Helper()
	var out, errs bytes.Buffer
	code = execute(t.Context(), args, &cli.Host{
		Stdin: bytes.NewReader(stdin), Stdout: &out, Stderr: &errs, Dir: t.TempDir(), Version: "test", Now: time.Now,
	})
	return code, out.String(), errs.String()
}

func vectors(t *testing.T, pattern string) map[string]digest.Value {
	t.Helper()
	files, err := filepath.Glob(pattern)
	if err != nil || len(files) == 0 {
		t.Fatalf("no vectors in %s: %v", pattern, err)
	}
	all := map[string]digest.Value{}
	for _, file := range files {
		all[strings.TrimSuffix(filepath.Base(file), ".json")] = readValue(t, file)
	}
	return all
}

func readValue(t *testing.T, file string) digest.Value {
	t.Helper()
	data, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	v, err := digest.Decode(data)
	if err != nil {
		// The only vector that is not valid JSON for chant tests a refusal, and is read as text.
		return digest.Value{}
	}
	return v
}

func textOf(t *testing.T, v digest.Value) []byte {
	t.Helper()
	text, err := v.MarshalJSON()
	if err != nil {
		t.Fatal(err)
	}
	return text
}

func decode(t *testing.T, text string) digest.Value {
	t.Helper()
	v, err := digest.Decode([]byte(text))
	if err != nil {
		t.Fatalf("%v in %q", err, text)
	}
	return v
}

func mustText(t *testing.T, v digest.Value) string {
	t.Helper()
	text, ok := v.Text()
	if !ok {
		t.Fatalf("no text but %s", v.Kind())
	}
	return text
}

func TestDigestPrintsThePublishedValues(t *testing.T) {
	t.Parallel()
	checked := 0
	for name, v := range vectors(t, digestVectors) {
		if v.Get("expected").IsAbsent() || v.Get("kind").IsAbsent() {
			continue // the undefined cases and the refused surrogate
		}
		code, out, errs := command(t, textOf(t, v.Get("subject")), "change-set", "digest", "--kind", mustText(t, v.Get("kind")), "-")
		if code != cli.Done {
			t.Errorf("%s: exit code %d: %s", name, code, errs)
			continue
		}
		checked++
		if got, want := mustText(t, decode(t, out).Get("digest")), mustText(t, v.Get("expected")); got != want {
			t.Errorf("%s: %s, want %s", name, got, want)
		}
	}
	if checked < 8 {
		t.Errorf("only %d vectors were checked", checked)
	}
}

func TestDigestRefusesWhatIsNoJSON(t *testing.T) {
	t.Parallel()
	for _, text := range []string{`{"a":1}{}`, `{"a":"\ud800"}`, `[1,`, `nope`} {
		if code, out, errs := command(t, []byte(text), "change-set", "digest", "--kind", "x", "-"); code != cli.Failed || out != "" || !strings.Contains(errs, "standard input") {
			t.Errorf("%s: exit code %d, %q, %q", text, code, out, errs)
		}
	}
}

func TestComposePrintsThePublishedDocuments(t *testing.T) {
	t.Parallel()
	for name, v := range vectors(t, changeSetVectors) {
		if v.Get("expectedDocument").IsAbsent() {
			continue
		}
		code, out, errs := command(t, textOf(t, v.Get("parts")), "change-set", "compose", "-")
		if code != cli.Done {
			t.Errorf("%s: exit code %d: %s", name, code, errs)
			continue
		}
		got, want := decode(t, out), v.Get("expectedDocument")
		for _, key := range []string{"digest", "members", "entries", "sideEffects", "summary"} {
			if !digest.Equal(got.Get(key), want.Get(key)) {
				t.Errorf("%s: %s is not as published", name, key)
			}
		}
		if code, out, _ := command(t, []byte(out), "change-set", "verify", "-"); code != cli.Done || !strings.Contains(out, `"verified": true`) {
			t.Errorf("%s: what was composed does not verify: %s", name, out)
		}
	}
}

func TestComposeRefusesWhatThePublishedAlgorithmRefuses(t *testing.T) {
	t.Parallel()
	cases := readValue(t, "../../engine/changeset/testdata/changeset-08-refusals.json").Get("cases")
	for i := range cases.Len() {
		c := cases.At(i)
		if code, out, errs := command(t, textOf(t, c.Get("parts")), "change-set", "compose", "-"); code != cli.Failed || out != "" || errs == "" {
			t.Errorf("%s: exit code %d, %q", mustText(t, c.Get("name")), code, out)
		}
	}
	if cases.Len() == 0 {
		t.Error("no cases")
	}
}

func TestPartPrintsThePublishedParts(t *testing.T) {
	t.Parallel()
	for name, v := range vectors(t, terraformVectors) {
		args := []string{"change-set", "part", "--member", mustText(t, v.Get("input").Get("member"))}
		for key, flag := range map[string]string{"planner": "--planner", "scope": "--scope", "nativeDigest": "--native-digest"} {
			if text, ok := v.Get("input").Get(key).Text(); ok {
				args = append(args, flag, text)
			}
		}
		plan := textOf(t, v.Get("showJson"))
		if string(plan) == "{}" { // the command refuses {}; a real empty plan gives the same part
			plan = []byte(`{"format_version":"1.2","planned_values":{}}`)
		}
		code, out, errs := command(t, plan, append(args, "-")...)
		if code != cli.Done {
			t.Errorf("%s: exit code %d: %s", name, code, errs)
			continue
		}
		got, want := decode(t, out), v.Get("expectedPart")
		if !digest.EqualAsDoubles(got.Get("entries"), want.Get("entries")) || !digest.EqualAsDoubles(got.Get("sideEffects"), want.Get("sideEffects")) {
			t.Errorf("%s: entries are not as published", name)
		}
		// terraform-06 holds a digest from before action invocations were in it.
		if !strings.HasPrefix(name, "terraform-06") && !digest.Equal(got.Get("member"), want.Get("member")) {
			t.Errorf("%s: the member is not as published:\n%s\n%s", name, textOf(t, got.Get("member")), textOf(t, want.Get("member")))
		}
	}
}

func TestPartReadsPlansOnly(t *testing.T) {
	t.Parallel()
	const plan = `{"planned_values":{}}`
	for input, want := range map[string]string{
		"\ufeff" + plan: "",
		"\xfe\xff\x00" + strings.Join(strings.Split(plan, ""), "\x00"): "",
		`{}`: "not a plan", `[]`: "not a plan", `{"format_version":"1.0"}`: "not a plan",
		`{"values":{}}`: "a state", `{"version":4,"lineage":"l"}`: "a state",
		"PK\x03\x04": "binary plan", `{"@level":"info"}` + "\n{}": "the log",
		`{"format_version":"2.0","planned_values":{}}`: "not supported",
	} {
		code, _, errs := command(t, []byte(input), "change-set", "part", "--member", "m", "-")
		if (code == cli.Done) != (want == "") || !strings.Contains(errs, want) {
			t.Errorf("%q: exit code %d, %q; want %q", input, code, errs, want)
		}
	}
}

func TestPartKeepsNumbersExact(t *testing.T) {
	t.Parallel()
	raw, err := os.ReadFile(rawPlan)
	if err != nil {
		t.Fatal(err)
	}
	code, out, errs := command(t, raw, "change-set", "part", "--member", "envs/prod", "--scope", "prod", "-")
	if code != cli.Done {
		t.Fatalf("exit code %d: %s", code, errs)
	}
	if !strings.Contains(out, "12345678901234567890") {
		t.Error("an integer beyond doubles lost its digits on the way out")
	}
}

func TestPartPrintsThePublishedPartsOfEveryAdapter(t *testing.T) {
	t.Parallel()
	all := vectors(t, adapterVectors)
	if len(all) != 5 {
		t.Errorf("%d vectors, want 5", len(all))
	}
	for name, v := range all {
		args, plan, want := []string{"--planner", "choudoufu-set"}, v.Get("document"), v.Get("expectedParts")
		if member, ok := v.Get("member").Text(); ok {
			planner := map[string]string{"lifecycle": "chant", "reconcile": "warden"}[strings.Split(name, "-")[1]]
			args, plan, want = []string{"--planner", planner, "--member", member}, v.Get("plan"), v.Get("expectedPart")
		}
		code, out, errs := command(t, textOf(t, plan), append([]string{"change-set", "part", "-"}, args...)...)
		if code != cli.Done || !digest.Equal(decode(t, out), want) {
			t.Errorf("%s: exit code %d, %s\n%s\nwant %s", name, code, errs, out, want)
		}
		if code, _, errs := command(t, []byte(out), "change-set", "compose", "-"); code != cli.Done {
			t.Errorf("%s: compose: exit code %d: %s", name, code, errs)
		}
	}
}

func TestChangeSetCommandsLocateBadInput(t *testing.T) {
	t.Parallel()
	const (
		chant  = "part --planner chant --member m"
		warden = "part --planner warden --member m"
		set    = "part --planner choudoufu-set"
		team   = `{"kind":"delete","resourceType":"team","key":"a"}`
		member = `{"member":"m","lexicon":"l","planner":"chant","status":"planned","planDigest":null,"holes":[]}`
		entry  = `{"member":"m","lexicon":"l","planner":"chant","address":"a","type":"t","action":"create","attributes":[]}`
		part   = `{"member":` + member + `,"entries":[]}`
	)
	head := `{"$schema":"` + changeset.Schema + `","contract":1,"digest":"jcs1-sha256:` + strings.Repeat("0", 64) + `",`
	for _, c := range []struct {
		args, input string
		code        int
		want        string
	}{
		{chant, `{"env":"e","entries":[{"name":"a","action":"noop"},{"name":"b","action":"drop"}]}`, 1, `entries[1].action is "drop"`},
		{chant, `{"env":"e","entries":[{"name":"a","action":"update","disruption":"rebuild"}]}`, 1, `entries[0].disruption is "rebuild"`},
		{chant, `{"env":"e","entries":[{"name":"a","action":"noop"},{"name":"a","action":"delete"}]}`, 1, `entries[1].name is "a", as in entries[0]`},
		{chant, `{"env":"e","entries":[{"name":"a","action":"update","deltas":[{"path":1}]}]}`, 1, "entries[0].deltas[0].path is of type number"},
		{chant, `{"env":"e","entries":{}}`, 1, "entries is of type object"},
		{chant, `{"org":"o","entries":[]}`, 1, "env is missing"},
		{chant, `[]`, 1, "the plan is of type array"},
		{warden, `[{"org":"o","entries":[{"kind":"archive"}]}]`, 1, `[0].entries[0].kind is "archive"`},
		{warden, `[{"org":"o","entries":[` + team + `]},{"org":"p","entries":[` + team + `]}]`, 1, "[0].entries[0] in o and [1].entries[0] in p both change team.a"},
		{warden, `{"resource_changes":[]}`, 1, "org is missing"},
		{set, `{"resource_changes":[]}`, 1, "roots is missing"},
		{set, `{"roots":[],"exit_code":1}`, 1, "exit_code is 1"},
		{set, `{"roots":[{"root":"a"},{"root":"a"}]}`, 1, `roots[1].root is "a", as in roots[0]`},
		{set, `{"roots":[{"root":"a","status":"planned","plan":{"resource_changes":[{"change":{"actions":["x"]}}]}}]}`, 1, "roots[0].plan is invalid: reading the choudoufu plan of a: resource_changes[0]"},
		{"part --member m", `{"roots":[]}`, 1, "--planner choudoufu-set?"},
		{"part --planner warden", `[]`, 2, "--member"},
		{set + " --member m", `{}`, 2, "remove --member"},
		{chant + " --scope s", `{}`, 2, "--scope"},
		{"part --member m --lexicon l", `{}`, 2, "--lexicon"},
		{"compose", "[" + part + "," + part + "]", 1, "member m twice, in standard input (part 0) and in standard input (part 1)"},
		{"compose", "[" + part + `,{"member":` + member + `,"entries":[` + strings.Replace(entry, "create", "drop", 1) + "]}]", 1, `part 1: entries[0]: action is "drop"`},
		{"compose", `{"member":` + member + `,"entries":[` + entry + "," + entry + "]}", 1, "standard input: member m has two entries at a"},
		{"verify", head + `"members":[` + member + "," + member + `],"entries":[]}`, 1, "members[0] and members[1]"},
		{"verify", head + `"members":[` + member + `],"entries":[]}`, 1, "standard input: the digest does not match the document"},
	} {
		code, _, errs := command(t, []byte(c.input), strings.Fields("change-set "+c.args+" -")...)
		if code != c.code || !strings.Contains(errs, c.want) {
			t.Errorf("%s on %s: exit code %d, %q; want %d, %q", c.args, c.input, code, errs, c.code, c.want)
		}
	}
}

func TestPartPassesTheLexiconOn(t *testing.T) {
	t.Parallel()
	for planner, plan := range map[string]string{
		"chant":  `{"env":"e","entries":[{"name":"a","action":"create"}]}`,
		"warden": `{"org":"o","entries":[{"kind":"create","resourceType":"team","key":"a"}]}`,
	} {
		_, out, errs := command(t, []byte(plan), "change-set", "part", "--planner", planner, "--member", "m", "--lexicon", "gitlab", "-")
		if strings.Count(out, `"lexicon": "gitlab"`) != 2 {
			t.Errorf("%s: the member and its entry should have the lexicon: %s%s", planner, out, errs)
		}
	}
}

func TestSummaryPrintsThePublishedSummaries(t *testing.T) {
	t.Parallel()
	for name, v := range vectors(t, "../../engine/changeset/summary/testdata/summary-0[13]-*.json") {
		code, out, errs := command(t, textOf(t, v.Get("document")), "change-set", "summary", "--json", "-")
		if code != cli.Done || errs != "" || !digest.Equal(decode(t, out), v.Get("expectedSummary")) {
			t.Errorf("%s: exit code %d, %s\n%s", name, code, errs, out)
		}
	}
}

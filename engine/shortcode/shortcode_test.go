package shortcode

import (
	"strings"
	"testing"

	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/report"
)

func planDigest(t *testing.T, digit string) digest.Digest {
	t.Helper()
	d, err := digest.Parse("sha256:" + strings.Repeat(digit, 64))
	if err != nil {
		t.Fatal(err)
	}
	return d
}

func TestACodeNamesWhatAnApprovalAllows(t *testing.T) {
	t.Parallel()
	const first, second = "green-111111111111", "green-222222222222"
	maker := New([]byte("key"))
	plan := planDigest(t, "a")
	line := func(op, gate string) report.Line {
		return report.Line{Op: op, Gate: gate, Digest: plan, Sources: "sources"}
	}
	shown := line(first, "ship")
	correction := project.DriftGate("ship", 1)
	for name, c := range map[string]struct {
		one, other report.Line
		same       bool
	}{
		"after an unrelated merge": {shown, line(second, "ship"), true},
		"beside another root":      {shown, line(second, project.RootGate("ship", "app")), true},
		"another plan":             {shown, report.Line{Op: first, Gate: "ship", Digest: planDigest(t, "b"), Sources: "sources"}, false},
		"other code":               {shown, report.Line{Op: first, Gate: "ship", Digest: plan, Sources: "others"}, false},
		"another project":          {shown, line(first+"-dns", "ship"), false},
		"as a hotfix":              {shown, line(first, project.HotfixGate("ship", "app")), false},
		"as a correction":          {shown, line(first, correction), false},
		"before the merge":         {shown, line("pr-1", "ship"), false},
		"another pull request":     {line("pr-1", "ship"), line("pr-2", "ship"), false},
		"a later correction":       {line(first, correction), line(second, correction), false},
		"a later replacement":      {line(project.OpRepair(1, ""), "ship"), line(project.OpRepair(2, ""), "ship"), false},
	} {
		if same := maker.Of("prod", c.one) == maker.Of("prod", c.other); same != c.same {
			t.Errorf("%s: the codes are the same: %t, want %t", name, same, c.same)
		}
	}
	if maker.Of("prod", shown) == maker.Of("dev", shown) {
		t.Error("two environments share a code")
	}
	if maker.Of("prod", shown) == New([]byte("other")).Of("prod", shown) {
		t.Error("the code does not depend on the key")
	}
	if code := New(nil).Of("prod", shown); code != "" {
		t.Errorf("without a key, the code is %q", code)
	}
	code := maker.Of("prod", shown)
	if parsed, ok := Parse(code); !ok || parsed != code {
		t.Errorf("Parse(%q) = %q, %t", code, parsed, ok)
	}
}

func TestParse(t *testing.T) {
	t.Parallel()
	for typed, want := range map[string]string{
		"k7m2p9xq": "k7m2p9xq", "K7M2P9XQ": "k7m2p9xq", "OIl2p9xq": "0112p9xq",
		"k7m2p9x": "", "k7m2p9xqq": "", "k7m-p9xq": "", "pr-apply": "", "": "",
	} {
		if code, ok := Parse(typed); code != want || ok != (want != "") {
			t.Errorf("Parse(%q) = %q, %t; want %q", typed, code, ok, want)
		}
	}
}

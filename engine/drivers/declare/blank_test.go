package declare

import (
	"strings"
	"testing"

	"github.com/chant-bot/chant/engine/project"
)

func TestABlankValueOfAStepIsAWarning(t *testing.T) {
	t.Parallel()
	const text = "name: a\ndependsOn: []\ndeploy:\n- phase: Apply\n  steps:\n  - kind: terraform-apply\n    root: a\n    vars:\n      size: "
	for value, want := range map[string]string{
		"": `a.yaml:9: "size"`, "#fff": `a.yaml:9: "size"`, "[{min: }]": `a.yaml:9: "min"`, "null": "", "~": "", `""`: "",
	} {
		n, err := Parse([]byte(text+value+"\n"), "a.yaml")
		if err != nil {
			t.Fatal(err)
		}
		c, err := project.ParseComponent(n)
		if err != nil {
			t.Fatal(err)
		}
		if got, _, _ := strings.Cut(strings.Join(c.Ignored(), "\n"), " has an empty value"); got != want {
			t.Errorf("%q: %q, want %q", value, got, want)
		}
	}
}

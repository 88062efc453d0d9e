package command

import "testing"

func TestFreezeCommands(t *testing.T) {
	for line, want := range map[string]Command{
		"chant freeze prod --reason incident 12, see --help": {Verb: Freeze, Env: "prod", Reason: "incident 12, see --help"},
		`chant freeze prod a b --reason="the audit"`:         {Verb: Freeze, Env: "prod", Args: "a\nb", Reason: "the audit"},
		"chant unfreeze prod a":                              {Verb: Unfreeze, Env: "prod", Args: "a"},
	} {
		want.Line, want.Raw = 1, line
		if got := Parse(line, ""); len(got.Commands) != 1 || got.Commands[0] != want {
			t.Errorf("%s: %+v", line, got)
		}
	}
	for _, line := range []string{
		"chant freeze prod", "chant freeze prod --reason", `chant freeze prod --reason ""`, "chant freeze --reason x", "chant unfreeze", "chant unfreeze prod —reason x",
	} {
		if got := Parse(line, ""); len(got.Commands) > 0 || len(got.Near) != 1 {
			t.Errorf("%s: %+v", line, got)
		}
	}
}

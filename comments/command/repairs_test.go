package command

import "testing"

func TestRepairCommands(t *testing.T) {
	for line, want := range map[string]Command{
		"chant freeze prod --reason incident 12, see --help": {Verb: Freeze, Env: "prod", Reason: "incident 12, see --help"},
		`chant freeze prod a b --reason="the audit"`:         {Verb: Freeze, Env: "prod", Args: "a\nb", Reason: "the audit"},
		"chant unfreeze prod a":                              {Verb: Unfreeze, Env: "prod", Args: "a"},
		"chant unlock 17-ab --root=a --env prod":             {Verb: Unlock, Lock: "17-ab", Root: "a", Env: "prod"},
		`chant replace prod a x.y["b c"] 'x.z[0]'`:           {Verb: Replace, Env: "prod", Root: "a", Args: "x.y[\"b c\"]\nx.z[0]"},
		"chant replace prod a --cancel":                      {Verb: Replace, Env: "prod", Root: "a", Withdraw: true},
	} {
		want.Line, want.Raw = 1, line
		if got := Parse(line, ""); len(got.Commands) != 1 || got.Commands[0] != want {
			t.Errorf("%s: %+v", line, got)
		}
	}
	for _, line := range []string{
		"chant freeze prod", "chant freeze prod --reason", `chant freeze prod --reason ""`, "chant freeze --reason x", "chant unfreeze", "chant unfreeze prod —reason x",
		"chant unlock 17-ab", "chant unlock --root a", "chant unlock 1 2 --root a", "chant unlock 1 --root a --env", "chant unlock 1 --root a --force x",
		"chant replace prod a", "chant replace prod a x.y --cancel", `chant replace prod a x.y["b`,
	} {
		if got := Parse(line, ""); len(got.Commands) > 0 || len(got.Near) != 1 {
			t.Errorf("%s: %+v", line, got)
		}
	}
}

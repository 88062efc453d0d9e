package command

import "testing"

func TestEnvironmentCommands(t *testing.T) {
	for line, want := range map[string]Command{
		"chant freeze prod --reason incident 12, see --help":  {Verb: Freeze, Env: "prod", Reason: "incident 12, see --help"},
		`chant freeze prod a b --reason="the audit"`:          {Verb: Freeze, Env: "prod", Args: "a\nb", Reason: "the audit"},
		"chant correct prod a --member team":                  {Verb: Correct, Env: "prod", Root: "a", Project: "team"},
		"chant apply prod a b":                                {Verb: Apply, Env: "prod", Args: "a\nb"},
		"chant unfreeze prod a":                               {Verb: Unfreeze, Env: "prod", Args: "a"},
		"chant unlock prod a --lock-id=acme/prod --member .":  {Verb: Unlock, Env: "prod", Root: "a", LockID: "acme/prod", Project: "."},
		`chant replace prod a module.m[0].a_b.c_d["x y"] e.f`: {Verb: Replace, Env: "prod", Root: "a", Args: `module.m[0].a_b.c_d["x y"]` + "\ne.f"},
	} {
		want.Line, want.Raw = 1, line
		if got := Parse(line, ""); len(got.Commands) != 1 || got.Commands[0] != want {
			t.Errorf("%s: %+v", line, got)
		}
	}
	for _, line := range []string{
		"chant freeze prod", "chant freeze prod --reason", `chant freeze prod --reason ""`, "chant freeze --reason x", "chant unfreeze", "chant unfreeze prod —reason x",
		"chant replace prod a", "chant replace prod a -destroy", "chant replace prod a data.e.f", "chant replace prod a e.f[x]", "chant apply -replace=e.f",
		"chant correct prod", "chant correct prod a b", "chant correct prod --member",
		"chant unlock prod a", "chant unlock prod a --lock-id", "chant unlock prod a --lock-id -help",
	} {
		if got := Parse(line, ""); len(got.Commands) > 0 || len(got.Near) != 1 {
			t.Errorf("%s: %+v", line, got)
		}
	}
}

func TestOnlyAReasonMayHaveFormatting(t *testing.T) {
	t.Parallel()
	for _, reason := range []string{"`db` is migrating", "see [the ticket](https://example.test/1)", "**urgent** <https://example.test>", "a ~~b~~ <kbd>c</kbd>"} {
		for _, start := range []string{"chant freeze prod db --reason ", "chant unfreeze prod --reason=", "chant approve op gate --reason "} {
			if got := Parse(start+reason, ""); len(got.Commands) != 1 || got.Commands[0].Reason != reason || len(got.Near) > 0 {
				t.Errorf("%s%s: %+v", start, reason, got)
			}
		}
	}
	for _, body := range []string{
		"`chant freeze prod --reason x`", "chant freeze `prod` --reason x", "~~chant approve --reason x~~", "chant approve `--reason` x",
		"chant apply prod --reason `x`", "> chant freeze prod --reason `x`", "`a\nchant approve --reason b`",
	} {
		if got := Parse(body, ""); len(got.Commands) > 0 || len(got.Near) != 1 {
			t.Errorf("%s: %+v", body, got)
		}
	}
}

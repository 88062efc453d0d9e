package tfscan

import (
	"strings"
	"testing"
)

func TestFunctionsChooseARemoteState(t *testing.T) {
	t.Parallel()
	const choose = ` ? "yes" : "no"`
	for key, want := range map[string]string{
		`startswith(var.host, "dev")` + choose:                              "yes",
		`!endswith(var.host, "web") || strcontains(var.host, "x")` + choose: "no",
		`contains(["dev", "qa"], substr(var.host, 0, 3))` + choose:          "yes",
		`can(regex("^(prod|live)", var.host))` + choose:                     "no",
		`can(regex("^dev", var.host))` + choose:                             "yes",
		`length(regexall("dev", var.host)) > 0` + choose:                    "yes",
		`length(split("-", var.host)) == 2` + choose:                        "yes",
		`upper(element(split("-", var.host), 1))`:                           "WEB",
		`regex("^(?P<env>[a-z]+)-", var.host).env`:                          "dev",
		`lookup({dev-web = "dev"}, var.host, "prod")`:                       "dev",
		`coalesce(var.host, "prod")`:                                        "dev-web",
		`format("net-%02d", 3)`:                                             "net-03",

		`startswith(var.defaulted, "dev")` + choose:                             "yes no",
		`startswith(data.a.b.c, "dev")` + choose:                                "yes no",
		`contains([1], "1")` + choose:                                           "yes no",
		`contains([for h in [var.host] : h if a.b.c], var.host)` + choose:       "yes no",
		`lookup({for h in [var.host] : h => "dev" if a.b.c}, var.host, "prod")`: "dev prod",
		`format("%999999999s", "a")`:                                            wild,
		`format("%d", "1e999999999")`:                                           wild,
	} {
		root := files{
			"envs/dev/terraform.tfvars": `host = "dev-web"`,
			"envs/dev/vars.tf":          `variable "defaulted" { default = "dev" }`,
			"envs/dev/file.tf":          uses(`file(startswith(var.host, "dev") ? "../a" : "../b")`),
			mainFile:                    "data \"terraform_remote_state\" \"s\" {\nbackend = \"s3\"\nconfig = {bucket = \"b\", key = " + key + "}\n}",
		}.scan(t, Request{})
		var keys []string
		for _, l := range root.RemoteStates[0].Locations {
			keys = append(keys, l.key)
		}
		if got := strings.Join(keys, " "); got != want {
			t.Errorf("%s: got %q, want %q", key, got, want)
		}
		if !root.Inputs.Touched([]string{"envs/b"}) {
			t.Errorf("%s: an input that stored approvals have is missing", key)
		}
	}
}

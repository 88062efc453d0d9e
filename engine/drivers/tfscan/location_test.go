package tfscan

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/chant-bot/chant/engine/project"
)

func TestRemoteStateMatchesBackend(t *testing.T) {
	t.Parallel()
	const s3 = `backend "s3" {; bucket = "b"; key = "dev/net"; }`
	for name, tt := range map[string]struct {
		backend string
		root    project.Root
		reader  string
		want    string
	}{
		"s3":              {backend: s3, reader: `backend = "s3"; config = {bucket = "b", key = "dev/net"}`, want: "match"},
		"another key":     {backend: s3, reader: `backend = "s3"; config = {bucket = "b", key = "net"}`},
		"another bucket":  {backend: s3, reader: `backend = "s3"; config = {bucket = "c", key = "dev/net"}`},
		"variables":       {backend: s3, reader: `backend = "s3"; config = merge(local.common, {key = "${var.env}/net"})`, want: "match"},
		"coalesce":        {backend: s3, reader: `backend = "s3"; config = {bucket = "b", key = "${coalesce("", null, "old/")}dev/net"}`},
		"for_each":        {backend: s3, reader: `for_each = toset(["db", "net"]); backend = "s3"; config = {bucket = "b", key = "dev/${each.key}"}`, want: "match"},
		"unknown bucket":  {backend: s3, reader: `backend = "s3"; config = {bucket = data.a.b.c, key = "dev/net"}`, want: "match"},
		"unknown key":     {backend: s3, reader: `backend = "s3"; config = {bucket = "b", key = "${data.a.b.c}/net"}`, want: "possible"},
		"unknown config":  {backend: s3, reader: `backend = "s3"; config = var.none`, want: "possible"},
		"workspace":       {backend: s3, root: project.Root{Workspace: "w"}, reader: `backend = "s3"; workspace = "w"; config = {bucket = "b", key = "dev/net"}`, want: "match"},
		"workspace's key": {backend: s3, root: project.Root{Workspace: "w"}, reader: `backend = "s3"; config = {bucket = "b", key = "env:/w/dev/net"}`, want: "match"},
		"other workspace": {backend: s3, root: project.Root{Workspace: "w"}, reader: `backend = "s3"; config = {bucket = "b", key = "dev/net"}`},
		"backendConfig":   {backend: `backend "local" {}`, root: project.Root{BackendConfig: map[string]string{"path": "/s/net"}}, reader: `backend = "local"; config = {path = "/s/x/../net"}`, want: "match"},
		"gcs":             {backend: `backend "gcs" {; bucket = "b"; prefix = "net/"; }`, reader: `backend = "gcs"; config = {bucket = "b", prefix = "net"}`, want: "match"},
		"pg":              {backend: `backend "pg" { conn_str = "postgres://rw@h/db" }`, reader: `backend = "pg"; config = {conn_str = "postgres://ro@h/db?x=1"}`, want: "match"},
		"cloud":           {backend: `cloud {; organization = "o"; workspaces { name = "n" }; }`, reader: `backend = "remote"; config = {organization = "o", workspaces = {name = "n"}}`, want: "match"},
		"azurerm":         {backend: `backend "azurerm" {; storage_account_name = "a"; container_name = "c"; key = "k"; }`, reader: `backend = "azurerm"; config = {storage_account_name = "a", container_name = "d", key = "k"}`},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			lines := strings.NewReplacer(";", "\n").Replace
			f := files{
				"net/main.tf": lines("terraform {;" + tt.backend + ";}"),
				mainFile:      lines(`variable "env" { default = "dev" }; locals { common = {bucket = "b"} }; data "terraform_remote_state" "net" {;` + tt.reader + ";}"),
			}
			tt.root.Dir = "net"
			state, got := f.scan(t, Request{Root: tt.root}).State, ""
			for _, l := range f.scan(t, Request{}).RemoteStates[0].Locations {
				if l.MayBe(state) {
					got = map[bool]string{true: "match", false: "possible"}[l.Resolved()]
				}
			}
			if got != tt.want || !state.Exact() {
				t.Errorf("got %q, want %q; the state is %q", got, tt.want, state)
			}
		})
	}
}

func TestRemoteStateOutputsInUse(t *testing.T) {
	t.Parallel()
	for expr, want := range map[string]string{
		`STATE.outputs.a.b`:                        "[a] false",
		`try(STATE[0].outputs["a"], local.net.b)`:  "[a b] false",
		`lookup(local.net, "a", null)`:             "[a] false",
		`one(STATE[*].outputs.a)`:                  "[a] false",
		`[for s in STATE : s.outputs.a]`:           "[a] false",
		`module.m.whole.a`:                         "[a] false",
		`local.net.a ? 1 : 2`:                      "[a] false",
		`local.net`:                                "[] true",
		`jsonencode({x = STATE})`:                  "[] true",
		`local.net[var.name]`:                      "[] true",
		`[for k, v in merge(local.net, {}) : "x"]`: "[] true",
		`local.net == {}`:                          "[] true",
	} {
		config := "data \"terraform_remote_state\" \"net\" {}\nlocals { net = STATE.outputs }\nmodule \"m\" {\n source = \"./m\"\n v = local.net\n}\n" + uses(expr)
		states := files{
			mainFile:          strings.ReplaceAll(config, "STATE", "data.terraform_remote_state.net"),
			"envs/dev/m/x.tf": "output \"whole\" { value = var.v }\ndata \"terraform_remote_state\" \"own\" {}",
		}.scan(t, Request{}).RemoteStates
		if got := fmt.Sprint(states[0].Outputs()); got != want {
			t.Errorf("%s: got %s, want %s", expr, got, want)
		}
		if !slices.ContainsFunc(states, func(s *RemoteState) bool { return s.Address == "module.m.data.terraform_remote_state.own" }) {
			t.Errorf("%s: the module's remote state is missing", expr)
		}
	}
}

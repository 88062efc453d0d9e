package rootconfig

import (
	"strings"
	"testing"
	"testing/fstest"

	"github.com/chant-bot/chant/engine/drivers/terraform/tffiles"
)

func TestUses(t *testing.T) {
	t.Parallel()
	const (
		locals = `locals {
  token  = data.aws_eks_cluster_auth.a.token
  google = data.google_client_config.g
  both   = { token = local.token, name = "n" }
  loop   = local.loop.again
}
module "m" {
  source = "./m"
  in     = local.token
  me     = one(data.aws_iam_session_context.me[*].issuer_arn)
}
data "aws_iam_session_context" "me" { arn = data.aws_caller_identity.me.arn }`
		inner = `output "token" { value = data.aws_ecr_authorization_token.e.password }
output "name" { value = data.aws_ecr_authorization_token.e.proxy_endpoint }
output "same" { value = var.in }
`
		eks = " < data.aws_eks_cluster_auth.a"
	)
	resource := func(body string) string { return "resource t n {\n" + body + "\n}\n" }
	for _, tt := range []struct{ root, inner, tokens, identities string }{
		{root: resource("a = local.token"), tokens: "t.n.a" + eks},
		{root: resource("a = local.both.token\nb = local.both.name"), tokens: "t.n.a" + eks},
		{root: resource("a = local.google.access_token\nb = local.google.project"), tokens: "t.n.a < data.google_client_config.g"},
		{root: resource("a = module.m.token\nb = module.m.name"), tokens: "t.n.a < module.m.data.aws_ecr_authorization_token.e"},
		{root: resource("for_each = { k = module.m.same }\na = each.value\nb = each.key"), tokens: "t.n.a" + eks},
		{root: resource("dynamic set {\nfor_each = [local.token]\n}"), tokens: "t.n.set" + eks},
		{root: resource("a = data.external.token.result.value\nb = data.external.version.result.value"), tokens: "t.n.a < data.external.token"},
		{root: resource("provisioner p {\ncommand = \"run ${local.token}\"\n}"), tokens: "t.n.provisioner" + eks},
		{root: resource("connection {\npassword = data.any.a.value\nhost = data.any.b.value\n}"), tokens: "t.n.connection < data.any.a"},
		{root: `{"resource": {"t": {"n": {"provisioner": [{"p": {"command": "${local.token}"}}]}}}}`, tokens: "t.n.provisioner" + eks},
		{root: "provider p { headers = [local.both] }", tokens: "provider p." + eks},
		{root: "provider p {\nassume_role { role_arn = data.aws_caller_identity.me.arn }\n}", tokens: "provider p. < data.aws_caller_identity.me"},
		{root: "provider p {\ndefault_tags { tags = [data.aws_caller_identity.me.arn] }\n}"},
		{root: "output o { value = local.both }", tokens: "output.o." + eks},
		{inner: resource("a = var.in\nb = var.me"), tokens: "module.m.t.n.a" + eks, identities: "module.m.t.n.b < data.aws_caller_identity.me"},
		{root: resource("a = data.azurerm_client_config.c.object_id\nb = data.azurerm_client_config.c.tenant_id"), identities: "t.n.a < data.azurerm_client_config.c"},
		{root: resource("a = data.aws_caller_identity.me[*].account_id\nb = local.loop")},
		{inner: resource("a = coalescelist(var.admins, [var.me])\nb = var.on ? var.me : null")},
		{root: resource("password = data.aws_secretsmanager_secret_version.s.secret_string")},
		{root: resource("password = ephemeral.aws_eks_cluster_auth.a.token")},
		{inner: resource("connection {\npassword = var.plain\n}")},
		{root: "resource t n { a = }\noutput o {}"},
	} {
		name := "main.tf"
		if strings.HasPrefix(tt.root, "{") {
			name += ".json"
		}
		tree := fstest.MapFS{name: {Data: []byte(tt.root)}, "locals.tf": {Data: []byte(locals)}, "m/main.tf": {Data: []byte(inner + tt.inner)}}
		modules := Modules{}
		for key, dir := range map[string]string{"": ".", "m": "m"} {
			modules[key], _ = tffiles.Load(tree, dir, "terraform")
		}
		listed := func(uses []Use) string {
			var all []string
			for _, u := range uses {
				if u.Address != "data.aws_iam_session_context.me" {
					all = append(all, u.Address+"."+u.Argument+" < "+u.Source)
				}
			}
			return strings.Join(all, "; ")
		}
		if got := modules.Uses(); listed(got.Tokens) != tt.tokens || listed(got.Identities) != tt.identities {
			t.Errorf("%+v: got %+v", tt, got)
		}
	}
}

package arm

import (
	"fmt"
	"strings"
	"testing"

	"github.com/chant-bot/chant/app/internal/kinds/rest"
)

func entry(typ, name string, fields ...string) string {
	return "{" + strings.Join(append(fields, fmt.Sprintf(`"type": "Microsoft.%s", "apiVersion": "1", "name": %q`, typ, name)), ", ") + "}"
}

func all(entries ...string) string { return `{"resources": [` + strings.Join(entries, ",\n") + "]}" }

func plus(sections, template string) string { return "{" + sections + "," + template[1:] }

func module(name, arguments, template string, fields ...string) string {
	properties := fmt.Sprintf(`"properties": {"mode": "Incremental", "expressionEvaluationOptions": {"scope": "inner"}, "parameters": {%s}, "template": %s}`, arguments, template)
	return entry("Resources/deployments", name, append(fields, properties)...)
}

// taking is a module with the parameter p.
func taking(name, typ, argument, template string, fields ...string) string {
	return module(name, `"p": {"value": `+argument+"}", plus(`"parameters": {"p": {"type": "`+typ+`"}}`, template), fields...)
}

func TestModulesPassValuesAndSecrets(t *testing.T) {
	t.Parallel()
	s := newStep(t)
	data := plus(`"outputs": {"host": {"type": "string", "value": "[reference('data').fqdn]"}, "name": {"type": "string", "value": "shop"},
		"key": {"type": "securestring", "value": "[listKeys('data', '1').keys[0].value]"}}`, all(entry("Storage/storageAccounts", "data")))
	site := plus(`"outputs": {"all": {"type": "object", "value": "[parameters('p')]"}}`, all(entry("Web/sites", "[parameters('p').name]",
		`"properties": {"a": "[parameters('p').host]", "b": "[base64(parameters('p').key)]", "c": "[base64(string(parameters('p')))]", "d": "[parameters('p').name]"}`)))
	template := plus(`"outputs": {"all": {"type": "object", "value": "[reference('app').outputs.all.value]"}, "host": {"type": "string", "value": "[reference('app').outputs.all.value.host]"}}`, all(
		taking("app", "object", `"[createObject('name', reference('db').outputs.name.value, 'host', reference('db').outputs.host.value, 'key', listOutputsWithSecureValues('db', '1').key)]"`, site),
		module("db", "", data),
		taking("outer", "securestring", `"another-horse"`, all(taking("inner", "string", `"[parameters('p')]"`, all(entry("Web/sites", "deep", `"kind": "[toUpper(parameters('p'))]"`)))))))
	got, out := s.Deploy(template)
	const want = `create rg location="westeurope"
create shop properties.a=unknown
create shop properties.b=unknown sensitive
create shop properties.c=unknown sensitive
create shop properties.d="shop"
create deep kind= sensitive
`
	if host := out.Outputs["host"]; got != want || !out.Outputs["all"].Sensitive || host.Sensitive || rest.Text(host.Value) != "data.example.test" {
		t.Fatalf("planned:\n%s%+v", got, out)
	}
	s.Wrote(template, "")
	s.Set(providers+"Microsoft.Web/sites/shop", `{"properties": {"a": "x", "b": "x", "c": "x"}}`)
	converges(t, s, template, "a=\"data.example.test\"\nupdate shop properties.b= sensitive\nupdate shop properties.c= sensitive\n")
}

func TestModuleLoopsScopesAndGroups(t *testing.T) {
	t.Parallel()
	s := pruningStep(t)
	named := plus(`"variables": {"v": "inner"}`, all(entry("Web/sites", "[concat(variables('v'), '-', resourceGroup().name, '-', deployment().name)]")))
	template := plus(`"variables": {"v": "outer"}`, all(
		strings.Replace(module("o", "", named, `"resourceGroup": "shared", "dependsOn": ["each"]`), `"scope": "inner"`, "", 1),
		module("[string(copyIndex())]", "", named, `"resourceGroup": "shared", "copy": {"name": "each", "count": 3}, "condition": "[greater(copyIndex(), 0)]"`)))
	s.Refuses(template, "resource group shared does not exist")
	s.Set("/subscriptions/sub/resourceGroups/shared", `{"name": "shared"}`)
	s.Wrote(template, "inner-shared-1 inner-shared-2 outer-rg-t")
	if got := s.Last.Part.Entries[2].Address; got != "/subscriptions/sub/resourceGroups/shared/providers/Microsoft.Web/sites/outer-rg-t" {
		t.Errorf("the address is %s", got)
	}
	s.Wrote(strings.Replace(template, "copyIndex(), 0", "copyIndex(), 1", 1), "-inner-shared-1")
}

func TestMovingIntoAModuleIsNoChange(t *testing.T) {
	t.Parallel()
	s := pruningStep(t)
	s.Wrote(estate, "net data web2 logs")
	s.Wrote(all(module("a", "", all(module("b", "", strings.TrimPrefix(estate, "\ufeff"), `"resourceGroup": "rg"`)))), "")
}

func TestSymbolicNames(t *testing.T) {
	t.Parallel()
	s := pruningStep(t)
	s.Next(all(entry("Sql/servers", "old")))
	template := `{"languageVersion": "2.0",
		"definitions": {"login": {"type": "object", "properties": {"user": {"type": "string"}, "word": {"type": "securestring"}}}},
		"functions": [{"namespace": "my", "members": {"name": {"parameters": [{"name": "i"}], "output": {"value": "[format('db{0}', parameters('i'))]"}}}}],
		"parameters": {"login": {"$ref": "#/definitions/login", "defaultValue": {"user": "me", "word": "a-horse"}}, "none": {"$ref": "#/definitions/login", "nullable": true}},
		"resources": {"site": ` + entry("Web/sites", "web", `"dependsOn": ["dbs[1]", "server"], "properties": {"a": "[reference('server').fqdn]", "b": "[last(references('dbs')).fqdn]",
			"c": "[parameters('login').user]", "d": "[parameters('login').word]", "e": "[and(not(empty(parameters('none'))), parameters('none').on)]", "fqdn": "[tryGet(parameters('none'), 'user')]"}`) +
		`, "dbs": ` + entry("Sql/servers", "[my.name(copyIndex())]", `"copy": {"name": "dbs", "count": 2}`) + `, "server": ` + entry("Sql/servers", "old", `"existing": true`) + "}}"
	s.Wrote(template, "db1 db0 web")
	s.Warned("old is not deleted, because the step still reads it")
	shown := fmt.Sprint(s.Last.Part.Entries)
	got := s.Get(providers + "Microsoft.Web/sites/web").Get("properties").String()
	if !strings.HasPrefix(got, `{"a":"old.example.test","b":"db1.example.test","c":"me","d":"a-horse","e":false,`) || strings.Contains(shown, "horse") || !strings.Contains(shown, `"me"`) {
		t.Errorf("showed %s and stored %s", shown, got)
	}
	s.Wrote(template, "")
	s.Refuses(strings.Replace(template, `"user": "me", `, "", 1), "lacks the field user")
	s.Refuses(strings.Replace(template, `"old"`, `"typo"`, 1), "typo does not exist")
}

func TestANameThatReadsAResource(t *testing.T) {
	t.Parallel()
	s := pruningStep(t)
	site := func(principal, kind string) string {
		return entry("Web/sites", "web", fmt.Sprintf(`"kind": %q, "properties": {"principal": %q}`, kind, principal))
	}
	role := taking("m", "string", `"[reference('web').principal]"`, all(entry("Authorization/roleAssignments", "[parameters('p')]")))
	s.Wrote(all(role, site("first", "a")), "web first")
	s.Wrote(all(role, site("first", "b")), "web")
	s.Wrote(all(site("first", "b")), "-first")
	if _, out := s.Deploy(all(role, site("second", "b"))); !strings.Contains(out.Error, "this value changed when Microsoft.Web/sites/web was written") {
		t.Errorf("%+v", out)
	}
	s.Wrote(all(role, site("second", "b")), "second")
}

func TestRefusedModules(t *testing.T) {
	t.Parallel()
	s := newStep(t)
	user := all(entry("Web/sites", "a", `"condition": "[empty(parameters('p'))]"`))
	echo := plus(`"outputs": {"o": {"type": "string", "value": "[parameters('p')]"}}`, user)
	for want, template := range map[string]string{
		"t.json:1: templateLink":     all(entry("Resources/deployments", "m", `"properties": {"templateLink": {}}`)),
		`"delete" to "owned-only"`:   all(strings.Replace(module("m", "", all()), "Incremental", "Complete", 1)),
		"has no inline template":     all(entry("Resources/deployments", "m")),
		"deploys to a subscription":  all(module("m", "", all(), `"subscriptionId": "sub"`)),
		"not a valid resourceGroup":  all(module("m", "", all(), `"resourceGroup": "a/b"`)),
		"typo is not a parameter":    all(module("m", `"typo": {"value": 1}`, all())),
		"is a Key Vault reference":   all(strings.Replace(taking("m", "securestring", "{}", user), "value", "reference", 1)),
		"does not match its type":    all(taking("m", "string", "1", user)),
		"declared twice":             all(entry("Web/sites", "a"), taking("m", "string", `""`, user)),
		"deploy that resource first": all(entry("Web/sites", "b"), taking("m", "string", `"[reference('b').fqdn]"`, user)),
		"refers to itself":           all(taking("m", "string", `"[reference('m').outputs.o.value]"`, echo)),
		"depends on itself":          all(module("m", "", all(), `"dependsOn": ["n"]`), module("n", "", all(), `"dependsOn": ["m"]`)),
		"its condition is false":     all(module("n", "", all(), `"condition": false`), taking("m", "string", `"[reference('n').outputs.o.value]"`, user)),
	} {
		s.Refuses(template, want)
	}
}

func TestTheEnvironmentOfAnEndpoint(t *testing.T) {
	t.Parallel()
	s := newStep(t)
	template := one("a", `"kind": "[environment().suffixes.keyvaultDns]"`)
	converges(t, s, template, `".vault.azure.net"`)
	s.Warned("the public Azure cloud")
	s.Set("/metadata/endpoints", `{"suffixes": {"keyVaultDns": "vault.example.test"}}`)
	converges(t, s, template, `".vault.example.test"`)
}

func TestANumberInASecureObjectStaysSecret(t *testing.T) {
	t.Parallel()
	converges(t, newStep(t), all(taking("m", "secureObject", `{"pin": 4711}`, one("a", `"kind": "[string(parameters('p').pin)]"`))), "kind= sensitive")
}

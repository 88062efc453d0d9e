package arm

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/chant-bot/chant/app/internal/kinds/cloudtest"
	"github.com/chant-bot/chant/app/internal/kinds/kindtest"
	"github.com/chant-bot/chant/app/internal/kinds/rest"
	"github.com/chant-bot/chant/engine"
)

const providers = "/subscriptions/sub/resourceGroups/rg/providers/"

func one(name, fields string) string {
	return "{\"resources\": [\n" + `{"type": "Microsoft.Web/sites", "apiVersion": "2023-01-01", "name": "` + name + `", ` + fields + `}]}`
}

func newStep(t *testing.T) *cloudtest.Step {
	t.Helper()
	return cloudtest.NewStep(t, Kind(), map[string]string{"template": "t.json", "resourceGroup": "rg", "location": "West Europe"}, "t.json")
}

func TestConformance(t *testing.T) {
	t.Parallel()
	s := newStep(t)
	s.Deploy(`{"resources": []}`)
	kindtest.Run(t, kindtest.Fixture{
		Kind: Kind(), Credentials: s.Credentials(),
		Step: func(member, value string) (map[string]string, map[string]string) {
			return s.Input, map[string]string{"t.json": one(member, `"tags": {"value": "`+value+`"}`)}
		},
		Resource: kindtest.Addition{
			Name: "extra",
			Step: func(member string) (map[string]string, map[string]string) {
				return s.Input, map[string]string{"t.json": one(member, `"tags": {"value": "one"}, `+child("slots", "extra", `{"rules": [{"name": "inline"}]}`))}
			},
			Exists: func(_ *testing.T, at engine.Target) bool {
				return !s.Get(providers + "Microsoft.Web/sites/" + at.Member + "/slots/extra").IsAbsent()
			},
		},
		Field: kindtest.Addition{
			Name: "identity",
			Step: func(member string) (map[string]string, map[string]string) {
				return s.Input, map[string]string{"t.json": one(member, `"tags": {"value": "one"}, "identity": {"type": "SystemAssigned"}`)}
			},
			Exists: func(_ *testing.T, at engine.Target) bool {
				return rest.Contains(s.Get(providers+"Microsoft.Web/sites/"+at.Member), "SystemAssigned")
			},
		},
		Deployed: func(_ *testing.T, at engine.Target) string {
			return rest.Text(s.Get(providers + "Microsoft.Web/sites/" + at.Member).Get("tags").Get("value"))
		},
		Drift: func(_ *testing.T, at engine.Target, value string) {
			s.Set(providers+"Microsoft.Web/sites/"+at.Member, `{"tags": {"value": "`+value+`"}}`)
		},
	})
}

const estate = "\ufeff" + `{ // a comment
 "parameters": {"subnets": {"type": "array", "defaultValue": ["a", "b"]}},
 "resources": [
  {"type": "Microsoft.Web/sites", "apiVersion": "1", "name": "[concat('web',
     copyIndex(1))]", "copy": {"name": "sites", "count": 2}, "condition": "[equals(copyIndex(), 1)]", "dependsOn": ["net"],
   "properties": {"host": "[reference('data').fqdn]", "login": "[base64(listKeys('data', '1').keys[0].value)]"},
   "resources": [{"type": "config", "apiVersion": "1", "name": "logs", "condition": "[equals(copyIndex(), 1)]", "properties": {"days": 3}}]},
  {"type": "Microsoft.Storage/storageAccounts", "apiVersion": "1", "name": "data", "location": "West Europe"},
  {"type": "Microsoft.Network/virtualNetworks", "apiVersion": "1", "name": "net", "properties": {"copy": [
    {"name": "subnets", "count": "[length(parameters('subnets'))]", "input": {"name": "[parameters('subnets')[copyIndex('subnets')]]"}}]}}],
 "outputs": {"host": {"type": "string", "value": "[reference('web2').fqdn]"}, "key": {"type": "object", "value": "[listKeys('data', '1')]"}}}`

func TestEstate(t *testing.T) {
	t.Parallel()
	s := newStep(t)
	deploy := func(template, want string) {
		t.Helper()
		got, out := s.Deploy(template)
		if host := out.Outputs["host"]; got != want || rest.Text(host.Value) != "web2.example.test" || host.Sensitive || !out.Outputs["key"].Sensitive {
			t.Fatalf("planned:\n%s\nwant:\n%s\n%+v", got, want, out)
		}
	}
	deploy(estate, `create rg location="westeurope"
create net properties.subnets["a"].name="a"
create net properties.subnets["b"].name="b"
create data location="West Europe"
create web2 properties.host=unknown
create web2 properties.login=unknown sensitive
create logs properties.days=3
`)
	deploy(strings.ReplaceAll(estate, "\n", "\r\n"), "")
	net := providers + "Microsoft.Network/virtualNetworks/net"
	s.Set(net, `{"tags": {"by": "policy"}, "properties": {"subnets": [{"name": "a", "id": "A"}, {"name": "b", "id": "B"}]}}`)
	s.Set(providers+"Microsoft.Web/sites/web2", `{"properties": {"login": "old"}}`)
	deploy(strings.Replace(estate, `"a", `, "", 1), "update net properties.subnets[\"a\"].name=\nupdate web2 properties.login= sensitive\n")
	if got := s.Get(net); got.Get("tags").Len() != 1 || got.Get("properties").Get("subnets").String() != `[{"id":"B","name":"b"}]` {
		t.Errorf("the write changed more than the plan showed: %s", got)
	}
	if got := strings.Join(s.Writes(), " "); got != "rg net data web2 logs net web2" {
		t.Errorf("wrote %s", got)
	}
	s.Refuses(strings.Replace(estate, "West Europe", "eastus", 1), "cannot move")
}

func TestAFailedResourceIsWrittenAgain(t *testing.T) {
	t.Parallel()
	s := newStep(t)
	for range 2 {
		if _, out := s.Deploy(one("broken", `"kind": "app"`)); !strings.Contains(out.Error, "QuotaExceeded") {
			t.Fatalf("%+v", out)
		}
	}
}

func TestFunctions(t *testing.T) {
	t.Parallel()
	s := scope{deployment: &deployment{tenant: "ten"}, in: &template{place: place{"sub", "rg"}}}
	for text, want := range map[string]string{
		// These are results that Azure is reported to give.
		"[uniqueString('test')]":                   "rbgf3xv4ufgzg",
		"[uniqueString('test', 'test2')]":          "pivml2tg5alca",
		"[uniqueString('test', 'test2', 'test3')]": "bqgd334z2uj64",
		"[uniqueString('asd', 'asdf', 'asdf')]":    "iizpqit7ih3cc",

		"[float('1.5')]":                                      "1.5",
		"[[literal]":                                          "[literal]",
		"[format('{1}''s {{{0}}}', true(), 2)]":               "2's {True}",
		"[if(empty(''), take('abc', 9), div(1, 0))]":          "abc",
		"[last(split(substring('a-b-cd', 2, 3), '-'))]":       "c",
		"[union(createObject('a', 1), json('{\"a\": 2}')).A]": "2",
		"[resourceId('other', 'A.B/c/d', 'x', 'y')]":          "/subscriptions/sub/resourceGroups/other/providers/A.B/c/x/d/y",

		"[concat(first('One'), last('One'), last(''), first(range(4, 2)))]":                       "Oe4",
		"[createArray(indexOf('abcdef', 'CD'), lastIndexOf('é-é', 'É'), indexOf('a', 'z'))]":      "[2,2,-1]",
		"[createArray(indexOf(split('a,b,a', ','), 'A'), lastIndexOf(split('a,b,a', ','), 'a'))]": "[-1,2]",
		"[join(split('a,b;;c', createArray(',', ';')), '.')]":                                     "a.b..c",
		"[split('', ',')]":    `[""]`,
		"[split('.a.', '.')]": `["","a",""]`,
		"[concat(padLeft(12, 4, '0'), padLeft('ab', 3), padLeft('cd', 1))]":                            "0012 abcd",
		"[uri('https://example.test/a/b.json', 'c/d.sh?sig=1')]":                                       "https://example.test/a/c/d.sh?sig=1",
		"[uri('https://example.test', 'd.sh')]":                                                        "https://example.test/d.sh",
		"[base64ToJson(base64('{\"a\": 1}')).a]":                                                       "1",
		"[createArray(min(3, 1), max(range(2, 3)))]":                                                   "[1,4]",
		"[coalesce(tryGet(createObject(), 'a', 'b'), tryGet(createObject('a', range(7, 1)), 'A', 0))]": "7",
		"[extensionResourceId(tenantResourceId('A.B/c', tenant().tenantId), 'D.E/f', 'y')]":            "/providers/A.B/c/ten/providers/D.E/f/y",

		"[map(range(5, 2), lambda('x', 'i', mul(lambdaVariables('x'), lambdaVariables('i'))))]":        "[0,6]",
		"[filter(range(1, 3), lambda('x', less(lambdaVariables('x'), 3)))]":                            "[1,2]",
		"[reduce(range(1, 3), 10, lambda('a', 'b', sub(lambdaVariables('a'), lambdaVariables('b'))))]": "4",
		"[sort(range(1, 3), lambda('a', 'b', greater(lambdaVariables('a'), lambdaVariables('b'))))]":   "[3,2,1]",
		"[toObject(array('a'), lambda('x', lambdaVariables('x')), lambda('x', 1))]":                    `{"a":1}`,
		"[groupBy(split('ab,b,ac', ','), lambda('x', first(lambdaVariables('x'))))]":                   `{"a":["ab","ac"],"b":["b"]}`,
		"[items(mapValues(createObject('B', 1, 'a', 2), lambda('x', add(lambdaVariables('x'), 1))))]":  `[{"key":"a","value":3},{"key":"B","value":2}]`,
		"[intersection(flatten(createArray(range(1, 2), range(2, 2))), range(2, 9))]":                  "[2,3]",
		"[shallowMerge(json('[{\"a\": {\"b\": 1}}, {\"a\": {}}]'))]":                                   `{"a":{}}`,
		"[createArray(indexFromEnd(range(1, 3), 1), tryIndexFromEnd(range(1, 3), 4))]":                 "[3,null]",
		"[format('{0:D3}{1}-{0:00} {2}', 7, null(), uriComponent('a b/c'))]":                           "007-07 a%20b%2Fc",
		"[cidrHost(cidrSubnet('10.144.0.0/20', 24, 3), 0)]":                                            "10.144.3.1",
		"[cidrSubnet('fdad:3236:5555::/48', 52, 1)]":                                                   "fdad:3236:5555:1000::/52",
		"[concat(parseCidr('10.144.0.0/20').netmask, ' ', parseCidr('10.144.0.0/20').lastUsable)]":     "255.255.240.0 10.144.15.254",
	} {
		if got, err := s.text(t.Context(), text); err != nil || rest.Scalar(got) != want {
			t.Errorf("%s = %s, %v; want %s", text, got, err, want)
		}
	}
}

func TestBadInput(t *testing.T) {
	t.Parallel()
	s := newStep(t)
	with := func(section, fields string) string { return "{" + section + "," + one("a", fields)[1:] }
	for want, template := range map[string]string{
		"t.json:2: the function utcNow": one("a", `"kind": "[utcNow()]"`),
		"newGuid differs in every plan": one("a", `"kind": "[newGuid()]"`),
		"pickZones is not supported":    one("a", `"kind": "[pickZones()]"`),
		"set ARM_TENANT_ID":             one("a", `"kind": "[subscription().tenantId]"`),
		"arguments of uri":              one("a", `"kind": "[uri('https://example.test/a/', '/b')]"`),
		"give that parameter a value":   one("a", `"kind": "[deployment().properties.templateLink.uri]"`),
		"no other scope":                with(`"$schema": "https://example.test/subscriptionDeploymentTemplate.json#"`, `"kind": "app"`),
		"arguments of max":              one("a", `"kind": "[max(createArray())]"`),
		"t.json:2: the expression":      one("a", `"kind": "[concat('a']"`),
		"arguments of substring":        one("a", `"kind": "[substring('a', 0, 2)]"`),
		"depends on itself":             one("a", `"kind": "[reference('a').fqdn]"`),
		"correct dependsOn":             one("a", `"dependsOn": ["typo"]`),
		"declared twice":                one("a", `"copy": {"name": "all", "count": 2}`),
		"the step's resource group":     one("..", `"kind": "app"`),
		"grant them this permission":    one("denied", `"kind": "app"`),
		"a plan cannot show":            strings.Replace(one("a", `"properties": {}`), "Web/sites", "Resources/deploymentScripts", 1),
		`t.json:2: the resource has no`: strings.Replace(one("a", `"kind": "app"`), `"apiVersion": "2023-01-01", `, "", 1),
		"refers to itself":              with(`"variables": {"v": "[variables('v')]"}`, `"kind": "[variables('v')]"`),
		"p has no value":                with(`"parameters": {"p": {"type": "int"}}`, `"kind": "[parameters('p')]"`),
		"its maxValue":                  with(`"parameters": {"p": {"type": "int", "defaultValue": 2, "maxValue": 1}}`, `"kind": "[parameters('p')]"`),
	} {
		s.Refuses(template, want)
	}
	s.Input["endpoint"] = s.URL + "/other"
	s.Refuses(estate, "ARM_ENDPOINT")
}

func TestTokens(t *testing.T) {
	t.Parallel()
	login := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		if r.Method == http.MethodGet {
			fmt.Fprintf(w, `{"issuer": "%s/v2.0", "token_endpoint": "%[1]s/oauth2/v2.0/token", "authorization_endpoint": "%[1]s/oauth2/v2.0/authorize"}`, "https://"+r.Host+"/tenant")
			return
		}
		fmt.Fprintf(w, `{"access_token": "for-%s%s", "expires_in": 3600}`, r.FormValue("client_secret"), r.FormValue("client_assertion"))
	}))
	defer login.Close()
	for _, name := range []string{"ARM_CLIENT_SECRET", "ARM_OIDC_TOKEN"} {
		get, err := tokens(rest.Vars{"AZURE_AUTHORITY_HOST": login.URL, "ARM_TENANT_ID": "tenant", "AZURE_CLIENT_ID": "id", name: name}, login.URL, login.Client())
		if err != nil {
			t.Fatal(err)
		}
		if got, err := get(t.Context()); got != "for-"+name {
			t.Errorf("%s: got %q, %v", name, got, err)
		}
	}
}

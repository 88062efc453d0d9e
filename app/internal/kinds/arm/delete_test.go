package arm

import (
	"net/http"
	"strings"
	"testing"

	"github.com/chant-bot/chant/app/internal/kinds/cloudtest"
	"github.com/chant-bot/chant/app/internal/kinds/rest"
)

func pruningStep(t *testing.T) *cloudtest.Step {
	t.Helper()
	s := newStep(t)
	s.Input["delete"] = "owned-only"
	s.Next(all())
	return s
}

func TestDeletesComeLastAndInReverse(t *testing.T) {
	t.Parallel()
	s := pruningStep(t)
	plan := entry("Web/serverfarms", "plan")
	s.Next(all(entry("Authorization/locks", "lock"), plan,
		entry("Network/networkInterfaces", "nic", `"dependsOn": ["ip"], "properties": {"ip": "[resourceId('Microsoft.Network/publicIPAddresses', 'ip')]"}`),
		entry("Network/publicIPAddresses", "ip"),
		entry("Web/sites", "web", `"properties": {"serverFarmId": "[resourceId('Microsoft.Web/serverfarms', 'plan')]"}`, child("config", "appsettings", "{}"), `"kind": "app"`),
		entry("Web/sites/tuning", "web/unlisted")))
	s.Inject(cloudtest.Fault{Method: http.MethodDelete, Path: "/nic", Served: true})
	s.Wrote(all(plan, entry("Web/sites", "new")), "new -lock -web -nic -ip")
	s.Warned("Deleting Microsoft.Web/sites/web also deletes any data")
	s.Input["resourceGroup"] = "elsewhere"
	s.Wrote(all(), "elsewhere")
}

func TestSettingsWithoutADeleteStay(t *testing.T) {
	t.Parallel()
	s := pruningStep(t)
	server := entry("Sql/servers", "db")
	s.Set("/providers/Microsoft.Authorization/providerOperations/microsoft.sql", `{"resourceTypes": [{"operations": [{"name": "Microsoft.Sql/servers/tuning/write"}]}]}`)
	s.Next(all(server, entry("Sql/servers/connectionPolicies", "db/default"), entry("Sql/servers/tuning", "db/current"), entry("Sql/servers/firewallRules", "db/office")))
	s.Wrote(all(server), "-office")
	s.Warned("connectionPolicies/default is not deleted", "tuning/current is not deleted")
}

func TestWhatIsStillDeclaredStays(t *testing.T) {
	t.Parallel()
	network := entry("Network/virtualNetworks", "net")
	inline := entry("Network/virtualNetworks", "net", `"properties": {"subnets": [{"name": "A"}]}`)
	subnet := entry("Network/virtualNetworks/subnets", "net/a")
	disk := entry("Compute/disks", "disk")
	machine := entry("Compute/virtualMachines", "vm", `"properties": {"disks": [{"deleteOption": "Delete", "managedDisk": {"id": "[resourceId('Microsoft.Compute/disks', 'disk')]"}}]}`)
	for _, c := range []struct{ before, after, other, wrote, warning string }{
		{all(network, subnet), all(subnet), all(), "", "step member still declares a part of it"},
		{all(network), all(), all(subnet), "", "step other still declares a part of it"},
		{all(network, subnet), all(inline), all(), "net", ""},
		{all(subnet), all(), all(inline), "", ""},
		{all(inline), all(network, subnet), all(), "a", ""},
		{all(inline), all(network), all(subnet), "", ""},
		{all(inline), all(network), all(), "net", ""},
		{all(disk, machine), all(disk), all(), "", "declares Microsoft.Compute/disks/disk"},
		{all(machine), all(), all(), "-vm", "no step declares: Microsoft.Compute/disks/disk"},
	} {
		s := pruningStep(t)
		s.Next(c.before)
		s.Claim(c.other)
		s.Wrote(c.after, c.wrote)
		s.Warned(c.warning)
	}
}

func TestADeleteFails(t *testing.T) {
	t.Parallel()
	for name, want := range map[string]string{"changed": "HTTP 412", "stuck": "ended as Failed: Stuck"} {
		s := pruningStep(t)
		s.Next(all(entry("Web/sites", name)))
		s.BeforeWrites = func() { s.Set(providers+"Microsoft.Web/sites/changed", `{"etag": "new", "tags": {"keep": "yes"}}`) }
		if _, out := s.Deploy(all()); !strings.Contains(out.Error, want) {
			t.Errorf("got %q, want %s", out.Error, want)
		}
	}
}

func TestDroppedFields(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ typ, before, after, want, warning string }{
		{"Cache/redis", `"tags": {"a": "[parameters('p')]"}`, `"properties": {}`, "tags.a=", ""},
		{"Cache/redis", `"tags": {"a": "[parameters('p')]"}`, `"tags": {}`, "tags.a=", ""},
		{"Cache/redis", `"properties": {"A": 1, "b": "[parameters('p')]"}`, `"properties": {"a": 1}`, "properties.b=", "written without properties.b"},
		{"Cache/redis", `"sku": {"name": "a"}`, `"properties": {}`, "", "cannot reset them: sku"},
		{"Storage/storageAccounts", `"properties": {"acls": {"ipRules": [{"value": "a"}]}, "open": true}`, `"properties": {"acls": {}}`, "ipRules=[]", "cannot reset them: properties.open"},
		{"Web/sites", `"properties": {"siteConfig": {"alwaysOn": true}}`, `"properties": {"siteConfig": {}}`, "", "cannot reset them: properties.siteConfig.alwaysOn"},
	} {
		s := newStep(t)
		s.Input["parameters"] = "p.json"
		s.Files["p.json"] = `{"p": {"credential": "LOGIN"}}`
		s.Vars = []string{"LOGIN=correct-horse"}
		s.Next(plus(`"parameters": {"p": {"type": "securestring"}}`, ofType(c.typ, c.before)))
		s.Set(providers+"Microsoft."+c.typ+"/a", `{"properties": {"theirs": "stays"}}`)
		delete(s.Input, "parameters")
		s.Vars = nil
		got := deploys(t, s, ofType(c.typ, c.after))
		s.Warned(c.warning)
		live := s.Get(providers + "Microsoft." + c.typ + "/a")
		if !strings.Contains(got, c.want) || (got == "") != (c.want == "") || rest.Contains(live, "horse") || !rest.Contains(live, "stays") {
			t.Errorf("%s: planned %q and left %s", c.before, got, live)
		}
		s.Wrote(ofType(c.typ, c.after), "")
	}
}

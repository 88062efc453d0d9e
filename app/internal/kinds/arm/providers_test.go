package arm

import (
	"fmt"
	"net/http"
	"os"
	"strings"
	"testing"

	"github.com/chant-bot/chant/app/internal/kinds/cloudtest"
	"github.com/chant-bot/chant/app/internal/kinds/rest"
	"github.com/chant-bot/chant/engine/digest"
)

func ofType(typ, fields string) string { return strings.Replace(one("a", fields), "Web/sites", typ, 1) }

func child(typ, name, properties string) string {
	return fmt.Sprintf(`"resources": [{"type": %q, "apiVersion": "1", "name": %q, "properties": %s}]`, typ, name, properties)
}

// deploys returns the plan of a template that must apply, and must show no secret.
func deploys(t *testing.T, s *cloudtest.Step, template string) string {
	t.Helper()
	got, out := s.Deploy(template)
	if shown := fmt.Sprint(s.Last.Part.Entries, s.Last.Warnings); out.Error != "" || strings.Contains(shown, "horse") {
		t.Fatalf("planned %s: %s", shown, out.Error)
	}
	return got
}

func converges(t *testing.T, s *cloudtest.Step, template, want string) {
	t.Helper()
	if got, again := deploys(t, s, template), deploys(t, s, template); !strings.Contains(got, want) || again != "" {
		t.Errorf("planned:\n%swant %q, then:\n%s", got, want, again)
	}
}

func TestRemovals(t *testing.T) {
	t.Parallel()
	const (
		public   = `"properties": {"ipConfigurations": [{"name": "a", "properties": {"publicIPAddress": {"id": "/subscriptions/old"}}}]}`
		identity = `"identity": {"type": "UserAssigned", "userAssignedIdentities": {"/subscriptions/old": {}}}`
	)
	for _, c := range []struct{ before, after, removed string }{
		{public, `"properties": {"ipConfigurations": [{"name": "a", "properties": {"publicIPAddress": null}}]}`, "publicIPAddress"},
		{public, `"properties": {"ipConfigurations": [{"name": "a", "properties": {}}]}`, "publicIPAddress"},
		{identity, strings.Replace(identity, "old", "new", 1), `["/subscriptions/old"]`},
		{identity, `"identity": {"type": "SystemAssigned"}`, "userAssignedIdentities"},
		{identity, `"identity": null`, "userAssignedIdentities"},
		{`"properties": {"label": "old"}`, `"properties": {"Label": "[json('null')]"}`, "label"},
		{`"tags": {"a": "old"}`, `"tags": {}`, "tags.a"},
		{`"properties": {"env": [{"name": "A", "value": "old"}]}`, `"properties": {"env": [{"name": "A", "secretRef": "a"}]}`, `env["A"].value`},
		{`"properties": {"sourcePortRange": "old"}`, `"properties": {"sourcePortRanges": ["1"]}`, "sourcePortRange"},
	} {
		s := newStep(t)
		deploys(t, s, ofType("Network/networkInterfaces", c.before))
		converges(t, s, ofType("Network/networkInterfaces", c.after), c.removed+"=")
		if got := s.Get(providers + "Microsoft.Network/networkInterfaces/a").String(); strings.Contains(got, "old") {
			t.Errorf("%s left %s", c.after, got)
		}
	}
}

func TestAFieldThatStaysIsReported(t *testing.T) {
	t.Parallel()
	s, linked := newStep(t), `"properties": {"subnet": "/subscriptions/old"}`
	deploys(t, s, one("a", linked))
	if deploys(t, s, one("a", `"properties": {}`)); !strings.Contains(fmt.Sprint(s.Last.Warnings), "properties.subnet") {
		t.Errorf("the warnings are %q", s.Last.Warnings)
	}
	s.Inject(cloudtest.Fault{Method: http.MethodPut, Status: http.StatusOK, Body: `{"id": "a", ` + linked + "}"})
	if _, out := s.Deploy(one("a", `"properties": {"subnet": null}`)); !strings.Contains(out.Error, "did not remove properties.subnet") {
		t.Errorf("%+v", out)
	}
}

func TestAppService(t *testing.T) {
	t.Parallel()
	const (
		settings = providers + "Microsoft.Web/sites/a/config/appsettings"
		inline   = `"properties": {"siteConfig": {"ftpsState": "Disabled", "ipSecurityRestrictions": [{"name": "office", "priority": 1}],
			"appSettings": [{"name": "B", "value": "b"}, {"name": "A", "value": "a"}], "connectionStrings": [{"name": "db", "connectionString": "x", "type": "Custom"}]}}`
	)
	separate := child("config", "appsettings", `{"A": "child"}`)
	for fields, removal := range map[string]string{inline: `appSettings["EXTRA"].name=`, separate: "properties.EXTRA="} {
		s := newStep(t)
		converges(t, s, one("a", fields), "create")
		var digests []digest.Digest
		for _, secret := range []string{"first-horse", "second-horse"} {
			s.Set(settings, fmt.Sprintf(`{"properties": {"A": %q, "EXTRA": %[1]q}}`, secret))
			if got := deploys(t, s, one("a", fields)); !strings.Contains(got, removal) || rest.Contains(s.Get(settings), "horse") {
				t.Errorf("planned:\n%sand left %s", got, s.Get(settings))
			}
			digests = append(digests, *s.Last.Part.Member.PlanDigest)
		}
		if !digest.Same(digests[0], digests[1]) {
			t.Error("the digest depends on a live setting")
		}
		if deploys(t, s, one("a", inline+","+separate)); s.Get(settings).Get("properties").String() != `{"A":"child"}` {
			t.Errorf("the site overwrote its child with %s", s.Get(settings))
		}
		// Only the apply credentials may list.
		s.Inject(cloudtest.Fault{Method: http.MethodPost, Path: "/list", Status: http.StatusForbidden})
		deploys(t, s, one("a", child("config", "appsettings", "{}")))
		if !strings.Contains(fmt.Sprint(s.Last.Warnings), "removes all appsettings") || s.Get(settings).Get("properties").Len() > 0 {
			t.Errorf("warned %q and left %s", s.Last.Warnings, s.Get(settings))
		}
	}
}

func TestWriteOnlyResources(t *testing.T) {
	t.Parallel()
	s := newStep(t)
	for range 2 {
		deploys(t, s, ofType("KeyVault/vaults", child("accessPolicies", "add", `{"accessPolicies": [{"objectId": "a"}]}`)))
		deploys(t, s, one("a", child("config", "authsettings", `{"enabled": true}`)))
	}
	if got := strings.Join(s.Writes(), " "); got != "rg a add a authsettings add authsettings" {
		t.Errorf("wrote %s", got)
	}
}

func TestAContainerAppKeepsItsSecrets(t *testing.T) {
	t.Parallel()
	s, app := newStep(t), providers+"Microsoft.App/containerApps/a"
	s.Set(app, `{"properties": {"configuration": {"secrets": [{"name": "db", "value": "correct-horse"}]}}}`)
	if converges(t, s, ofType("App/containerApps", `"tags": {"v": "2"}`), "tags.v"); !rest.Contains(s.Get(app), "correct-horse") {
		t.Errorf("left %s", s.Get(app))
	}
}

func TestAParameterFromTheCredentials(t *testing.T) {
	t.Parallel()
	s, site := newStep(t), providers+"Microsoft.Web/sites/a"
	s.Input["parameters"], s.Files["p.json"] = "p.json", `{"parameters": {"p": {"credential": "DB_LOGIN"}}}`
	template := `{"parameters": {"p": {"type": "secureString"}},` + one("a", `"kind": "[concat('x-', parameters('p'))]"`)[1:]
	s.Refuses(template, "is not set")
	s.Refuses(strings.Replace(template, "secureS", "s", 1), "securestring")
	var digests []digest.Digest
	for _, secret := range []string{"first-horse", "second-horse", "third-horse"} {
		s.Vars = []string{"DB_LOGIN=" + secret}
		deploys(t, s, template)
		if saved, err := os.ReadFile(s.Last.File); err != nil || strings.Contains(string(saved), "horse") || !rest.Contains(s.Get(site), "x-"+secret) {
			t.Errorf("deployed %s and saved %s, %v", s.Get(site), saved, err)
		}
		digests = append(digests, *s.Last.Part.Member.PlanDigest)
	}
	if !digest.Same(digests[1], digests[2]) {
		t.Error("the digest depends on the secret")
	}
}

func TestPassingFaults(t *testing.T) {
	t.Parallel()
	s := newStep(t)
	for i, f := range []cloudtest.Fault{
		{Method: http.MethodGet, Path: "/operations/"},
		{Method: http.MethodPut, Status: http.StatusBadGateway},
		{Method: http.MethodPut, Served: true},
	} {
		s.Inject(f)
		converges(t, s, one("a", fmt.Sprintf(`"kind": "%d"`, i)), "kind")
	}
	s.Inject(cloudtest.Fault{Method: http.MethodPut}, cloudtest.Fault{Method: http.MethodPut, Status: http.StatusPreconditionFailed})
	if _, out := s.Deploy(one("a", `"kind": "lost"`)); out.Error == "" {
		t.Error("a write that never happened counts as applied")
	}
}

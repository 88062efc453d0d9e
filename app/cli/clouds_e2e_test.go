//go:build e2e || soak

package cli

import (
	"testing"

	"github.com/chant-bot/chant/app/internal/kinds/cloudtest"
)

// cloudChain has an ARM template that reads a, and a GCP manifest that reads the template.
func cloudChain(t *testing.T) (cloud *cloudtest.Server, files map[string]string, deployed func(group string)) {
	t.Helper()
	cloud, files = cloudtest.Start(), twoComponents()
	t.Cleanup(cloud.Close)
	files["arm.component.yaml"] = component("arm", "", "{kind: arm-deploy, template: arm.json, location: eastus, resourceGroup: {stackOutput: {stack: a, name: content}}}")
	files["gcp.component.yaml"] = component("gcp", "", "{kind: gcp-apply, manifest: gcp.yaml, project: {stackOutput: {stack: arm, name: host}}}")
	files["arm.json"] = `{"resources": [{"type": "Microsoft.Web/sites", "apiVersion": "1", "name": "[resourceGroup().name]"}],
		"outputs": {"host": {"type": "string", "value": "[reference(resourceGroup().name).fqdn]"}}}`
	files["gcp.yaml"] = "{apiVersion: pubsub.cnrm.cloud.google.com/v1beta1, kind: PubSubTopic, metadata: {name: events}}"
	return cloud, files, func(group string) {
		t.Helper()
		if cloud.Get("/v1/projects/"+group+".example.test/topics/events").IsAbsent() || len(cloud.Writes()) != 3 {
			t.Errorf("wrote %q", cloud.Writes())
		}
	}
}

func TestARMAndGCPDeployWithoutAPullRequest(t *testing.T) {
	t.Parallel()
	for _, command := range []string{"promote", "fan-out"} {
		cloud, files, deployed := cloudChain(t)
		w := newWorkspace(t, files)
		w.environ = cloud.Credentials()
		w.expect(Done, w.run(command, ""))
		deployed("a")
	}
}

//go:build soak

package cli

import (
	"path/filepath"
	"testing"

	"github.com/chant-bot/chant/engine/drivers/testenv"
)

func TestAMoveToConfigConnectorDeletesNothing(t *testing.T) {
	t.Parallel()
	cluster := testenv.StartKubernetes(t)
	r := newTopicRepo(t, "root", prune)
	r.useCredentials("KUBECONFIG=" + cluster.Kubeconfig(t, "admin", "default"))
	crd := filepath.Join(t.TempDir(), "crd.yaml")
	r.write(crd, `{apiVersion: apiextensions.k8s.io/v1, kind: CustomResourceDefinition, metadata: {name: pubsubtopics.pubsub.cnrm.cloud.google.com},
  spec: {group: pubsub.cnrm.cloud.google.com, scope: Namespaced, names: {kind: PubSubTopic, plural: pubsubtopics},
    versions: [{name: v1beta1, served: true, storage: true, schema: {openAPIV3Schema: {type: object}}}]}}`)
	cluster.Kubectl(t, "apply", "--filename="+crd)
	cluster.Kubectl(t, "wait", "--for=condition=Established", "--filename="+crd)

	p := r.open(edits{
		"shop.yaml": "# empty\n", "connector.yaml": topics("carts"),
		"connector.component.yaml": component("connector", "", "{kind: kubectl-apply, manifest: connector.yaml}"),
	})
	r.notes(p, "step shop does not delete what step connector declares: .*carts")
	r.ship(Done, p)
	r.hasTopics("carts stock")
	cluster.Kubectl(t, "get", "pubsubtopic/carts")
}

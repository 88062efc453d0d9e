//go:build e2e || soak

package kubectl

import (
	"slices"
	"strings"
	"testing"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/digest"
)

const (
	probe   = "livenessProbe: {httpGet: {port: 80}}"
	release = `apiVersion: apps/v1
kind: Deployment
metadata: {name: NAME, labels: {app.kubernetes.io/managed-by: Helm}}
spec:
  selector: {matchLabels: {app: a}}
  template:
    metadata: {labels: {app: a}}
    spec:
      containers: [{name: app, image: "app:1", ports: [{containerPort: 80}], ` + probe + "}]\n"
)

func takingOver(target engine.Target, manager string) engine.Target {
	target.Input["takeOver"] = digest.ArrayOf(digest.StringOf(manager))
	return target
}

func (c cluster) release(t *testing.T, name string, edits ...string) engine.Target {
	t.Helper()
	target := c.target(t, name, texts{"a.yaml": strings.NewReplacer(append(edits, "NAME", name)...).Replace(release)})
	delete(target.Input, "delete")
	return target
}

// deploy checks that a plan lists exactly what its apply changes in a Deployment, and the takeovers.
func (c cluster) deploy(t *testing.T, target engine.Target, takeovers ...string) fields {
	t.Helper()
	read := func() fields {
		v, err := digest.Decode([]byte(c.Kubectl(t, "get", "deployment", target.Member, "-o=json")))
		check(t, err)
		return leaves(object{v})
	}
	want := read()
	p, err := c.Plan(t.Context(), target, nil)
	check(t, err)
	var listed []string
	for _, a := range p.Part.Entries[0].Attributes {
		if strings.HasPrefix(a.Path, "@takeOver") {
			listed = append(listed, text(a.Before))
		} else {
			want[a.Path] = a.After
		}
	}
	c.apply(t, p)
	if got := read(); !digest.ObjectOf(got).Equal(digest.ObjectOf(want)) || !slices.Equal(listed, takeovers) {
		t.Fatalf("planned %v with takeovers %q, applied %v", want, listed, got)
	}
	return want
}

func (c cluster) takeover(t *testing.T) {
	t.Helper()
	const app = "spec.template.spec.containers[app]."
	c.Kubectl(t, "create", "--field-manager=helm", "-f", c.release(t, "chart").ProjectDir)
	c.Kubectl(t, "patch", "deployment", "chart", "--field-manager=autoscaler", "-p", `{"spec": {"replicas": 5}}`)
	c.deploy(t, c.release(t, "chart"))
	for _, edit := range [][]string{{probe, ""}, {"app:1", "app:2"}} {
		_, err := c.Plan(t.Context(), c.release(t, "chart", edit...), nil)
		wantError(t, err, `add "helm" to the step's "takeOver"`)
	}
	got := c.deploy(t, takingOver(c.release(t, "chart", probe, "", "app:1", "app:2"), "helm"), "helm")
	if !got[app+"livenessProbe.httpGet.port"].IsAbsent() || got["spec.replicas"].String() != "5" || text(got[`metadata.labels["`+managedByLabel+`"]`]) != "Helm" {
		t.Errorf("after the takeover: %v", got)
	}

	p := c.plan(t, takingOver(c.release(t, "chart", probe, "", "app:1", "app:2"), "kubectl-set"))
	c.Kubectl(t, "set", "image", "deployment/chart", "app=app:3")
	if out, err := c.Apply(t.Context(), p, nil); err != nil || !out.Moved {
		t.Errorf("Apply = %+v, %v for a takeover that was not planned", out, err)
	}
	c.deploy(t, takingOver(c.release(t, "chart", probe, "", "app:1", "app:3"), "kubectl-set"), "kubectl-set")
	c.plan(t, c.release(t, "chart", probe, "", "app:1", "app:4"), "~ Deployment.apps/default/chart: "+app+"image")
}

func (c cluster) recreate(t *testing.T) {
	t.Helper()
	const role = "{apiVersion: rbac.authorization.k8s.io/v1, kind: ClusterRole, metadata: {name: last, labels: {" + stackLabel + ": single}}}"
	c.Kubectl(t, "apply", "--server-side", "--field-manager=chant:single", "-f", c.release(t, "single", "apiVersion", "---\n"+role+"\n---\napiVersion").ProjectDir)
	edit := []string{"  selector", "  strategy: {type: Recreate}\n  selector"}
	c.deploy(t, c.release(t, "single", edit...))
	pruning := c.release(t, "single", edit...)
	pruning.Input["delete"] = digest.StringOf("owned-only")
	c.plan(t, pruning, "- ClusterRole"+rbacGroup+"/last")
}

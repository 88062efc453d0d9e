//go:build e2e || soak

package kubectl

import (
	"context"
	"crypto/tls"
	"errors"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/chant-bot/chant/app/internal/kinds"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/drivers/exec"
	"github.com/chant-bot/chant/engine/record"
)

func limitRange(name string) string {
	return "---\n{apiVersion: v1, kind: LimitRange, metadata: {name: " + name + "}}\n"
}

func (c cluster) field(t *testing.T, name, jsonPath string) string {
	t.Helper()
	return c.Kubectl(t, "get", name, "--ignore-not-found", "--show-managed-fields", "-o=jsonpath={"+jsonPath+"}")
}

// version returns a step with its earlier manifests: the last applied one, and then the unfinished ones.
func (c cluster) version(t *testing.T, stack, manifest string, earlier ...string) engine.Target {
	t.Helper()
	target := c.target(t, stack, texts{"a.yaml": manifest})
	for i, then := range earlier {
		target.Earlier = append(target.Earlier, engine.EarlierStep{Target: c.version(t, stack, then), Unfinished: i > 0, Same: then == manifest})
	}
	return target
}

func (c cluster) ship(t *testing.T, target engine.Target) {
	t.Helper()
	p, err := c.Plan(t.Context(), target, nil)
	check(t, err)
	c.apply(t, p)
}

func (c cluster) wantFailure(t *testing.T, p engine.Planned, sink engine.Sink, want string) engine.Outcome {
	t.Helper()
	out, err := c.Apply(t.Context(), p, sink)
	if err != nil || out.Moved || !strings.Contains(out.Error, want) {
		t.Fatalf("Apply = %+v, %v, want a failure with %q", out, err, want)
	}
	return out
}

// limitedTo returns the cluster as a user with some verbs on some resources of a new namespace.
func (c cluster) limitedTo(t *testing.T, namespace, verbs, resources string) cluster {
	t.Helper()
	c.Kubectl(t, "create", "namespace", namespace)
	c.Kubectl(t, "-n="+namespace, "create", "role", "chant", "--verb="+verbs, "--resource="+resources)
	c.Kubectl(t, "-n="+namespace, "create", "rolebinding", "chant", "--role=chant", "--user="+namespace)
	// The user "limited" may be under the plan policy, so the test's administrator acts as another.
	return c.overriding(t, namespace, "users: [{name: test, user: {token: admin-token, as: "+namespace+"}}]")
}

// overriding returns the cluster with some entries of its kubeconfig replaced.
func (c cluster) overriding(t *testing.T, namespace, entries string) cluster {
	t.Helper()
	file := filepath.Join(t.TempDir(), "kubeconfig")
	check(t, os.WriteFile(file, []byte(entries), 0o600))
	c.admin = []string{"KUBECONFIG=" + file + ":" + c.Kubeconfig(t, "admin", namespace)}
	return c
}

// behindProxy returns the cluster at a URL with a path, as Rancher serves it.
func (c cluster) behindProxy(t *testing.T) cluster {
	t.Helper()
	server, err := url.Parse(c.URL)
	check(t, err)
	proxy := httputil.NewSingleHostReverseProxy(server)
	proxy.Transport = &http.Transport{TLSClientConfig: &tls.Config{InsecureSkipVerify: true}}
	front := httptest.NewTLSServer(http.StripPrefix("/clusters/a", proxy))
	t.Cleanup(front.Close)
	return c.overriding(t, "", "clusters: [{name: test, cluster: {server: '"+front.URL+"/clusters/a', insecure-skip-tls-verify: true}}]")
}

// removal empties a manifest with credentials that cannot list.
func (c cluster) removal(t *testing.T) {
	t.Helper()
	limited := c.limitedTo(t, "unlisted", "get,create,patch,delete", "limitranges")
	c.ship(t, c.version(t, "unlisted", limitRange("own, namespace: unlisted")))
	c.ship(t, c.version(t, "neighbour", limitRange("other, namespace: unlisted")))
	p := c.plan(t, limited.version(t, "unlisted", "", limitRange("own")+limitRange("other")+configMap("hidden", "a")), "- LimitRange/unlisted/own")
	wantWarning(t, p, "cannot get ConfigMap/unlisted/hidden")
	c.apply(t, p)
	if got := c.Kubectl(t, "-n=unlisted", "get", "limitranges", "-o=name"); got != "limitrange/other\n" {
		t.Errorf("left after pruning: %s", got)
	}
}

func (c cluster) deleteRaces(t *testing.T) {
	t.Helper()
	c = c.behindProxy(t)
	before := configMap("busy", "a") + configMap("taken", "a") + configMap("vanished", "a")
	c.ship(t, c.version(t, "races", before))
	p := c.plan(t, c.version(t, "races", "", before), "- ConfigMap/default/busy", "- ConfigMap/default/taken", "- ConfigMap/default/vanished")
	p.Target.Ready = func() error { // after the apply has read the objects
		c.Kubectl(t, "annotate", "configmap/busy", "controller=wrote")
		c.ship(t, c.version(t, "taker", configMap("taken", "a")))
		c.Kubectl(t, "delete", "configmap/vanished")
		return nil
	}
	out := c.wantFailure(t, p, nil, "ConfigMap/default/taken was not deleted")
	for _, e := range p.Part.Entries {
		exists := c.field(t, "configmap/"+e.Name, ".metadata.uid") != ""
		if got := out.Progress.ResultOf(e).Outcome; exists != (e.Name == "taken") || exists == (got == record.OutcomeApplied) {
			t.Errorf("%s exists: %t, and is reported as %s", e.Name, exists, got)
		}
	}
}

func (c cluster) beside(target, other engine.Target) engine.Target {
	target.Claimed = func(ctx context.Context) (map[string]string, error) {
		resources, err := c.Declared(ctx, other)
		claims := texts{}
		for _, r := range resources {
			claims[r.ID] = other.Member
		}
		return claims, err
	}
	return target
}

func (c cluster) move(t *testing.T) {
	t.Helper()
	c.rt.Pool = exec.NewPool(1) // Claimed needs a slot too
	const moved, label = "~ ConfigMap/default/moved: ", `metadata.labels["` + stackLabel + `"]`
	three, two, one := configMap("moved", "a, b: b, c: c"), configMap("moved, namespace: default", "a, b: b"), configMap("moved", "a")
	c.ship(t, c.version(t, "from", three))
	uid := c.field(t, "configmap/moved", ".metadata.uid")
	wantOwner := func(stack, data string) {
		t.Helper()
		if got := c.field(t, "configmap/moved", ".metadata.uid} {.metadata.managedFields[*].manager} {.data"); got != uid+" chant:"+stack+" "+data {
			t.Errorf("after the move to %s: %s", stack, got)
		}
	}

	arrives := c.plan(t, c.version(t, "to", three), moved+label)
	leaves := c.plan(t, c.beside(c.version(t, "from", "", three), arrives.Target))
	c.apply(t, arrives)
	c.apply(t, leaves)
	wantOwner("to", `{"a":"a","b":"b","c":"c"}`)

	arrives = c.plan(t, c.version(t, "renamed", two), moved+"data.c, "+label+", @takeOver[chant:to]")
	removed := c.beside(c.version(t, "to", three), arrives.Target)
	removed.Destroy = true
	c.apply(t, c.plan(t, removed))
	c.apply(t, arrives)
	wantOwner("renamed", `{"a":"a","b":"b"}`)

	c.plan(t, c.beside(c.version(t, "sharing", one), arrives.Target), moved+label)

	// Earlier releases left the old manager on a moved object.
	c.Kubectl(t, "apply", "--server-side", "--field-manager=chant:old", "-f", arrives.Target.ProjectDir)
	c.apply(t, c.plan(t, c.version(t, "renamed", one), moved+"data.b, @takeOver[chant:old]"))
	wantOwner("renamed", `{"a":"a"}`)
}

func (c cluster) upstream(t *testing.T) {
	t.Helper()
	const (
		crd = `{apiVersion: apiextensions.k8s.io/v1, kind: CustomResourceDefinition, metadata: {name: gears.example.org}, spec: {group: example.org,
  scope: Cluster, names: {kind: Gear, plural: gears}, versions: [{name: v1, served: true, storage: true, schema: {openAPIV3Schema: {type: object}}}]}}`
		binding  = "{apiVersion: rbac.authorization.k8s.io/v1, kind: RoleBinding, metadata: {name: a}, roleRef: {kind: Role, name: absent}}"
		unserved = "{apiVersion: example.org/v1, kind: Cog, metadata: {name: a}}"
	)
	c.ship(t, c.version(t, "gears", crd))
	limited := c.limitedTo(t, "binder", "get,create,patch", "rolebindings")
	for manifest, want := range map[string]bool{
		configMap("a, namespace: hunter2", "b"): true,
		unserved:                                true,
		binding:                                 true,
		"{apiVersion: example.org/v2, kind: Gear, metadata: {name: a}}":                                                           true,
		"{apiVersion: example.org/v1, kind: Gear, metadata: {name: a}, teeth: 1}":                                                 true,
		"{apiVersion: v1, kind: Pod, metadata: {name: a}, spec: {serviceAccountName: absent, containers: [{name: a, image: a}]}}": true,
		"{apiVersion: apps/v1, kind: Deploymnt, metadata: {name: a}}":                                                             false,
		"{apiVersion: networking.k8s.io/v1beta1, kind: Ingress, metadata: {name: a}}":                                             false,
		configMap("a", "b") + "misspelt: 1":                                                                                       false,
	} {
		target := c.version(t, "downstream", manifest)
		target.Secrets = []digest.Value{digest.StringOf("hunter2")}
		if manifest == binding { // only an administrator may bind a missing role
			target.Credentials = limited.admin
		}
		_, err := c.Plan(t.Context(), target, nil)
		if wantError(t, err, ""); errors.Is(err, kinds.ErrNeedsUpstream) != want {
			t.Errorf("%v: want ErrNeedsUpstream: %t", err, want)
		}
	}
	got, err := c.Declared(t.Context(), c.version(t, "downstream", "---\n"+unserved+"\n---\n{apiVersion: example.org/v1, kind: Gear, metadata: {name: a, namespace: stray}}"))
	if err != nil || len(got) != 2 || got[0].Address != "Cog.example.org/default/a" || got[1].Address != "Gear.example.org/a" {
		t.Errorf("Declared = %+v, %v", got, err)
	}
}

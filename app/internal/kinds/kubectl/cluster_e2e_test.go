//go:build e2e || soak

package kubectl

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/chant-bot/chant/app/internal/kinds"
	"github.com/chant-bot/chant/app/internal/kinds/kindtest"
	"github.com/chant-bot/chant/comments/changes"
	"github.com/chant-bot/chant/comments/redact"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/drivers/exec"
	"github.com/chant-bot/chant/engine/drivers/testenv"
)

type cluster struct {
	*testenv.Kubernetes
	driver
	admin []string
}

func startCluster(t *testing.T) cluster {
	t.Helper()
	testenv.Sandbox(t)
	sandbox, err := exec.DetectWall(t.Context(), exec.WallBwrap)
	check(t, err)
	k := testenv.StartKubernetes(t)
	return cluster{k, driver{kinds.Runtime{Sandbox: sandbox}}, []string{"KUBECONFIG=" + k.Kubeconfig(t, "admin", "")}}
}

func TestCluster(t *testing.T) {
	t.Parallel()
	c := startCluster(t)
	cases := map[string]func(cluster, *testing.T){
		"conformance": cluster.conformance, "prune": cluster.prune, "errors": cluster.errors,
		"wait": cluster.waiting, "upstream": cluster.upstream,
	}
	if testenv.Soak {
		maps.Copy(cases, map[string]func(cluster, *testing.T){
			"application": cluster.application, "ownership": cluster.ownership, "limited rights": cluster.limitedRights,
			"takeover": cluster.takeover, "delete races": cluster.deleteRaces,
			"recreate": cluster.recreate, "removal": cluster.removal, "move": cluster.move, "job": cluster.job,
			"first rollout": cluster.firstRollout, "expiring job": cluster.expiringJob,
		})
	}
	for name, test := range cases {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			test(c, t)
		})
	}
}

func (c cluster) target(t *testing.T, stack string, files texts) engine.Target {
	t.Helper()
	target := kindtest.Target(t, stack, texts{"manifest": ".", "delete": "owned-only", "context": "test"}, files)
	target.Credentials = c.admin
	return target
}

// plan checks the titles of the changes, and that no secret is shown.
func (c cluster) plan(t *testing.T, target engine.Target, want ...string) engine.Planned {
	t.Helper()
	var log, got []string
	p, err := c.Plan(t.Context(), target, func(line string) { log = append(log, line) })
	check(t, err)
	for _, e := range p.Part.Entries {
		if changes.Changing(e) {
			got = append(got, changes.Title(e))
		}
	}
	if !slices.Equal(got, want) {
		t.Errorf("planned %q, want %q", got, want)
	}
	part, err := p.Part.MarshalJSON()
	check(t, err)
	shown := fmt.Sprint(string(part), log)
	if strings.Contains(shown, "hunter") || strings.Contains(shown, "aHVudGVy") || redact.Text(string(part)) != string(part) {
		t.Errorf("the plan shows a secret: %s", shown)
	}
	return p
}

func (c cluster) apply(t *testing.T, p engine.Planned) {
	t.Helper()
	if out, err := c.Apply(t.Context(), p, nil); err != nil || out.Error != "" {
		t.Fatalf("Apply = %+v, %v", out, err)
	}
}

func wantWarning(t *testing.T, p engine.Planned, want string) {
	t.Helper()
	if !strings.Contains(fmt.Sprint(p.Warnings), want) {
		t.Errorf("the warnings %q omit %q", p.Warnings, want)
	}
}

func (c cluster) conformance(t *testing.T) {
	t.Helper()
	// The suite names objects after its cases, and other tests use the default namespace at the same time.
	const namespace = "conformance"
	c.Kubectl(t, "create", "namespace", namespace)
	field := func(t *testing.T, name, jsonPath string) string {
		t.Helper()
		return c.Kubectl(t, "-n="+namespace, "get", name, "--ignore-not-found", "-o=jsonpath={"+jsonPath+"}")
	}
	kindtest.Run(t, kindtest.Fixture{
		Kind: Kind(), Runtime: c.rt, Credentials: []string{"KUBECONFIG=" + c.Kubeconfig(t, "admin", namespace)},
		Step: func(member, value string) (input, files texts) {
			return texts{"manifest": "k8s"}, texts{"k8s/a.yaml": configMap(member, value)}
		},
		Resource: kindtest.Addition{
			Name: "extra",
			Step: func(member string) (input, files texts) {
				return texts{"manifest": "k8s"}, texts{"k8s/a.yaml": configMap(member, "one") + limitRange(member+"-extra")}
			},
			Exists: func(t *testing.T, target engine.Target) bool {
				t.Helper()
				return field(t, "limitrange/"+target.Member+"-extra", ".metadata.uid") != ""
			},
		},
		Field: kindtest.Addition{
			Name: "optional",
			Step: func(member string) (input, files texts) {
				return texts{"manifest": "k8s"}, texts{"k8s/a.yaml": configMap(member, "one, optional: set")}
			},
			Exists: func(t *testing.T, target engine.Target) bool {
				t.Helper()
				return field(t, "configmap/"+target.Member, ".data.optional") != ""
			},
		},
		Deployed: func(t *testing.T, target engine.Target) string {
			t.Helper()
			return field(t, "configmap/"+target.Member, ".data.a")
		},
		Drift: func(t *testing.T, target engine.Target, value string) {
			t.Helper()
			c.Kubectl(t, "-n="+namespace, "patch", "configmap", target.Member, "--field-manager=chant", "-p", `{"data": {"a": "`+value+`"}}`)
		},
	})
}

func (c cluster) application(t *testing.T) {
	t.Helper()
	data, err := os.ReadFile("testdata/shop.yaml")
	check(t, err)
	shop := func(edits ...string) engine.Target {
		return c.target(t, "shop", texts{"a.yaml": strings.NewReplacer(edits...).Replace(string(data))})
	}
	p := c.plan(t, shop(), "+ Widget.example.com/shop/a", "+ Namespace/shop", "+ "+crdType+"/widgets.example.com",
		"+ Service/default/shop", "+ Job.batch/default/shop", "+ Secret/default/shop")
	wantWarning(t, p, "Namespace/shop are not validated")
	c.apply(t, p)

	// A crash before the outcome was recorded.
	check(t, os.Truncate(filepath.Join(p.Target.RunDir, "outcome.json"), 0))
	if out, found, err := c.Recover(t.Context(), p); err != nil || !found || out.Unknown || out.Error != "" {
		t.Errorf("Recover = %+v, %t, %v for a complete apply", out, found, err)
	}

	p = c.plan(t, shop("size: 1", "size: 2", "ClusterIP", "NodePort", "hunter2, old: hunter1", "hunter3"),
		"~ Widget.example.com/shop/a: spec.size", "~ Service/default/shop: spec.externalTrafficPolicy, spec.ports[0].nodePort, spec.type",
		"~ Secret/default/shop: data.login, data.old")
	c.Kubectl(t, "annotate", "service", "shop", "unrelated=change")
	c.apply(t, p)
	if got := c.Kubectl(t, "get", "secret", "shop", "-o=jsonpath={.data}"); got != `{"login":"aHVudGVyMw=="}` {
		t.Errorf("the Secret holds %s", got)
	}
	_, err = c.Plan(t.Context(), shop("shop:1", "shop:2", "stringData", "type: other\nstringData"), nil)
	wantError(t, err, `Secret "shop" is invalid`)
}

func (c cluster) prune(t *testing.T) {
	t.Helper()
	files := texts{
		"kustomization.yaml":         "resources: [../base]\nsecretGenerator: [{name: pruned, envs: [env], options: {disableNameSuffixHash: true}}]",
		"env":                        "A=hunter2",
		"../base/kustomization.yaml": "resources: [a.yaml]",
		"../base/a.yaml":             configMap("retained", "one"),
	}
	c.apply(t, c.plan(t, c.target(t, "prune", files), "+ ConfigMap/default/retained", "+ Secret/default/pruned"))
	c.Kubectl(t, "create", "secret", "generic", "copy")
	c.Kubectl(t, "label", "secret", "copy", managedByLabel+"=chant", stackLabel+"=prune")
	files["kustomization.yaml"] = "resources: [../base]"
	never := c.target(t, "prune", files)
	delete(never.Input, "delete")
	c.plan(t, never)
	c.apply(t, c.plan(t, c.target(t, "prune", files), "- Secret/default/pruned"))
	if got := c.Kubectl(t, "get", "secrets,configmaps", "-l", stackLabel+"=prune", "-o=name"); got != "secret/copy\nconfigmap/retained\n" {
		t.Errorf("left after pruning: %s", got)
	}
}

func (c cluster) ownership(t *testing.T) {
	t.Helper()
	files := texts{"a.yaml": configMap("owned", "one")}
	first := c.target(t, "first", files)
	manifest := filepath.Join(first.ProjectDir, "a.yaml")
	c.Kubectl(t, "apply", "-f", manifest)
	_, err := c.Plan(t.Context(), first, nil)
	wantError(t, err, `add "kubectl-client-side-apply" to`)
	const label = `metadata.labels["` + stackLabel + `"]`
	c.apply(t, c.plan(t, takingOver(c.target(t, "first", texts{"a.yaml": configMap("owned", "two")}), "kubectl-client-side-apply"),
		`~ ConfigMap/default/owned: data.a, metadata.labels["`+managedByLabel+`"], `+label+", @takeOver[kubectl-client-side-apply]"))

	p := c.plan(t, c.target(t, "second", files), "~ ConfigMap/default/owned: data.a, "+label)
	wantWarning(t, p, "over from chant:first")
	c.apply(t, p)

	p = c.plan(t, c.target(t, "second", files))
	c.Kubectl(t, "patch", "configmap", "owned", "-p", `{"data": {"a": "edited"}}`)
	if out, err := c.Apply(t.Context(), p, nil); err != nil || !out.Moved {
		t.Errorf("Apply = %+v, %v, want Moved", out, err)
	}
	_, err = c.Plan(t.Context(), p.Target, nil)
	wantError(t, err, `"kubectl-patch"`)
}

// limitedRights plans with the documented verbs on one type, and applies with more.
func (c cluster) limitedRights(t *testing.T) {
	t.Helper()
	policy, err := os.ReadFile("../../../../docs/reference/kubernetes-plan-policy.yaml")
	check(t, err)
	c.Kubectl(t, "create", "-f", c.target(t, "policy", texts{"a.yaml": strings.ReplaceAll(string(policy), "chant-plan", "limited")}).ProjectDir)
	c.Kubectl(t, "create", "namespace", "team")
	c.Kubectl(t, "-n=team", "create", "role", "plan", "--verb=get,list,create,patch", "--resource=configmaps")
	c.Kubectl(t, "-n=team", "create", "rolebinding", "plan", "--role=plan", "--user=limited")
	c.apply(t, c.plan(t, c.target(t, "team", texts{"a.yaml": "{apiVersion: v1, kind: Secret, metadata: {name: a, namespace: team}}"}), "+ Secret/team/a"))
	target := c.target(t, "team", texts{"a.yaml": configMap("a", "one")})
	target.Credentials = []string{"KUBECONFIG=" + c.Kubeconfig(t, "limited", "team")}
	p := c.plan(t, target, "+ ConfigMap/team/a")
	wantWarning(t, p, "team/secrets")

	other := filepath.Join(t.TempDir(), "kubeconfig")
	check(t, os.WriteFile(other, []byte("clusters: [{name: test, cluster: {server: '"+c.URL+"/other'}}]"), 0o600))
	p.Target.Credentials = []string{"KUBECONFIG=" + other + ":" + c.Kubeconfig(t, "admin", "")}
	_, err = c.Apply(t.Context(), p, nil)
	wantError(t, err, "use one server URL")

	p.Target.Credentials = c.admin
	c.apply(t, p)
	c.Kubectl(t, "-n=team", "get", "secret/a", "configmap/a")

	for range 30 { // the server loads a policy in the background
		target.RunDir = t.TempDir()
		out, err := c.Apply(t.Context(), c.plan(t, target), nil)
		check(t, err)
		if strings.Contains(out.Error, "may only make dry runs") {
			c.plan(t, target)
			return
		}
	}
	t.Error("the documented policy lets the plan credentials apply")
}

func (c cluster) errors(t *testing.T) {
	t.Helper()
	for want, files := range map[string]texts{
		"does not serve Gadget":         {"a.yaml": "{apiVersion: v1, kind: Gadget, metadata: {name: a}}"},
		"ConfigMap/default/a twice":     {"a.yaml": configMap("a", "b"), "b.yml": configMap("a, namespace: default", "b")},
		"no Kubernetes objects":         {"a.yaml": "# nothing"},
		"misspelt":                      {"a.yaml": configMap("a", "b") + "misspelt: 1"},
		`namespaces "absent" not found`: {"a.yaml": configMap("a, namespace: absent", "b")},
		".data.a":                       {"a.yaml": "{apiVersion: v1, kind: Secret, metadata: {name: a}, data: {a: [hunter2]}}"},
		"literal":                       {"kustomization.yaml": "secretGenerator: [{name: a, literals: [a=hunter1, hunter2]}]"},
		"unknown field":                 {"kustomization.yaml": "resourcez: []"},
	} {
		_, err := c.Plan(t.Context(), c.target(t, "errors", files), nil)
		wantError(t, err, want)
	}
}

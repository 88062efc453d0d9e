//go:build e2e || soak

// Package chart_test installs the Helm chart on a real kube-apiserver.
package chart_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"os/exec"
	"slices"
	"strings"
	"testing"

	"github.com/chant-bot/chant/engine/drivers/testenv"
)

const (
	charts   = "../../../../charts/"
	values   = charts + "testdata/"
	examples = charts + "examples/"
)

// namespace is one namespace of the cluster.
type namespace struct {
	t          *testing.T
	cluster    *testenv.Kubernetes
	name       string
	kubeconfig string
}

func newNamespace(t *testing.T, cluster *testenv.Kubernetes, level string) namespace {
	t.Helper()
	name := strings.ToLower(t.Name()[strings.LastIndexByte(t.Name(), '/')+1:])
	cluster.Kubectl(t, "create", "namespace", name)
	cluster.Kubectl(t, "label", "namespace", name, "pod-security.kubernetes.io/enforce="+level)
	return namespace{t, cluster, name, cluster.Kubeconfig(t, "admin", name)}
}

func (n namespace) run(stdin []byte, program string, args ...string) (string, error) {
	cmd := exec.CommandContext(n.t.Context(), testenv.Program(n.t, program), args...)
	cmd.Env, cmd.Stdin = []string{"HOME=" + n.t.TempDir(), "KUBECONFIG=" + n.kubeconfig}, bytes.NewReader(stdin)
	out, err := cmd.CombinedOutput()
	return string(out), err
}

func (n namespace) helm(args ...string) string {
	n.t.Helper()
	out, err := n.run(nil, "helm", args...)
	if err != nil {
		n.t.Fatalf("helm %v: %v\n%s", args, err, out)
	}
	return out
}

// createPod does the work of the StatefulSet controller, which this cluster does not run.
func (n namespace) createPod() (string, error) {
	n.t.Helper()
	var spec map[string]json.RawMessage
	var volumes []json.RawMessage
	template := n.cluster.Kubectl(n.t, "-n", n.name, "get", "statefulset", "chant", "-o", "jsonpath={.spec.template.spec}")
	err := json.Unmarshal([]byte(template), &spec)
	if err == nil {
		err = json.Unmarshal(spec["volumes"], &volumes)
	}
	if err == nil {
		spec["volumes"], err = json.Marshal(append(volumes, json.RawMessage(`{"name":"state","persistentVolumeClaim":{"claimName":"state-chant-0"}}`)))
	}
	text, specErr := json.Marshal(spec)
	if err != nil || specErr != nil {
		n.t.Fatal(err, specErr)
	}
	return n.run(fmt.Appendf(nil, `{"apiVersion":"v1","kind":"Pod","metadata":{"name":"chant-0"},"spec":%s}`, text), "kubectl", "create", "-f", "-")
}

// createWorker does the work of the Deployment controller.
func (n namespace) createWorker(deployment string) (string, error) {
	n.t.Helper()
	spec := n.cluster.Kubectl(n.t, "-n", n.name, "get", "deployment", deployment, "-o", "jsonpath={.spec.template.spec}")
	return n.run(fmt.Appendf(nil, `{"apiVersion":"v1","kind":"Pod","metadata":{"generateName":"worker-"},"spec":%s}`, spec), "kubectl", "create", "-f", "-")
}

// upgradesToPools adds pools to a release, and then scales one as an autoscaler does.
func (n namespace) upgradesToPools() {
	n.t.Helper()
	expect := func(want string, args ...string) {
		n.t.Helper()
		if got := n.cluster.Kubectl(n.t, append([]string{"-n", n.name, "get"}, args...)...); strings.TrimSpace(got) != want {
			n.t.Errorf("%v: got %q, want %q", args, got, want)
		}
	}
	const pool = `jsonpath={.spec.template.spec.containers[0].env[?(@.name=="CHANT_POOL")].value}`
	n.helm("install", "chant", charts+"chant", "-f", values+"sqlite.values.yaml", "--set", "storage.className=fast")
	upgrade := []string{"upgrade", "chant", charts + "chant", "-f", values + "pools.values.yaml"}
	n.helm(upgrade...)
	expect("none", "statefulset", "chant", "-o", pool)
	n.cluster.Kubectl(n.t, "create", "priorityclass", "chant-prod", "--value=1")
	if out, err := n.createWorker("chant-pool-prod"); err != nil {
		n.t.Errorf("creating a worker: %v\n%s", err, out)
	}
	n.cluster.Kubectl(n.t, "-n", n.name, "scale", "deployment", "chant-pool-default", "--replicas=5")
	n.helm(slices.Concat(upgrade, []string{"--set", "image.tag=1.2.4"})...)
	expect("5 0", "deployments", "-o", "jsonpath={.items[*].spec.replicas}")

	n.helm("upgrade", "chant", charts+"chant", "-f", values+"sqlite.values.yaml", "--set", "storage.className=fast",
		"--set", "database.url=postgres://chant@db/chant,config.setupKey=file:/etc/chant/secrets/setup-key",
		"--set-json", `pools={"1":{}}`, "--set-json", `config.pools=[{"name":"1","repositories":["acme/infra"]}]`)
	expect("", "statefulset", "chant", "-o", pool)
	expect("chant-pool-1", "deployments", "-o", "jsonpath={.items[*].metadata.name}")
}

// shortensNames installs pools whose names differ only after the 63rd character.
func (n namespace) shortensNames() {
	n.t.Helper()
	long := strings.Repeat("p", 31)
	n.helm("install", strings.Repeat("r", 53), charts+"chant", "-f", values+"pools.values.yaml", "--set", fmt.Sprintf(
		"pools.%[1]sa.replicas=1,pools.%[1]sb.replicas=1,config.pools[3].name=%[1]sa,config.pools[4].name=%[1]sb", long))
	names := strings.Fields(n.cluster.Kubectl(n.t, "-n", n.name, "get", "deployments", "-o", "jsonpath={.items[*].metadata.name}"))
	if len(names) != 4 || slices.ContainsFunc(names, func(name string) bool { return len(name) > 63 }) {
		n.t.Errorf("deployments: %v", names)
	}
}

// upgradesKeepTheSandbox leaves isolation out of the values after each change of it.
func (n namespace) upgradesKeepTheSandbox() {
	n.t.Helper()
	upgrade := []string{"upgrade", "--install", "chant", charts + "chant", "-f", values + "setup.values.yaml"}
	for _, step := range []struct{ set, want string }{{"", "landlock"}, {"landlock", "landlock"}, {"bwrap", "bwrap"}, {"none", "landlock"}} {
		if step.set != "" {
			n.helm(slices.Concat(upgrade, []string{"--set", "isolation=" + step.set})...)
		}
		n.helm(upgrade...)
		got := n.helm("get", "manifest", "chant")
		if !strings.Contains(got, "isolation: "+step.want) || strings.Contains(got, "hostUsers: false") != (step.want == "bwrap") {
			n.t.Errorf("after isolation=%s, want %s:\n%s", step.set, step.want, got)
		}
	}
	n.cluster.Kubectl(n.t, "-n", n.name, "delete", "configmap", "chant")
	if out, err := n.run(nil, "helm", upgrade...); err == nil || !strings.Contains(out, "set isolation") {
		n.t.Errorf("an unknown sandbox is not refused:\n%s", out)
	}
}

func TestChart(t *testing.T) {
	t.Parallel()
	cluster := testenv.StartKubernetes(t)
	inCI := []string{"default-restricted", "bwrap-privileged", "setup-restricted"}
	for name, c := range map[string]struct {
		level   string
		args    []string
		refusal string
	}{
		"bwrap-privileged":    {"privileged", []string{"-f", values + "sqlite.values.yaml", "--set", "isolation=bwrap"}, ""},
		"bwrap-baseline":      {"baseline", []string{"-f", values + "sqlite.values.yaml", "--set", "isolation=bwrap"}, `violates PodSecurity "baseline`},
		"default-restricted":  {"restricted", []string{"-f", values + "sqlite.values.yaml"}, ""},
		"landlock-restricted": {"restricted", []string{"-f", values + "postgresql.values.yaml"}, ""},
		"aks-restricted":      {"restricted", []string{"-f", values + "sqlite.values.yaml", "-f", examples + "aks.yaml"}, ""},
		"eks-restricted":      {"restricted", []string{"-f", values + "sqlite.values.yaml", "-f", examples + "eks.yaml"}, ""},
		"gke-restricted":      {"restricted", []string{"-f", values + "sqlite.values.yaml", "-f", examples + "gke.yaml"}, ""},
		"ca-restricted":       {"restricted", []string{"-f", values + "sqlite.values.yaml", "-f", examples + "private-ca.yaml"}, ""},
		"setup-restricted":    {"restricted", []string{"-f", values + "setup.values.yaml", "--set", "isolation=none"}, ""},
	} {
		if !testenv.Soak && !slices.Contains(inCI, name) {
			continue
		}
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			n := newNamespace(t, cluster, c.level)
			notes := n.helm(append([]string{"install", "chant", charts + "chant"}, c.args...)...)
			if strings.Contains(notes, "setup link") != strings.HasPrefix(name, "setup") {
				t.Errorf("notes:\n%s", notes)
			}
			if out, err := n.createPod(); (err != nil) != (c.refusal != "") || !strings.Contains(out, c.refusal) {
				t.Errorf("creating the pod: %v, want refusal %q\n%s", err, c.refusal, out)
			}
		})
	}
	for _, name := range []string{"pools", "postgresql", "setup", "sqlite"} {
		t.Run("known-fields-"+name, func(t *testing.T) {
			t.Parallel()
			n := newNamespace(t, cluster, "privileged")
			rendered := n.helm("template", "chant", charts+"chant", "-f", values+name+".values.yaml")
			if out, err := n.run([]byte(rendered), "kubectl", "create", "--dry-run=server", "--validate=strict", "-f", "-"); err != nil {
				t.Errorf("%v\n%s", err, out)
			}
		})
	}
	t.Run("pools", func(t *testing.T) {
		t.Parallel()
		newNamespace(t, cluster, "restricted").upgradesToPools()
	})
	if testenv.Soak {
		t.Run("sandbox", func(t *testing.T) {
			t.Parallel()
			newNamespace(t, cluster, "privileged").upgradesKeepTheSandbox()
		})
		t.Run("long-names", func(t *testing.T) {
			t.Parallel()
			newNamespace(t, cluster, "restricted").shortensNames()
		})
	}
	t.Run("upgrade", func(t *testing.T) {
		t.Parallel()
		n := newNamespace(t, cluster, "privileged")
		n.helm("install", "chant", charts+"chant", "-f", values+"setup.values.yaml")
		for setting, want := range map[string]string{
			"reports.enabled=true": "secretName", "database.url=postgres://chant@db/chant": "secretName",
			"replicas=2,database.url=postgres://chant@db/chant,secretName=chant": "config.setupKey",
		} {
			if out, err := n.run(nil, "helm", "upgrade", "chant", charts+"chant", "--reuse-values", "--set", setting); err == nil || !strings.Contains(out, want) {
				t.Errorf("%s is not refused for lack of %s:\n%s", setting, want, out)
			}
		}
		n.helm("upgrade", "chant", charts+"chant", "-f", values+"sqlite.values.yaml")
		if config := cluster.Kubectl(t, "-n", n.name, "get", "configmap", "chant", "-o", "yaml"); !strings.Contains(config, "appId: 12345") {
			t.Errorf("after the upgrade:\n%s", config)
		}
		n.helm("uninstall", "chant")
	})
}

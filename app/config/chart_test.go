package config_test

import (
	"bytes"
	"errors"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"go.yaml.in/yaml/v3"

	"github.com/chant-bot/chant/app/config"
)

// secretFile is a key of a secret that the chart mounts.
var secretFile = regexp.MustCompile(`(/etc/chant/(?:secrets|pools/[\w-]+))/[\w.-]+`)

// manifest has the fields of the chart's objects that the tests read.
type manifest struct {
	Kind     string
	Metadata struct {
		Name        string
		Annotations map[string]string
	}
	Data map[string]string
	Spec struct {
		Replicas    *int
		Selector    map[string]any
		PodSelector map[string]any `yaml:"podSelector"`
		Template    struct {
			Metadata struct{ Labels map[string]string }
			Spec     struct {
				Account    string `yaml:"serviceAccountName"`
				Containers []container
				Volumes    []struct {
					Secret struct {
						Name string `yaml:"secretName"`
					}
				}
			}
		}
	}
}

type container struct {
	Env    []struct{ Name, Value string }
	Mounts []struct {
		Path string `yaml:"mountPath"`
	} `yaml:"volumeMounts"`
}

func (c container) variables() map[string]string {
	vars := map[string]string{}
	for _, v := range c.Env {
		vars[v.Name] = v.Value
	}
	return vars
}

// admitted returns a pod's variables, with those that the identity webhooks of EKS and AKS add.
func admitted(objects []manifest, workload manifest) map[string]string {
	pod := workload.Spec.Template
	vars := pod.Spec.Containers[0].variables()
	for _, account := range objects {
		if account.Kind != "ServiceAccount" || account.Metadata.Name != pod.Spec.Account {
			continue
		}
		if role := account.Metadata.Annotations["eks.amazonaws.com/role-arn"]; role != "" {
			vars["AWS_ROLE_ARN"] = role
			vars["AWS_WEB_IDENTITY_TOKEN_FILE"] = "/var/run/secrets/eks.amazonaws.com/serviceaccount/token"
		}
		if pod.Metadata.Labels["azure.workload.identity/use"] == "true" {
			vars["AZURE_CLIENT_ID"] = account.Metadata.Annotations["azure.workload.identity/client-id"]
			vars["AZURE_TENANT_ID"] = "tenant"
			vars["AZURE_FEDERATED_TOKEN_FILE"] = "/var/run/secrets/azure/wi/token/azure-identity-token"
		}
	}
	return vars
}

// mount moves a configuration's paths to a directory that has only the container's secrets.
func (c container) mount(t *testing.T, text string) string {
	t.Helper()
	root := t.TempDir()
	for _, file := range secretFile.FindAllStringSubmatch(text, -1) {
		for _, mount := range c.Mounts {
			if mount.Path != file[1] {
				continue
			}
			if err := errors.Join(os.MkdirAll(root+file[1], 0o700), os.WriteFile(root+file[0], []byte("-----BEGIN SECRET-----"), 0o600)); err != nil {
				t.Fatal(err)
			}
		}
	}
	return strings.NewReplacer("/etc/chant/", root+"/etc/chant/", "/var/lib/chant/", root+"/var/lib/chant/").Replace(text)
}

// selects reports whether an object's selector, if it has one, matches the pods of a workload.
func (m manifest) selects(workload manifest) bool {
	selector := m.Spec.Selector
	if selector == nil {
		selector = m.Spec.PodSelector
	}
	if labels, ok := selector["matchLabels"].(map[string]any); ok {
		selector = labels
	}
	for label, value := range selector {
		if workload.Spec.Template.Metadata.Labels[label] != value {
			return false
		}
	}
	return selector != nil
}

// Each pod must be able to start with the configuration that the chart renders, as recorded in charts/testdata.
func TestTheChartWritesAConfigurationThatLoads(t *testing.T) {
	t.Parallel()
	rendered, err := filepath.Glob("../../charts/testdata/*.golden.yaml")
	if err != nil || len(rendered) < 2 {
		t.Fatalf("%d renderings, %v", len(rendered), err)
	}
	for _, path := range rendered {
		name, _, _ := strings.Cut(filepath.Base(path), ".")
		objects := manifests(t, path)
		shared := renderedConfig(t, objects)
		for _, workload := range workloads(t, objects) {
			t.Run(name+"/"+workload.Metadata.Name, func(t *testing.T) {
				t.Parallel()
				pod := workload.Spec.Template.Spec.Containers[0]
				text, vars := pod.mount(t, shared), admitted(objects, workload)
				if name == "setup" {
					awaitsSetup(t, text)
					return
				}
				c, err := load(t, text, vars, nil)
				if err != nil {
					t.Fatalf("%v\n%s", err, text)
				}
				if c.OnLoopback() || c.Pages.Token.IsZero() {
					t.Error("nobody reaches the server, or everybody reads its pages")
				}
				if strings.HasPrefix(c.Database, "postgres") == c.DBPassword.IsZero() {
					t.Errorf("database %q, its password is set: %v", c.Database, !c.DBPassword.IsZero())
				}
				if c.Pool != vars["CHANT_POOL"] {
					t.Errorf("the pool is %q with the variables %v", c.Pool, vars)
				}
			})
		}
	}
}

// With the apply's token, a plan could assume the apply's role.
func TestTheChartExamplesGiveOnlyAppliesTheMountedToken(t *testing.T) {
	t.Parallel()
	for name, variable := range map[string]string{"eks": "AWS_WEB_IDENTITY_TOKEN_FILE", "aks": "ARM_OIDC_TOKEN_FILE_PATH"} {
		objects := manifests(t, "../../charts/testdata/"+name+".golden.yaml")
		server := workloads(t, objects)[0]
		pod := server.Spec.Template.Spec.Containers[0]
		c, err := load(t, pod.mount(t, renderedConfig(t, objects)), admitted(objects, server), nil)
		if err != nil {
			t.Fatal(err)
		}
		mounted := pod.Mounts[len(pod.Mounts)-1].Path + "/token"
		plan, apply := string(c.Credentials[0].Plan.Env[variable].Value()), string(c.Credentials[0].Apply.Env[variable].Value())
		if apply != mounted || plan == "" || plan == mounted {
			t.Errorf("%s: plans get %q, applies get %q, and the pod mounts %q", name, plan, apply, mounted)
		}
	}
}

func TestTheChartKeepsPoolsApart(t *testing.T) {
	t.Parallel()
	objects := manifests(t, "../../charts/testdata/pools.golden.yaml")
	type pods struct {
		Pool, Account       string
		Replicas            any
		Secrets, SelectedBy []string
		Proxy               string
		HasToken            bool
	}
	got := map[string]pods{}
	for _, workload := range workloads(t, objects) {
		spec := workload.Spec.Template.Spec
		p := pods{Pool: spec.Containers[0].variables()["CHANT_POOL"], Account: spec.Account}
		p.Proxy = spec.Containers[0].variables()["HTTPS_PROXY"]
		for _, mount := range spec.Containers[0].Mounts {
			p.HasToken = p.HasToken || mount.Path == "/var/run/secrets/prod"
		}
		if workload.Spec.Replicas != nil {
			p.Replicas = *workload.Spec.Replicas
		}
		for _, volume := range spec.Volumes {
			if volume.Secret.Name != "" {
				p.Secrets = append(p.Secrets, volume.Secret.Name)
			}
		}
		for _, object := range objects {
			if object.selects(workload) {
				p.SelectedBy = append(p.SelectedBy, object.Kind+"/"+object.Metadata.Name)
			}
		}
		got[workload.Metadata.Name] = p
	}
	want := map[string]pods{
		"chant": {
			Pool: "none", Account: "chant", Replicas: 1, Secrets: []string{"chant"}, Proxy: "http://proxy.example.com:8443",
			SelectedBy: []string{"NetworkPolicy/chant", "Service/chant", "StatefulSet/chant"},
		},
		"chant-pool-default": {
			Pool: "default", Account: "chant-pool-default", Secrets: []string{"chant", "chant-dev"}, Proxy: "http://proxy.example.com:8443",
			SelectedBy: []string{"NetworkPolicy/chant-pool-default", "Deployment/chant-pool-default"},
		},
		"chant-pool-prod": {
			Pool: "prod", Account: "chant-pool-prod", Replicas: 0, Secrets: []string{"chant", "chant-prod"},
			Proxy: "http://prod-proxy.example.com:8443", HasToken: true,
			SelectedBy: []string{"NetworkPolicy/chant-pool-prod", "Deployment/chant-pool-prod"},
		},
	}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Error(diff)
	}
}

func awaitsSetup(t *testing.T, text string) {
	t.Helper()
	path := filepath.Join(t.TempDir(), "chant.yaml")
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	c, err := config.Load(config.ServerSource{Source: config.Source{Path: path}, AllowSetup: true})
	if err != nil || !c.NeedsSetup() || c.OnLoopback() {
		t.Errorf("the server does not offer its setup page: %v\n%s", err, text)
	}
}

func TestTheImageStartsWithTheSetupPage(t *testing.T) {
	t.Parallel()
	text, err := os.ReadFile("../../.container/chant.yaml")
	if err != nil {
		t.Fatal(err)
	}
	awaitsSetup(t, string(text))
}

func TestTheDocumentedServiceDeniesTheMetadataAddresses(t *testing.T) {
	t.Parallel()
	page, err := os.ReadFile("../../docs/getting-started/install.md")
	if err != nil {
		t.Fatal(err)
	}
	_, service, _ := strings.Cut(string(page), "\n[Service]")
	service, _, _ = strings.Cut(service, "\n[")
	_, line, _ := strings.Cut(service, "\nIPAddressDeny=")
	line, _, _ = strings.Cut(line, "\n")
	for _, address := range []string{"169.254.169.254", "fd00:ec2::254"} {
		if !slices.Contains(strings.Fields(line), address) || strings.Contains(service, "IPAddressAllow") {
			t.Errorf("the service can reach %s:%s", address, service)
		}
	}
}

func manifests(t *testing.T, path string) []manifest {
	t.Helper()
	data, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	var objects []manifest
	for documents := yaml.NewDecoder(bytes.NewReader(data)); ; {
		var m manifest
		if err := documents.Decode(&m); errors.Is(err, io.EOF) {
			return objects
		} else if err != nil {
			t.Fatal(err)
		}
		objects = append(objects, m)
	}
}

func workloads(t *testing.T, objects []manifest) []manifest {
	t.Helper()
	found := slices.DeleteFunc(slices.Clone(objects), func(m manifest) bool { return len(m.Spec.Template.Spec.Containers) == 0 })
	if len(found) == 0 {
		t.Fatal("the chart renders no pod")
	}
	return found
}

func renderedConfig(t *testing.T, objects []manifest) string {
	t.Helper()
	i := slices.IndexFunc(objects, func(m manifest) bool { return m.Data["chant.yaml"] != "" })
	if i < 0 {
		t.Fatal("the chart renders no chant.yaml")
	}
	return objects[i].Data["chant.yaml"]
}

//go:build e2e || soak

package gitea_test

import (
	"bytes"
	"encoding/base64"
	"encoding/json"
	"io"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"github.com/chant-bot/chant/engine/drivers/testenv"
	"github.com/chant-bot/chant/forges/forgejo/giteatest"
)

// mirrorVar names a provider mirror that every user can read. It is set only inside the network namespace.
const mirrorVar = "OFFLINE_MIRROR"

// ranOffline runs the test again in a network namespace with only loopback. There it returns false.
func ranOffline(t *testing.T) bool {
	t.Helper()
	if os.Getenv(mirrorVar) != "" {
		return false
	}
	testenv.Sandbox(t)
	mirror := must(os.MkdirTemp("", "chant-mirror-"))(t) //nolint:usetesting // other users cannot enter t.TempDir
	defer os.Remove(mirror)
	cmd := exec.CommandContext(t.Context(), "bwrap", "--dev-bind", "/", "/", "--ro-bind", testenv.Providers(t), mirror, "--unshare-net", "--die-with-parent",
		"--setenv", mirrorVar, mirror, "--setenv", "TEST_CHANT", testenv.Chant(t), os.Args[0], "-test.v", "-test.run=^"+t.Name()+"$")
	out, err := cmd.CombinedOutput()
	if t.Logf("%s", out); err != nil {
		t.Fatal(err)
	}
	if bytes.Contains(out, []byte("--- SKIP")) {
		t.SkipNow()
	}
	return true
}

// cloud is moto behind a proxy that records logins and calls, because moto accepts any token and any call.
type cloud struct {
	*testenv.Moto

	t *testing.T
	// endpoints are variables that point a client at the proxy. They have no key.
	endpoints string
	mu        sync.Mutex
	subjects  map[string][]string      // by role
	needs     map[string]map[need]bool // by access key
}

// The access keys whose calls are recorded.
const (
	planKey  = "key-of-plans"
	applyKey = "key-of-applies"
)

// envOf returns the variables of a client of the proxy.
func (c *cloud) envOf(key string) []string {
	return append(strings.Fields(c.endpoints), "AWS_ACCESS_KEY_ID="+key, "AWS_SECRET_ACCESS_KEY=moto-secret-key", "AWS_REGION="+testenv.Region)
}

func startCloud(t *testing.T) *cloud {
	t.Helper()
	program := filepath.Join(t.TempDir(), "moto")
	install := exec.Command("install", "/dev/stdin", program)
	install.Stdin = strings.NewReader("#!/bin/sh\nMOTO_IAM_LOAD_MANAGED_POLICIES=true exec '" + testenv.Program(t, "moto_server") + `' "$@"`)
	giteatest.Output(t, install)
	c := &cloud{Moto: must(testenv.RunMoto(t.Context(), program))(t), t: t, subjects: map[string][]string{}}
	c.needs = map[string]map[need]bool{planKey: {}, applyKey: {}}
	t.Cleanup(c.Stop)
	forward := httputil.NewSingleHostReverseProxy(must(url.Parse(c.URL))(t))
	proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		form, _ := url.ParseQuery(string(body))
		if parts := strings.Split(form.Get("WebIdentityToken"), "."); len(parts) == 3 {
			var claims struct{ Sub string }
			payload, _ := base64.RawURLEncoding.DecodeString(parts[1])
			_ = json.Unmarshal(payload, &claims) // no role trusts an empty subject
			c.mu.Lock()
			c.subjects[form.Get("RoleArn")] = append(c.subjects[form.Get("RoleArn")], claims.Sub)
			c.mu.Unlock()
		}
		if key, needs := needsOf(r, body); c.needs[key] != nil {
			c.mu.Lock()
			for _, n := range needs {
				c.needs[key][n] = true
			}
			c.mu.Unlock()
		}
		r.Body = io.NopCloser(bytes.NewReader(body))
		forward.ServeHTTP(w, r)
	}))
	t.Cleanup(proxy.Close)
	c.endpoints = "AWS_EC2_METADATA_DISABLED=true\nAWS_ENDPOINT_URL=" + proxy.URL + "\nAWS_ENDPOINT_URL_STS=" + proxy.URL
	return c
}

// role is an aws_iam_role.
type role struct {
	ARN   string `json:"arn"`
	Trust string `json:"assume_role_policy"`
}

// apply is the account's administrator, on another machine. It returns the roles by phase.
func (c *cloud) apply(history, terraform string) map[string]role {
	c.t.Helper()
	cmd := shell(history, "cat >chant.tf; tofu init -plugin-dir "+os.Getenv(mirrorVar)+"; tofu apply -auto-approve")
	// The provider insists on https, which a proxy would add.
	cmd.Dir, cmd.Stdin = c.t.TempDir(), strings.NewReader(strings.Replace(terraform, `"http://`, `"https://`, 1))
	cmd.Env = append(c.Env(), "PATH="+os.Getenv("PATH"), "HOME="+cmd.Dir)
	giteatest.Output(c.t, cmd)
	var state struct {
		Resources []struct {
			Instances []struct{ Attributes role }
		}
	}
	if err := json.Unmarshal(must(os.ReadFile(filepath.Join(cmd.Dir, "terraform.tfstate")))(c.t), &state); err != nil {
		c.t.Fatal(err)
	}
	roles := map[string]role{}
	for _, resource := range state.Resources {
		for _, i := range resource.Instances {
			if r := i.Attributes; r.Trust != "" {
				roles[r.ARN[strings.LastIndex(r.ARN, "-")+1:]] = r
			}
		}
	}
	return roles
}

// assumed requires that exactly these roles were assumed, with subjects that they trust.
func (c *cloud) assumed(roles ...role) {
	c.t.Helper()
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, r := range roles {
		if len(c.subjects) != len(roles) || len(c.subjects[r.ARN]) == 0 {
			c.t.Fatalf("logins: %v, want the roles %v", c.subjects, roles)
		}
		for _, subject := range c.subjects[r.ARN] {
			if prefix, _, _ := strings.Cut(subject, ":root:"); !strings.Contains(r.Trust, `:sub":"`+prefix+`:root:*"`) {
				c.t.Errorf("%v does not trust %q", r, subject)
			}
		}
	}
}

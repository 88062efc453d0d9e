//go:build e2e || soak

package terraform

import (
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"github.com/chant-bot/chant/engine/drivers/testenv"
)

// hcp stores states as HCP Terraform does. The workspace "far" runs remotely, and "new" does not exist.
type hcp struct {
	t      *testing.T
	mu     sync.Mutex
	states map[string][]byte
}

func (h *hcp) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	h.mu.Lock()
	defer h.mu.Unlock()
	w.Header().Set("Content-Type", "application/json")
	w.Header().Set("Tfp-Api-Version", "2.6")
	at, blob := strings.TrimPrefix(r.URL.Path, "/api/v2/"), "https://"+r.Host+"/blob/"
	dir, last := path.Base(path.Dir(at)), path.Base(at)
	workspace := func(name string) string {
		mode := map[bool]string{true: "remote", false: "local"}[name == "far"]
		return fmt.Sprintf(`{"type":"workspaces","id":%q,"attributes":{"name":%[1]q,"execution-mode":%q,"terraform-version":"latest",
			"tag-names":["app"],"permissions":{"can-queue-run":true}}}`, name, mode)
	}
	version := func(name string) string {
		return fmt.Sprintf(`{"type":"state-versions","id":%q,"attributes":{"hosted-state-download-url":%q,"hosted-state-upload-url":%[2]q,
			"hosted-json-state-upload-url":%q}}`, name, blob+name, blob+"json")
	}
	data := func(text string) { _, _ = io.WriteString(w, `{"data":`+text+`}`) }
	switch {
	case last == "terraform.json":
		_, _ = io.WriteString(w, `{"tfe.v2":"/api/v2/","tfe.v2.1":"/api/v2/","tfe.v2.2":"/api/v2/","state.v2":"/api/v2/"}`)
	case dir == "blob" && r.Method == http.MethodPut:
		h.states[last], _ = io.ReadAll(r.Body)
	case dir == "blob":
		_, _ = w.Write(h.states[last])
	case last == "ping":
	case last == "entitlement-set":
		data(`{"type":"entitlement-sets","id":"o","attributes":{"operations":true,"state-storage":true}}`)
	case last == "workspaces" && r.Method == http.MethodGet:
		data(`[` + workspace("near") + `,` + workspace("far") + `],"meta":{"pagination":{"current-page":1,"total-pages":1}}`)
	case dir == "workspaces" && last != "new":
		data(workspace(last))
	case dir == "actions":
		data(workspace(path.Base(path.Dir(path.Dir(at)))))
	case last == "state-versions", last == "current-state-version" && h.states[dir] != nil:
		data(version(dir))
	case dir == "state-versions":
		data(version(last))
	case last == "runs", last == "configuration-versions":
		h.t.Errorf("a remote run was started: %s %s", r.Method, at)
		fallthrough
	default:
		w.WriteHeader(http.StatusNotFound)
	}
}

// trust returns the variable that makes Terraform accept a test server's certificate.
func (s *site) trust(certificate *x509.Certificate) string {
	s.t.Helper()
	file := filepath.Join(shortDir(s.t), "ca.pem")
	if err := os.WriteFile(file, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: certificate.Raw}), 0o644); err != nil {
		s.t.Fatal(err)
	}
	return "SSL_CERT_FILE=" + file
}

func TestACloudBlockAppliesLocallyOrIsRefused(t *testing.T) {
	t.Parallel()
	if testenv.Soak {
		testenv.AlsoWithOpenTofu(t)
	}
	if testenv.RanOffline(t) {
		return
	}
	fake := &hcp{t: t, states: map[string][]byte{}}
	server := httptest.NewTLSServer(fake)
	defer server.Close()
	for _, c := range []struct{ block, workspaces, refusal string }{
		{"cloud", `name = "near"`, ""},
		{"cloud", `name = "far"`, "uses remote execution"},
		{`backend "remote"`, `name = "far"`, "uses remote execution"},
		{"cloud", `name = "new"`, "Create the workspace"},
		{"cloud", `tags = ["app"]`, `Set the root's "workspace"`},
	} {
		s := newSite(t, map[string]string{"roots/net/main.tf": fmt.Sprintf(`terraform {
  %s {
    hostname     = %q
    token        = "test-token"
    organization = "acme"
    workspaces { %s }
  }
}
resource "terraform_data" "a" { input = "applied" }`, c.block, server.Listener.Addr(), c.workspaces)})
		s.target.Root.BackendConfig, s.target.Credentials = nil, []string{s.trust(server.Certificate())}
		d := s.driver()
		p, err := d.Plan(t.Context(), s.fresh(d), nil)
		if (err == nil) != (c.refusal == "") || err != nil && !strings.Contains(err.Error(), c.refusal) {
			t.Errorf("%s %s: got %v, want %q", c.block, c.workspaces, err, c.refusal)
		}
		if err == nil {
			p.Target = s.fresh(d)
			s.apply(d, p)
		}
	}
	wantAll(t, string(fake.states["near"]), `"applied"`)
}

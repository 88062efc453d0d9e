//go:build e2e || soak

package terraform

import (
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"mime"
	"mime/multipart"
	"net/http"
	"path"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/chant-bot/chant/engine/drivers/terraform/internal/sandbox"
)

// gcs is Google Cloud Storage for the gcs backend. Only the token "writer" may write, and "stranger" may only list.
type gcs struct {
	mu      sync.Mutex
	objects map[string][]byte
}

func (b *gcs) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	b.mu.Lock()
	defer b.mu.Unlock()
	type object struct {
		Name       string `json:"name"`
		Generation string `json:"generation"`
	}
	name, token := path.Base(r.URL.Path), strings.TrimPrefix(r.Header.Get("Authorization"), "Bearer ")
	switch {
	case r.Method == http.MethodGet && name == "o":
		var items []object
		for _, name := range slices.Sorted(maps.Keys(b.objects)) {
			items = append(items, object{name, "1"})
		}
		_ = json.NewEncoder(w).Encode(map[string][]object{"items": items})
	case token == "stranger", r.Method != http.MethodGet && token != "writer":
		http.Error(w, `{"error":{"code":403,"message":"permission denied"}}`, http.StatusForbidden)
	case r.Method == http.MethodPost:
		_, params, _ := mime.ParseMediaType(r.Header.Get("Content-Type"))
		parts, made := multipart.NewReader(r.Body, params["boundary"]), object{Generation: "1"}
		head, _ := parts.NextPart()
		_ = json.NewDecoder(head).Decode(&made)
		content, _ := parts.NextPart()
		b.objects[made.Name], _ = io.ReadAll(content)
		_ = json.NewEncoder(w).Encode(made)
	case r.Method == http.MethodDelete:
		delete(b.objects, name)
	case b.objects[name] == nil:
		http.Error(w, `{"error":{"code":404,"message":"no such object"}}`, http.StatusNotFound)
	case r.URL.Query().Get("alt") == "json":
		_ = json.NewEncoder(w).Encode(object{name, "1"})
	default:
		_, _ = w.Write(b.objects[name])
	}
}

// container is an empty one of Azure Blob Storage, behind a proxy, for a reader.
func container(w http.ResponseWriter, r *http.Request) {
	switch {
	case r.URL.Query().Get("comp") == "list":
		w.Header().Set("Content-Type", "application/xml")
		_, _ = io.WriteString(w, `<?xml version="1.0" encoding="utf-8"?><EnumerationResults><Blobs/><NextMarker/></EnumerationResults>`)
	case r.Method == http.MethodGet, r.Method == http.MethodHead:
		w.Header().Set("X-Ms-Error-Code", "BlobNotFound")
		w.WriteHeader(http.StatusNotFound)
	default:
		w.Header().Set("X-Ms-Error-Code", "AuthorizationPermissionMismatch")
		w.WriteHeader(http.StatusForbidden)
	}
}

// cluster is a Kubernetes without secrets, for an account that may only read those.
func cluster(w http.ResponseWriter, r *http.Request) {
	w.Header().Set("Content-Type", "application/json")
	status := func(code int, reason, message string) {
		w.WriteHeader(code)
		_, _ = fmt.Fprintf(w, `{"kind":"Status","apiVersion":"v1","status":"Failure","code":%d,"reason":%q,"message":%q}`, code, reason, message)
	}
	switch name := path.Base(r.URL.Path); {
	case name == "secrets":
		_, _ = io.WriteString(w, `{"kind":"SecretList","apiVersion":"v1","items":[]}`)
	case strings.Contains(r.URL.Path, "/leases"):
		status(http.StatusForbidden, "Forbidden", fmt.Sprintf(`leases.coordination.k8s.io %q is forbidden: User "plan" cannot get resource "leases"`, name))
	default:
		status(http.StatusNotFound, "NotFound", fmt.Sprintf("secrets %q not found", name))
	}
}

func newRootOn(t *testing.T, backend string, settings map[string]string, credentials ...string) *site {
	t.Helper()
	s := newSite(t, map[string]string{
		"roots/net/main.tf":   fmt.Sprintf("terraform {\n  backend %q {}\n}\nmodule \"m\" { source = \"./m\" }\n", backend) + `output "in" { value = terraform.workspace }`,
		"roots/net/m/main.tf": `resource "terraform_data" "a" {}`,
	})
	s.target.Root.BackendConfig, s.target.Credentials = settings, credentials
	return s
}

// plansAsNew plans the root of newRootOn, and applies it if there are credentials for that.
func (s *site) plansAsNew(t *testing.T, applyWith ...string) {
	t.Helper()
	d := s.driver()
	p := s.replan(d)
	wantAll(t, fmt.Sprint(entries(p), p.Warnings), "create module.m.terraform_data.a", "does not exist yet")
	if len(applyWith) == 0 {
		return
	}
	p.Target = s.fresh(d)
	p.Target.Credentials = applyWith
	if out := s.apply(d, p); text(out.Outputs["in"].Value) != sandbox.QuoteHCL(cmp.Or(s.target.Root.Workspace, "default")) {
		t.Errorf("outputs %v", out.Outputs)
	}
	if after := s.replan(d); !after.NoChanges || p.State != "" && after.State != p.State {
		t.Errorf("after the apply: %v in state %s, which was %s", entries(after), after.State, p.State)
	}
}

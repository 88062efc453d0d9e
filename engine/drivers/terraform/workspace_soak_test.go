//go:build soak

package terraform

import (
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"strings"
	"testing"

	"github.com/chant-bot/chant/engine/drivers/testenv"
)

func TestNewWorkspacesArePlannedWithoutWriting(t *testing.T) {
	t.Parallel()
	moto := testenv.StartMoto(t)
	moto.Bucket(t, "states")
	to, err := url.Parse(moto.URL)
	if err != nil {
		t.Fatal(err)
	}
	reader := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Method != http.MethodGet && r.Method != http.MethodHead {
			t.Errorf("a plan sent %s %s", r.Method, r.URL)
		}
		httputil.NewSingleHostReverseProxy(to).ServeHTTP(w, r)
	}))
	defer reader.Close()
	s := newSite(t, map[string]string{"roots/net/main.tf": strings.Replace(probeRoot, `"local"`, `"s3"`, 1) + `output "in" { value = terraform.workspace }`})
	s.target.Root.BackendConfig = map[string]string{"bucket": "states", "key": "net", "use_path_style": "true", "use_lockfile": "true"}
	s.target.Credentials = append(moto.Env(), "AWS_ENDPOINT_URL_S3="+reader.URL)
	cached := func(c *Config) { c.CacheDir = shortDir(t) }
	planner, applier := s.driver(mirrored(t), cached), s.driver(mirrored(t), cached)
	// Init treats the first workspace of a backend differently from later ones.
	for _, name := range []string{"first", "second"} {
		s.target.Root.Workspace = name
		if outputs, err := planner.Outputs(t.Context(), s.fresh(planner)); err != nil || len(outputs) > 0 {
			t.Fatalf("outputs %v, %v", outputs, err)
		}
		late, p := s.replan(planner), s.replan(planner)
		wantAll(t, strings.Join(p.Warnings, "\n"), "does not exist yet")
		p.Target = s.fresh(applier)
		p.Target.Credentials, late.Target.Credentials = moto.Env(), moto.Env()
		if out := s.apply(applier, p); text(out.Outputs["in"].Value) != `"`+name+`"` {
			t.Errorf("outputs %v", out.Outputs)
		}
		if _, err := applier.Apply(t.Context(), late, nil); err == nil || !strings.Contains(err.Error(), "differs from the approved") {
			t.Errorf("a plan from before the workspace had resources gave %v", err)
		}
		if p := s.replan(planner); !p.NoChanges || len(p.Warnings) > 0 {
			t.Errorf("after the apply: %v, %q", entries(p), p.Warnings)
		}
	}
}

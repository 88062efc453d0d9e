//go:build soak

package terraform

import (
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/chant-bot/chant/engine/drivers/testenv"
)

func TestABackendWithANamedProfile(t *testing.T) {
	t.Parallel()
	moto := testenv.StartMoto(t)
	moto.Bucket(t, "profiles")
	address, err := url.Parse(moto.URL)
	if err != nil {
		t.Fatal(err)
	}
	var assumed atomic.Bool // moto's temporary keys start with ASIA
	proxy := httptest.NewServer(&httputil.ReverseProxy{Rewrite: func(r *httputil.ProxyRequest) {
		if r.SetURL(address); strings.HasPrefix(r.In.URL.Path, "/profiles") {
			assumed.Store(strings.Contains(r.In.Header.Get("Authorization"), "Credential=ASIA"))
		}
	}})
	t.Cleanup(proxy.Close)
	s := newSite(t, map[string]string{"roots/net/main.tf": strings.Replace(netRoot, `backend "local"`, `backend "s3"`, 1)})
	s.target.Credentials = []string{"AWS_PROFILE_ROLES=own,shop=arn:aws:iam::111122223333:role/plan"}
	for _, pair := range moto.Env() {
		s.target.Credentials = append(s.target.Credentials, strings.Replace(pair, moto.URL, proxy.URL, 1))
	}
	for _, profile := range []string{"", "own", "shop"} {
		s.target.Root.BackendConfig = map[string]string{"bucket": "profiles", "key": "net", "use_path_style": "true", "profile": profile}
		s.target.RunDir = t.TempDir()
		if s.plan(s.driver()); assumed.Load() != (profile == "shop") {
			t.Errorf("with the profile %q, the role is assumed: %t", profile, assumed.Load())
		}
	}
}

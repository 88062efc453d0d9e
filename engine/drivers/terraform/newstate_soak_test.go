//go:build soak

package terraform

import (
	"bytes"
	"encoding/base64"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/chant-bot/chant/engine/drivers/testenv"
)

func TestANewRootPlansWithReadOnlyCredentials(t *testing.T) {
	t.Parallel()
	if testenv.RanOffline(t) {
		return
	}
	t.Run("gcs", func(t *testing.T) {
		t.Parallel()
		for workspace, others := range map[string][]string{"": nil, "first": nil, "second": {"first.tfstate"}} {
			fake := &gcs{objects: map[string][]byte{}}
			for _, name := range others {
				fake.objects[name] = []byte("{}")
			}
			server := httptest.NewServer(fake)
			t.Cleanup(server.Close)
			as := func(token string) []string {
				return []string{"GOOGLE_STORAGE_CUSTOM_ENDPOINT=" + server.URL + "/storage/v1/", "GOOGLE_OAUTH_ACCESS_TOKEN=" + token}
			}
			s := newRootOn(t, "gcs", map[string]string{"bucket": "states"}, as("reader")...)
			s.target.Root.Workspace = workspace
			s.plansAsNew(t, as("writer")...)
			s.target.Credentials = as("stranger")
			if p, err := s.driver().Plan(t.Context(), s.target, nil); err == nil {
				t.Errorf("a state that cannot be read was planned as %v", entries(p))
			}
		}
	})
	t.Run("azurerm", func(t *testing.T) {
		t.Parallel()
		proxy, certificate := testenv.Impersonate(t, "states.blob.core.windows.net", http.HandlerFunc(container))
		settings := map[string]string{"storage_account_name": "states", "container_name": "states", "key": "net", "use_cli": "false"}
		s := newRootOn(t, "azurerm", settings, "HTTPS_PROXY="+proxy, "ARM_ACCESS_KEY="+base64.StdEncoding.EncodeToString(bytes.Repeat([]byte("k"), 64)))
		s.target.Credentials = append(s.target.Credentials, s.trust(certificate))
		s.plansAsNew(t)
	})
	t.Run("kubernetes", func(t *testing.T) {
		t.Parallel()
		server := httptest.NewServer(http.HandlerFunc(cluster))
		defer server.Close()
		s := newRootOn(t, "kubernetes", map[string]string{"secret_suffix": "net", "config_path": "kubeconfig"})
		s.write(s.checkout, map[string]string{"roots/net/kubeconfig": fmt.Sprintf(
			"current-context: c\ncontexts: [{name: c, context: {cluster: c}}]\nclusters: [{name: c, cluster: {server: %q}}]", server.URL)})
		s.plansAsNew(t)
	})
	t.Run("pg", func(t *testing.T) {
		t.Parallel()
		owner := postgres(t)
		psql := exec.CommandContext(t.Context(), filepath.Join(testenv.Postgres(t), "psql"), owner, "-c", "create role reader login in role pg_read_all_data")
		if out, err := psql.CombinedOutput(); err != nil {
			t.Fatalf("%v: %s", err, out)
		}
		anyone := strings.Replace(owner, "chant@", "", 1)
		s := newRootOn(t, "pg", map[string]string{"conn_str": anyone, "schema_name": "net"}, "PGUSER=reader")
		_, err := s.driver().Plan(t.Context(), s.target, nil)
		wantAll(t, fmt.Sprint(err), "set PG_SKIP_SCHEMA_CREATION")
		s.target.Credentials = append(s.target.Credentials, "PG_SKIP_SCHEMA_CREATION=true", "PG_SKIP_TABLE_CREATION=true", "PG_SKIP_INDEX_CREATION=true")
		s.plansAsNew(t, "PGUSER=chant")
	})
}

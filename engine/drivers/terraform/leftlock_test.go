//go:build e2e || soak

package terraform

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/chant-bot/chant/engine/drivers/terraform/internal/layout"
)

func TestAKilledApplyIsUnknownAndNamesTheLockThatItLeft(t *testing.T) {
	t.Parallel()
	var locked atomic.Bool // the lock is never released
	store := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch {
		case r.Method == http.MethodGet:
			w.WriteHeader(http.StatusNotFound)
		case r.Method == "LOCK" && locked.Swap(true):
			w.WriteHeader(http.StatusLocked)
			fmt.Fprint(w, `{"ID": "left-1"}`)
		}
	}))
	t.Cleanup(store.Close)
	s := newSite(t, map[string]string{"roots/net/main.tf": "terraform {\n  backend \"http\" {}\n}\nresource \"terraform_data\" \"d\" {}\n"})
	s.target.Root.BackendConfig = map[string]string{"address": store.URL, "lock_address": store.URL}
	s.target.Env = "prod"
	s.target.Project = "eu"
	d := s.driver(s.wrapped(`[ "$1" != apply ] || exit 137`))
	p := s.plan(d)
	const unlock = "`chant unlock prod net --lock-id left-1 --member eu`"
	out, err := d.Apply(t.Context(), p, nil)
	if err != nil || !out.Unknown {
		t.Fatalf("applied %+v, %v", out, err)
	}
	for _, want := range []string{"SIGKILL", "memory", "`workers`", unlock} {
		if !strings.Contains(out.Error, want) {
			t.Errorf("%q is not in %q", want, out.Error)
		}
	}

	// The supervisor was killed too.
	if err := os.RemoveAll(filepath.Join(p.Target.RunDir, layout.ApplyDir)); err != nil {
		t.Fatal(err)
	}
	s.write(filepath.Join(p.Target.RunDir, layout.ApplyDir), map[string]string{"lock": "", "child.lock": "", "started": ""})
	if out, _, err := d.Recover(t.Context(), p); err != nil || !out.Unknown || !strings.Contains(out.Error, unlock) {
		t.Errorf("recovered %+v, %v", out, err)
	}
}

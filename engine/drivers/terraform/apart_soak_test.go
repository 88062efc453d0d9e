//go:build soak

package terraform

import (
	"context"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

func TestAWorkspaceOnS3IsAnObjectOfItsOwn(t *testing.T) {
	t.Parallel()
	store := &bucket{objects: map[string]string{}}
	server := httptest.NewServer(store)
	t.Cleanup(server.Close)
	s := newSite(t, map[string]string{"roots/net/main.tf": strings.Replace(s3Root, "{\n    bucket", "{\n    endpoints = { s3 = \""+server.URL+"\" }\n    bucket", 1)})
	s.target.Credentials = []string{"AWS_ACCESS_KEY_ID=pull", "AWS_SECRET_ACCESS_KEY=of-the-pull-request"}
	s.target.Root.BackendConfig = map[string]string{"key": "prod/net.tfstate"}
	d := s.driver()
	s.apply(d, s.plan(d))
	before := store.text("prod/net.tfstate")

	s.asPull()
	p := s.replan(d)
	if p.State != "s3:states/pr-12/pr-12/prod/net.tfstate" || !slices.Contains(entries(p), "create terraform_data.net") {
		t.Errorf("it plans %v at %s", entries(p), p.State)
	}
	s.apply(d, p)
	want := []string{"pr-12/pr-12/prod/net.tfstate", "prod/net.tfstate"}
	if diff := cmp.Diff(want, store.keys()); diff != "" || store.text("prod/net.tfstate") != before {
		t.Errorf("objects (-want +got):\n%s; the declared one is now %s", diff, store.text("prod/net.tfstate"))
	}
	s.target.Root.Workspace = "pr-13" // init treats a second workspace differently from the first
	s.apply(d, s.replan(d))
	if diff := cmp.Diff([]string{want[0], "pr-13/pr-13/prod/net.tfstate", want[1]}, store.keys()); diff != "" || store.text("prod/net.tfstate") != before {
		t.Errorf("objects of two pull requests (-want +got):\n%s", diff)
	}
	// A key with ".." could reach the state of a declared root, so it is refused.
	s.target.Root.BackendConfig["key"] = "../../prod/net.tfstate"
	if _, err := d.Plan(context.Background(), s.target, nil); err == nil || !strings.Contains(err.Error(), "could lead out") {
		t.Errorf("got %v", err)
	}
	if store.text("prod/net.tfstate") != before {
		t.Error("the declared state changed")
	}
}

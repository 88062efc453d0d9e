//go:build e2e || soak

package forgejo_test

import (
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/chant-bot/chant/forges/forgejo/giteatest"
)

// The protection rules of docs/getting-started/install-forgejo.md reserve the ledger and the tags for chant, even
// against writers and administrators. They do not block the refs of leases.
func (s server) protection(t *testing.T) {
	t.Parallel()
	dir := filepath.Join(t.TempDir(), "clone")
	git := func(args ...string) error {
		return exec.CommandContext(t.Context(), "git", append([]string{"-C", dir}, args...)...).Run()
	}
	giteatest.Output(t, exec.CommandContext(t.Context(), "git", "clone", "--quiet", s.Remote("bob", "vault/infra"), dir))
	pushes := func(user, refspec string) bool {
		return git("push", "--quiet", s.Remote(user, "vault/infra"), refspec) == nil
	}
	if !pushes("bob", "HEAD:refs/heads/chant/lifecycle") || !pushes("bob", "HEAD:refs/tags/ci/green/x") {
		t.Fatal("who may write may not push what nothing protects")
	}
	s.Do(t, "boss", "POST", "repos/vault/infra/branch_protections", object{
		"rule_name": "chant/lifecycle", "enable_push": true, "enable_push_whitelist": true, "push_whitelist_usernames": []string{"keeper"},
		"enable_merge_whitelist": true, "merge_whitelist_usernames": []string{"keeper"},
	}, nil)
	s.Do(t, "boss", "POST", "repos/vault/infra/tag_protections", object{"name_pattern": "ci/**", "whitelist_usernames": []string{"keeper"}}, nil)
	if err := git("-c", "user.name=bob", "-c", "user.email=bob@example.com", "commit", "--quiet", "--allow-empty", "-m", "Approve it myself"); err != nil {
		t.Fatal(err)
	}
	for _, tt := range []struct {
		user, refspec string
		want          bool
	}{
		{"bob", "HEAD:refs/heads/chant/lifecycle", false},
		{"bob", "+HEAD:refs/heads/chant/lifecycle", false},
		{"bob", ":refs/heads/chant/lifecycle", false},
		{"bob", "HEAD:refs/tags/ci/green/y", false},
		{"bob", ":refs/tags/ci/green/x", false},
		{"boss", "HEAD:refs/heads/chant/lifecycle", false},
		{"keeper", "HEAD:refs/heads/chant/lifecycle", true},
		{"keeper", "HEAD:refs/tags/ci/green/y", true},
		{"bob", "HEAD:refs/pull/1/head", false},
		{"erin", "HEAD:refs/chant/lease/ci-apply/prod", false},
		{"bob", "HEAD:refs/chant/lease/ci-apply/prod", true},
		{"bob", ":refs/chant/lease/ci-apply/prod", true},
	} {
		if got := pushes(tt.user, tt.refspec); got != tt.want {
			t.Errorf("%s pushes %s: %v, want %v", tt.user, tt.refspec, got, tt.want)
		}
	}

	// The push allowlist alone does not stop a pull request.
	if git("-c", "user.name=bob", "-c", "user.email=bob@example.com", "commit", "--quiet", "--allow-empty", "-m", "Merge it myself") != nil || !pushes("bob", "HEAD:refs/heads/forged") {
		t.Fatal("bob cannot push a branch")
	}
	var pull struct{ Number int }
	s.Do(t, "bob", "POST", "repos/vault/infra/pulls", object{"head": "forged", "base": "chant/lifecycle", "title": "Forged"}, &pull)
	merge := func() error { return s.Merge(t, "bob", "vault/infra", pull.Number, object{"Do": "merge"}) }
	if err := merge(); err == nil || !strings.Contains(err.Error(), "not allowed to merge") {
		t.Fatalf("merging despite the merge allowlist: %v", err)
	}
	s.Do(t, "boss", "PATCH", "repos/vault/infra/branch_protections/chant%2Flifecycle", object{"enable_merge_whitelist": false}, nil)
	if err := merge(); err != nil {
		t.Fatalf("merging without the allowlist: %v", err)
	}
}

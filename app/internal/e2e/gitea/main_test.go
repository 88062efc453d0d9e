//go:build e2e || soak

// Package gitea_test runs pull requests from plan to apply on a real Gitea. Its webhooks reach a server in this
// process, real Terraform plans and applies, and several users act with their own tokens. Results are read through
// Gitea's API and pages. app/internal/e2e/conformance tests what all forges share; this package has only what needs a
// real forge.
package gitea_test

import (
	"os"
	"testing"

	"github.com/chant-bot/chant/engine/drivers/terraform"
	"github.com/chant-bot/chant/forges/forgejo/giteatest"
)

// gitea serves all tests. Each has its own organisation.
var gitea giteatest.Shared

func TestMain(m *testing.M) {
	terraform.ProxyMain(os.Args)
	defer gitea.Stop()
	m.Run()
}

func must[T any](v T, err error) func(testing.TB) T {
	return func(t testing.TB) T {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
		return v
	}
}

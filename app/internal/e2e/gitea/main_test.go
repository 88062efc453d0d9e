//go:build e2e || soak

// Package gitea_test plays the loop on a real Gitea: its webhooks reach a whole
// server in this process, real terraform plans and applies, several people act
// with tokens of their own, and what the server tells is read back through
// Gitea's API and on its pages. What every forge has in common is proved by
// app/internal/e2e/conformance; here stands what only a real forge can say.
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

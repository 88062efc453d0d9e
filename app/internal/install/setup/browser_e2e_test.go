//go:build e2e

package setup_test

import (
	"testing"

	"github.com/chant-bot/chant/app/internal/dev/browsertest"
	"github.com/chant-bot/chant/forges/forgetest"
)

// Only a browser enforces the content security policy and the cookie's rules on the way to GitHub and back.
func TestManifestFlowInABrowser(t *testing.T) {
	f, s, b := newForge(t, forgetest.NewGitHub), newServer(t, ""), browsertest.Start(t)
	f.addRoots(f.infra)
	b.Open(s.link())
	b.Follow("button")
	b.Fill("#webUrl", f.URL())
	b.Fill("#organisation", "acme")
	b.Click("[name=executionCI]")
	b.Look("setup-github")
	b.Follow("button")
	b.WaitText("starting apply jobs")
	b.Look("setup-manifest")
	b.Follow("button")
	b.Look("setup-install")
	b.Follow("a.primary")
	b.Follow("button")
	b.WaitText("It now serves acme/infra.")
	b.WaitText("the pull request that configures acme/infra")
	s.awaitLog(serving, 1)
	f.delivers(t, f.infra)
}

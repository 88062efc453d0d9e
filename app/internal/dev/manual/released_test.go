package manual_test

import (
	"slices"
	"testing"
)

// printed are the paths of the manual that a release prints, or writes into a user's files.
var printed = []string{
	"docs/contributing/testing.md",
	"docs/guides/atlantis.md",
	"docs/guides/central-rules.md",
	"docs/guides/credentials.md",
	"docs/guides/execution-ci.md",
	"docs/guides/hcp-terraform.md",
	"docs/guides/helm.md",
	"docs/guides/hooks.md",
	"docs/guides/oidc.md",
	"docs/guides/pipelines.md",
	"docs/guides/policies.md",
	"docs/guides/releases.md#verify-a-release",
	"docs/guides/troubleshooting.md#rejected-pushes", // messages name the heading in words
	"docs/reference/chant.example.yaml",
	"docs/reference/cloudformation.md",
}

// forwarding are printed too, but their content has moved. They only point to it, and are in no index.
var forwarding = []string{
	"docs/atlantis.md",
	"docs/chant.example.yaml",
	"docs/cloudformation.md",
	"docs/credentials.md",
	"docs/execution-ci.md",
	"docs/green.md",
	"docs/guides/recovery.md",
	"docs/guides/stalls.md",
	"docs/helm.md",
	"docs/hooks.md",
	"docs/operations.md",
	"docs/pipelines.md",
	"docs/policies.md",
	"docs/releases.md",
	"docs/testing.md",
	"docs/troubleshooting.md",
}

func TestReleasedLinksHaveTargets(t *testing.T) {
	t.Parallel()
	all := pages(t, repository)
	for _, link := range slices.Concat(printed, forwarding) {
		if !exists(repository, all, link) {
			t.Errorf("%s: a release prints this link, so restore its target or leave a page that links to the new one", link)
		}
	}
}

func TestForwardingPagesOnlyForward(t *testing.T) {
	t.Parallel()
	for name, p := range pages(t, repository) {
		if slices.Contains(forwarding, name) && (len(p.anchors) != 1 || len(p.links) == 0 || len(read(t, repository, name)) > 250) {
			t.Errorf("%s: want one heading, and one sentence with a link", name)
		}
	}
}

//go:build e2e || soak

package soundness_test

import "github.com/chant-bot/chant/forges/forgetest"

// change is a pull request that adds one resource to each of some roots.
type change struct {
	*forgetest.Pull

	commit string
}

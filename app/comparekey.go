package app

import (
	"github.com/chant-bot/chant/engine"
	plans "github.com/chant-bot/chant/engine/plans/terraform"
)

// compareKey is derived from the seal's key, so that all replicas have it and no hash can pass for a seal.
func (c *clones) compareKey(repo engine.Repo) []byte {
	return []byte(plans.Key(c.keyOf(repo)).Hash("compare"))
}

package app

import (
	"github.com/chant-bot/chant/engine"
	plans "github.com/chant-bot/chant/engine/plans/terraform"
)

// compareKey returns the key for hashing the sensitive values of plans. It is derived from the key that seals the
// ledger, so all replicas have it, and differs from that key, so no hash can pass for a seal.
func (c *clones) compareKey(repo engine.Repo) []byte {
	return []byte(plans.Key(c.keyOf(repo)).Hash("compare"))
}

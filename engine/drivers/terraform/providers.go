package terraform

import (
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/hashicorp/hcl/v2"

	"github.com/chant-bot/chant/engine/drivers/terraform/tffiles"
)

// mayDownload guesses whether init needs a provider that the cache lacks. A wrong guess
// only costs time.
func (in *installer) mayDownload() bool {
	modules, remote := tffiles.Reachable(in.tf.base.FS(), filepath.ToSlash(in.tf.rel), in.tf.planner)
	known := map[string]bool{"terraform": true}
	for address := range in.pins {
		prefix, _, _ := strings.Cut(path.Base(address), "-") // google-beta has google_ resources
		known[prefix] = true
	}
	unpinned := func(b *hcl.Block) bool {
		prefix, _, _ := strings.Cut(b.Labels[0], "_")
		return !known[prefix]
	}
	for _, m := range modules {
		if slices.ContainsFunc(slices.Concat(m.Blocks("resource"), m.Blocks("data"), m.Blocks("ephemeral")), unpinned) ||
			len(in.pins) == 0 && (remote || len(m.Blocks("provider"))+len(tffiles.Nested(m.Blocks("terraform"), "required_providers")) > 0) {
			return true
		}
	}
	return len(in.pins) > 0 && !in.cache.Allowed(in.pins).Cover(in.pins)
}

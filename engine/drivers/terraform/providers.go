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
func (w *workdir) mayDownload() bool {
	modules, remote := tffiles.Reachable(w.base.FS(), filepath.ToSlash(w.rel), w.d.planner)
	known := map[string]bool{"terraform": true}
	for address := range w.pins {
		prefix, _, _ := strings.Cut(path.Base(address), "-") // google-beta has google_ resources
		known[prefix] = true
	}
	unpinned := func(b *hcl.Block) bool {
		prefix, _, _ := strings.Cut(b.Labels[0], "_")
		return !known[prefix]
	}
	for _, m := range modules {
		if slices.ContainsFunc(slices.Concat(m.Blocks("resource"), m.Blocks("data"), m.Blocks("ephemeral")), unpinned) ||
			len(w.pins) == 0 && (remote || len(m.Blocks("provider"))+len(tffiles.Nested(m.Blocks("terraform"), "required_providers")) > 0) {
			return true
		}
	}
	return len(w.pins) > 0 && !w.d.cache().Allowed(w.pins).Cover(w.pins)
}

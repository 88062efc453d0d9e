package tfscan

import (
	"bytes"
	"slices"

	"github.com/hashicorp/hcl/v2/hclsyntax"

	"github.com/chant-bot/chant/engine/drivers/terraform/tffiles"
)

// HadState reports whether the same request certainly had the same State before some paths changed.
// old returns a path's earlier content: nil if it was absent, and an error unless it was a regular file.
func (r *Root) HadState(changed []string, old func(file string) ([]byte, error)) bool {
	t := r.Inputs.tree
	t.mu.Lock()
	defer t.mu.Unlock()
	return !r.computedState && !slices.ContainsFunc(r.Inputs.Among(changed), func(file string) bool {
		if mode, _ := t.stat(file); !mode.IsRegular() || !tffiles.IsConfig(file) {
			return true
		}
		text, err := old(file)
		then, thenOK := terraformBlocks(file, text)
		now, ok := terraformBlocks(file, t.text(file))
		return err != nil || !thenOK || !ok || !bytes.Equal(then, now)
	})
}

// terraformBlocks returns the text of a file's terraform blocks. ok is false for JSON and for a file that does not parse.
func terraformBlocks(file string, text []byte) (blocks []byte, ok bool) {
	text = bytes.TrimLeft(text, "\ufeff") // ranges do not count it
	body, diags := tffiles.Parse(file, text)
	native, ok := body.(*hclsyntax.Body)
	if !ok || diags.HasErrors() {
		return nil, false
	}
	for _, b := range native.Blocks {
		if b.Type == "terraform" {
			blocks = append(blocks, b.Range().SliceBytes(text)...)
		}
	}
	return blocks, true
}

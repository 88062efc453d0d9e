package tfscan

import (
	"bytes"

	"github.com/hashicorp/hcl/v2"

	"github.com/chant-bot/chant/engine/drivers/terraform/tffiles"
)

// Addresses returns the resources and module calls that a configuration file declares, moves or removes, without
// instance keys. valid is false if it does not parse.
func Addresses(file string, text []byte) (addresses []string, valid bool) {
	body, diags := tffiles.Parse(file, bytes.TrimPrefix(text, []byte("\uFEFF")))
	if diags.HasErrors() {
		return nil, false
	}
	content, _, _ := body.PartialContent(tffiles.Schema())
	for _, b := range content.Blocks {
		switch b.Type {
		case "resource":
			addresses = append(addresses, b.Labels[0]+"."+b.Labels[1])
		case "module":
			addresses = append(addresses, "module."+b.Labels[0])
		case "moved", "removed":
			if from := formerAddress(b); from != "" {
				addresses = append(addresses, from)
			}
		}
	}
	return addresses, true
}

func formerAddress(b *hcl.Block) string {
	from := tffiles.Argument(b.Body, "from")
	if from == nil {
		return ""
	}
	steps, _ := hcl.AbsTraversalForExpr(from)
	if len(steps) < 2 {
		return ""
	}
	name, _ := steps[1].(hcl.TraverseAttr)
	return steps.RootName() + "." + name.Name
}

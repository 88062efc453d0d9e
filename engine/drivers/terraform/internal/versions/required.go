package versions

import (
	"fmt"
	"io/fs"
	"slices"

	"github.com/hashicorp/go-version"
	"github.com/hashicorp/hcl/v2"

	"github.com/chant-bot/chant/engine/drivers/terraform/tffiles"
)

// addRequiredVersions reads required_version from a root's own files. What cannot
// be read or parsed is left for the planner, which explains it better.
func (r *requirement) addRequiredVersions(files fs.FS, dir string) error {
	module, _ := tffiles.Load(files, dir, r.planner)
	var required []hcl.Expression
	for _, settings := range module.Blocks(terraform) {
		e, file := tffiles.Argument(settings.Body, "required_version"), settings.DefRange.Filename
		if _, ok := tffiles.Literal(e); !ok {
			continue
		}
		if tffiles.IsOverride(file) {
			required = slices.DeleteFunc(required, func(earlier hcl.Expression) bool { return earlier.Range().Filename != file })
		}
		required, r.binding = append(required, e), r.binding || tffiles.IsTofu(file)
	}
	for _, e := range required {
		text, _ := tffiles.Literal(e)
		origin := fmt.Sprintf("%.80q (required_version in %s:%d)", text, e.Range().Filename, e.Range().Start.Line)
		constraints, err := version.NewConstraint(text)
		if err != nil {
			return fmt.Errorf(`%s is not a version constraint; write one such as "~> 1.9"`, origin)
		}
		r.constraints, r.origins = append(r.constraints, constraints...), append(r.origins, origin)
	}
	return nil
}

package scaffold

import (
	"io/fs"
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/drivers/terraform/tffiles"
)

// notPlain matches a value that Terraform may parse, or that a step would take for a reference.
var notPlain = regexp.MustCompile(`^\s*[\[{@]`)

// isStepVar reports whether an environment variable means the same in the vars of a step.
func (s *workflowStage) isStepVar(name, value string) bool {
	d := s.layout.dirs[s.root.Dir]
	variable, ok := strings.CutPrefix(name, "TF_VAR_")
	return ok && d.Unit == nil && slices.Contains(d.Variables, variable) &&
		!isUnknown(value) && !notPlain.MatchString(value) && !secretName.MatchString(name) && !urlSecret.MatchString(value)
}

// importVars gives the root the TF_VAR_ values of its plan. A var file overrides those, but not a step's vars.
func (s *workflowStage) importVars(env shellVars) {
	r := s.root
	r.vars = map[string]string{}
	for name, value := range env {
		if s.isStepVar(name, value) {
			r.vars[strings.TrimPrefix(name, "TF_VAR_")] = value
		}
	}
	names, _ := tffiles.Names(s.checkout.fsys, r.Dir) // the scan has read it
	for _, file := range append(tffiles.VarFiles(names), r.VarFiles...) {
		text, _ := fs.ReadFile(s.checkout.fsys, path.Join(r.Dir, file))
		if body, diags := tffiles.Parse(file, text); !diags.HasErrors() {
			set, _ := body.JustAttributes()
			for name := range set {
				delete(r.vars, name)
			}
		}
	}
}

func (r *Root) stepVars() map[string]digest.Value {
	values := map[string]digest.Value{}
	for name, text := range r.vars {
		values[name] = digest.StringOf(text)
	}
	return values
}

package kubectl

import (
	"regexp"
	"slices"
	"strings"

	"github.com/chant-bot/chant/engine/digest"
)

// owners are the entries of an object's managedFields.
type owners struct{ own, taken, others []digest.Value }

func (s step) takesOver(manager string) bool {
	return manager == rewriteManager || slices.Contains(s.TakeOver, manager)
}

func (s step) ownersOf(o object) (all owners) {
	for _, entry := range items(o.Get("metadata").Get("managedFields")) {
		switch manager := text(entry, "manager"); {
		case manager == s.manager() && text(entry, "operation") == "Apply":
			all.own = append(all.own, entry)
		case s.takesOver(manager) && text(entry, "subresource") != "status":
			all.taken = append(all.taken, entry)
		default:
			all.others = append(all.others, entry)
		}
	}
	return all
}

func (s step) owns(live object) bool { return live.stack() == s.Stack && live.appliedBy(s.manager()) }

// labelled adds the managed-by label, unless the manifest or another tool has chosen its value.
func (s step) labelled(o, live object) object {
	labels := o.Get("metadata").Get("labels")
	foreign := len(fieldsOwnedBy(s.ownersOf(live).others...).at("f:metadata", "f:labels", "f:"+managedByLabel)) > 0
	if !labels.Get(managedByLabel).IsNull() || foreign && text(live.Value, "metadata", "labels", managedByLabel) != "chant" {
		return o
	}
	return o.withMeta(fields{"labels": with(labels, fields{managedByLabel: digest.StringOf("chant")})})
}

// clientSideManager names the manager whose fields kubectl would migrate to server-side apply.
// That removes fields, which a dry run does not show.
func (s step) clientSideManager(live object) string {
	for _, entry := range s.ownersOf(live).others {
		if text(entry, "operation") == "Update" && len(fieldsOwnedBy(entry).at("f:metadata", "f:annotations", "f:"+lastApplied)) > 0 {
			return text(entry, "manager")
		}
	}
	return ""
}

// deployTool matches the managers that people run. A controller, such as an autoscaler, may be
// meant to keep a field that the manifest gives up.
var deployTool = regexp.MustCompile(`^(helm|kubectl|chant|before-first-apply)\b`)

// checkShared reports the fields that are not in the manifest, and stay because of another manager.
func (s step) checkShared(live, dryRun object) (warnings []string, err error) {
	after := s.ownersOf(dryRun)
	had, has := fieldsOwnedBy(s.ownersOf(live).own...), fieldsOwnedBy(after.own...)
	for _, entry := range after.others {
		manager := text(entry, "manager")
		tool := deployTool.MatchString(manager) && text(entry, "subresource") == "" && manager != "kubectl-rollout"
		for _, path := range fieldsOwnedBy(entry).paths() {
			switch removed := len(had.at(path...)) > 0; {
			case len(has.at(path...)) > 0:
			case removed && tool:
				return nil, userError(`%s: %s would not be removed, because %w; add %q to the step's "takeOver"`, live.address(), fieldName(path), errConflict, manager)
			case removed:
				warnings = append(warnings, live.address()+": "+fieldName(path)+" is not removed, because "+manager+" also owns it.")
			case tool:
				warnings = append(warnings, live.address()+" keeps fields that "+manager+` set and the manifest does not have. Add it to "takeOver" to remove them.`)
			}
		}
	}
	return slices.Compact(warnings), nil
}

// fieldName turns a path of managedFields into a dotted field name. It leaves out the keys of list items, which contain
// values.
func fieldName(path []string) string {
	var names []string
	for _, key := range path {
		if name, ok := strings.CutPrefix(key, "f:"); ok {
			names = append(names, name)
		}
	}
	return strings.Join(names, ".")
}

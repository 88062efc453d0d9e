package terraform

import (
	"slices"
	"strings"

	"github.com/chant-bot/chant/engine/digest"
)

// Cause says why a resource is replaced, or what it imports.
type Cause struct {
	// Reason is Terraform's action_reason for a replacement that no attribute forces.
	Reason string `json:"reason,omitempty"`
	// ImportID is the ID of an import. It is empty if it shares text with a sensitive value. IDAttributes are the
	// attributes that share text with the ID.
	ImportID     string   `json:"importId,omitempty"`
	SensitiveID  bool     `json:"sensitiveId,omitempty"`
	IDAttributes []string `json:"idAttributes,omitempty"`
}

// sensitiveImport is chant's own mark on a change, because Terraform has none for an import's ID.
const sensitiveImport = "importing_sensitive"

func causes(plan digest.Value) map[string]Cause {
	all := map[string]Cause{}
	for _, resource := range items(plan.Get("resource_changes")) {
		c := importCause(resource.Get("change"))
		if reason := textOf(resource, "action_reason"); strings.HasPrefix(reason, "replace_") && reason != "replace_because_cannot_update" {
			c.Reason = reason
		}
		if c.Reason != "" || c.ImportID != "" || c.SensitiveID {
			all[textOf(resource, "address")] = c
		}
	}
	if len(all) == 0 {
		return nil
	}
	return all
}

func importCause(change digest.Value) Cause {
	c := Cause{ImportID: textOf(change.Get("importing"), "id")}
	if c.ImportID == "" {
		return c
	}
	for _, side := range []string{"before", "after"} {
		for _, key := range change.Get(side).Keys() {
			if sharesText(change.Get(side).Get(key), c.ImportID) && !slices.Contains(c.IDAttributes, key) {
				c.IDAttributes = append(c.IDAttributes, key)
			}
		}
	}
	if hide := marksOf(change).hide; hasTrue(change.Get(sensitiveImport)) || hide("id") || slices.ContainsFunc(c.IDAttributes, hide) {
		return Cause{SensitiveID: true}
	}
	return c
}

func sharesText(v digest.Value, id string) bool {
	if text, ok := v.Text(); ok {
		return text != "" && (strings.Contains(id, text) || strings.Contains(text, id))
	}
	return slices.ContainsFunc(items(v), func(item digest.Value) bool { return sharesText(item, id) })
}

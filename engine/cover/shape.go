package cover

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/digest"
)

// PlanShape is a preview of a plan that was made with stand-ins for values that do not exist yet. Every attribute that
// contains a stand-in is marked unknown, so the preview holds for any real values. It is approved like any other plan.
type PlanShape struct{ changeset.Part }

// NewShape returns a preview of a plan, in which the values that contain a placeholder are unknown. standIns are the
// unique placeholders that were used for the missing values. It fails if one appears anywhere but in a new attribute
// value, such as in a resource's address, because the real value would then give other changes.
func NewShape(plan changeset.Part, standIns []string) (PlanShape, error) {
	if slices.Contains(standIns, "") {
		return PlanShape{}, errors.New("the placeholder for a value is an empty string, which cannot be distinguished from real values")
	}
	shape := PlanShape{plan}
	shape.Member.NativeDigest = "" // it depends on the stand-ins
	shape.Entries = make([]changeset.Entry, len(plan.Entries))
	for i, e := range plan.Entries {
		if at := partWithStandIn(e, standIns); at != "" {
			return PlanShape{}, fmt.Errorf("%s of `%s` depends on an unknown value, so its change cannot be previewed", at, e.Address)
		}
		attributes := make([]changeset.Attribute, len(e.Attributes))
		for k, a := range e.Attributes {
			if hasStandIn(a.After, standIns) {
				a.After = digest.Value{}
				a.Unknown = true
			}
			attributes[k] = a
		}
		e.Attributes = attributes
		shape.Entries[i] = e
	}
	for _, s := range plan.SideEffects {
		if textHasStandIn(standIns, s.Address, s.Type, s.Trigger, s.Event) {
			return PlanShape{}, fmt.Errorf("the action `%s` depends on an unknown value, so it cannot be previewed", s.Address)
		}
	}
	for _, h := range plan.Member.Holes {
		if textHasStandIn(standIns, h.Address, h.Type, h.Reason) {
			return PlanShape{}, fmt.Errorf("the hole `%s` depends on an unknown value", h.Address)
		}
	}
	if err := shape.setDigest(); err != nil {
		return PlanShape{}, err
	}
	return shape, nil
}

// setDigest sets the shape's digest, which does not depend on the placeholders that were used for missing values.
// It never equals the digest of a real plan.
func (s *PlanShape) setDigest() error {
	s.Member.PlanDigest = nil
	doc, err := changeset.Compose([]changeset.Part{s.Part}, "")
	if err != nil {
		return err
	}
	d, err := digest.Of("plan-shape", digest.StringOf(doc.Digest.String()))
	s.Member.PlanDigest = &d
	return err
}

// ShapeIn returns the preview that an approved document has for a member that was planned with placeholders.
func ShapeIn(doc *changeset.Document, member string) (shape PlanShape, there bool) {
	part, there := partOf(doc, member)
	return PlanShape{part}, there
}

// Covers reports whether the plan with the real values does what the preview showed, and if not, why. The caller must
// ensure that both have the same source. Unlike in Decide, a missing change is a difference too: no partial apply
// explains it, so the real value made it disappear.
func (s PlanShape) Covers(plan changeset.Part) (ok bool, reason string) {
	if s.Member.Member != plan.Member.Member {
		return false, fmt.Sprintf("it is a plan of %s, and the preview was of %s", plan.Member.Member, s.Member.Member)
	}
	if reason := notComparable(s.Member, plan.Member); reason != "" {
		return false, reason
	}
	if reason := otherEffects(memberPlan{Part: s.Part}, memberPlan{Part: plan}, nil); reason != "" {
		return false, reason
	}
	type key struct{ address, deposed string }
	planned := map[key]bool{}
	for _, e := range plan.Entries {
		planned[key{e.Address, e.Deposed}] = changes(e)
	}
	for _, e := range s.Entries {
		if changes(e) && !planned[key{e.Address, e.Deposed}] {
			return false, fmt.Sprintf("`%s`: the preview showed %s, and the plan does not have it", e.Address, e.Action)
		}
	}
	return true, ""
}

// partWithStandIn names the part of an entry, other than its new values, that contains a stand-in, or returns "".
func partWithStandIn(e changeset.Entry, standIns []string) string {
	for _, part := range []struct {
		name  string
		texts []string
	}{
		{"the address", []string{e.Address, e.Module, e.Name, e.Deposed}},
		{"the type", []string{e.Type}}, {"the id", []string{e.ID}}, {"the region", []string{e.Region}}, {"the scope", []string{e.Scope}},
	} {
		if textHasStandIn(standIns, part.texts...) {
			return part.name
		}
	}
	if hasStandIn(e.Index, standIns) {
		return "the index"
	}
	for _, a := range e.Attributes {
		if textHasStandIn(standIns, a.Path) || hasStandIn(a.Before, standIns) {
			return "an attribute"
		}
	}
	return ""
}

// hasStandIn reports whether any key, string or number in v contains a stand-in.
func hasStandIn(v digest.Value, standIns []string) bool {
	text, _ := v.Text()
	number, _ := v.NumberText()
	if textHasStandIn(standIns, text, number) || textHasStandIn(standIns, v.Keys()...) {
		return true
	}
	for i := range v.Len() {
		if hasStandIn(v.At(i), standIns) {
			return true
		}
	}
	return false
}

func textHasStandIn(standIns []string, texts ...string) bool {
	for _, standIn := range standIns {
		for _, text := range texts {
			if strings.Contains(text, standIn) {
				return true
			}
		}
	}
	return false
}

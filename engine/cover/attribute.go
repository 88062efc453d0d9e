package cover

import (
	"fmt"
	"slices"
	"strings"

	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/plans/terraform"
)

// attribute is a top-level attribute of a resource, or an output. It combines the plan's document and its evidence.
type attribute struct {
	path      string       // "" if neither has it
	before    digest.Value // without volatile parts
	after     value
	sensitive bool
	written   bool // otherwise a replacement retains the value
	hashed    hashed
}

func (c change) attribute(path string) (a attribute) {
	if i := slices.IndexFunc(c.Attributes, func(a changeset.Attribute) bool { return a.Path == path }); i >= 0 {
		shown := c.Attributes[i]
		a = attribute{path: path, before: shown.Before, after: value{known: shown.After}, sensitive: shown.Sensitive, written: true}
		if shown.Unknown {
			a.after.unknown = digest.BoolOf(true)
		}
	}
	if i := slices.IndexFunc(c.values, func(v terraform.ValueEvidence) bool { return v.Path == path }); i >= 0 {
		v := c.values[i]
		a.path = path
		a.after = value{known: v.After, unknown: v.Unknown}
		a.sensitive = v.Sensitive
		if v.Volatile {
			a.before = withoutEmpty(v.Before)
		}
	}
	return a.withTemplate(c.templates, path).with(c.hashed[path])
}

// withoutEmpty treats an object that had only volatile keys as not set.
func withoutEmpty(v digest.Value) digest.Value {
	if v.Kind() == digest.Object && v.Len() == 0 {
		return digest.Value{}
	}
	return v
}

func (c change) paths() (paths []string) {
	for _, a := range c.Attributes {
		paths = append(paths, a.Path)
	}
	for _, v := range c.values {
		paths = append(paths, v.Path)
	}
	return paths
}

// String returns the new value as messages show it.
func (a attribute) String() string {
	if a.sensitive {
		return "sensitive"
	}
	if a.hashed.HidesAfter {
		return "hidden"
	}
	return a.after.String()
}

// uncoveredAttribute returns how an attribute differs from the approved one, or "". It compares the whole value, so
// that two separately approved edits never add up to a value that nobody saw. compareBefore is false for the second
// half of a replacement, which has no old value.
func uncoveredAttribute(then, now attribute, compareBefore bool) string {
	switch {
	case now.sensitive || then.sensitive:
		return otherSensitivity(then, now)
	case compareBefore && !sameBefore(then, now):
		return otherBefore(then, now)
	}
	return uncoveredAfter(then, now)
}

func otherBefore(then, now attribute) string {
	if then.hashed.HidesBefore || now.hashed.HidesBefore {
		return otherHidden("the old value of `"+now.path+"`", then.hashed, now.hashed)
	}
	return fmt.Sprintf("`%s` has changed: it goes from %s to %s now, and from %s to %s in the approved plan", now.path, shown(now.before), now, shown(then.before), then)
}

func uncoveredAfter(then, now attribute) string {
	switch {
	case coversAfter(then, now):
		return ""
	case then.hashed.HidesAfter || now.hashed.HidesAfter:
		return otherHidden("the new value of `"+now.path+"`", then.hashed, now.hashed)
	}
	return otherValue(now.path, then.after, now.after)
}

// otherSensitivity returns a reason if a value is sensitive in only one of the two plans, or "". Two sensitive values
// match, because the code that computes them is approved.
func otherSensitivity(then, now attribute) string {
	switch {
	case now.sensitive && !then.sensitive:
		return fmt.Sprintf("`%s` is sensitive now, but was not when approved", now.path)
	case then.sensitive && !now.sensitive:
		return fmt.Sprintf("`%s` was sensitive when it was approved, so its value was not seen", now.path)
	}
	return ""
}

// otherValue names the first part of two values that differs.
func otherValue(path string, then, now value) string {
	if then.sameShape(now) {
		for _, key := range now.keysWith(then) {
			approved := then.part(key)
			fresh := now.part(key)
			if !approved.covers(fresh) {
				return otherValue(path+"."+key, approved, fresh)
			}
		}
	}
	return fmt.Sprintf("`%s` is %s now, %s was approved", path, now, then) + adviceFor(then.known, now.known)
}

// uncoveredOutput returns the first changed part of an output that none of the plans showed, or "".
func uncoveredOutput(approved []memberPlan, fresh memberPlan) string {
	var earlier []attribute
	for _, p := range approved {
		earlier = append(earlier, p.outputAttributes()...)
	}
	for _, now := range fresh.outputAttributes() {
		var shown []value
		reason := fmt.Sprintf("`%s` is %s now, and the approved plan did not change it", now.path, now)
		if approved[0].evidence == nil {
			reason = fmt.Sprintf("it is not known which value of `%s` was shown%s", now.path, lacksEvidence)
		}
		for _, then := range earlier {
			switch {
			case then.path != now.path || reason == "":
			case then.sensitive != now.sensitive:
				reason = otherSensitivity(then, now)
			case then.hashed.HidesAfter || now.hashed.HidesAfter:
				reason = uncoveredAfter(then, now)
			default:
				shown = append(shown, then.after)
			}
		}
		if reason != "" && len(shown) > 0 {
			reason = unshownPart(now.path, shown, value{known: now.before}, now.after)
		}
		if reason != "" {
			return reason
		}
	}
	return ""
}

func (p memberPlan) outputAttributes() (all []attribute) {
	hashes := p.hashes()[address{resource: terraform.OutputsAddress}]
	for _, o := range p.outputs() {
		a := attribute{path: "output." + o.Path, before: o.Before, after: value{known: o.After, unknown: o.Unknown}, sensitive: o.Sensitive}
		all = append(all, a.withTemplate(p.templates[terraform.OutputsAddress], o.Path).with(hashes[o.Path]))
	}
	return all
}

// unshownPart describes the first changed part of an output that no approved value shows, or returns "". It compares part
// by part, because one output often collects the values of many resources.
func unshownPart(path string, shown []value, before, now value) string {
	if before.covers(now) || slices.ContainsFunc(shown, func(then value) bool { return then.covers(now) }) {
		return ""
	}
	if !now.hasParts() || now.known.Kind() != before.known.Kind() {
		return otherValue(path, shown[0], now)
	}
	for _, key := range now.keysWith(before) {
		parts := make([]value, len(shown))
		for i, then := range shown {
			parts[i] = then.part(key)
		}
		if reason := unshownPart(path+"."+key, parts, before.part(key), now.part(key)); reason != "" {
			return reason
		}
	}
	return ""
}

func shownObject(object string) string {
	if strings.HasPrefix(object, terraform.HashPrefix) {
		return fmt.Sprintf("%.19s", object)
	}
	return shown(digest.StringOf(object))
}

// shown formats a value for a message, as JSON that is cut to fit a table cell.
func shown(v digest.Value) string {
	if v.IsNull() {
		return "not set"
	}
	text, err := v.MarshalJSON()
	if err != nil {
		return "a value that cannot be shown"
	}
	const most = 60
	if runes := []rune(string(text)); len(runes) > most {
		return strings.TrimSpace(string(runes[:most])) + "..."
	}
	return string(text)
}

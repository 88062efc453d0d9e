package cover

import (
	"regexp"
	"slices"
	"strings"

	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/plans/terraform"
)

// AssumingUnhidden fills each "(sensitive)" placeholder of a stored plan with the text that an approved plan has in its
// place. The real values are not stored, so a note or an audit can do no better. It must never decide an apply.
func (s Side) AssumingUnhidden(approved ...Side) Side {
	if s.Doc == nil {
		return s
	}
	for _, m := range s.Doc.Members {
		now := s.plan(m.Member)
		r := restorer{}
		for _, side := range approved {
			if side.Doc != nil {
				r.approved = append(r.approved, side.plan(m.Member))
			}
		}
		part, evidence := r.plan(now)
		if r.restored {
			s = s.WithUnhidden(part, evidence)
		}
	}
	return s
}

var placeholder = regexp.MustCompile(`\((?:old )?sensitive(?: \d+)?\)`)

// A restorer fills the placeholders of a plan from approved plans.
type restorer struct {
	approved []memberPlan
	restored bool
}

func (r *restorer) plan(now memberPlan) (changeset.Part, *terraform.Evidence) {
	now.Entries = slices.Clone(now.Entries)
	evidence := new(terraform.Evidence)
	if now.evidence != nil {
		*evidence = *now.evidence
	}
	evidence.Resources = slices.Clone(evidence.Resources)
	evidence.Actions = slices.Clone(evidence.Actions)
	for _, then := range r.approved {
		shown := then.changes()
		for i, e := range now.Entries {
			now.Entries[i] = r.entry(e, shown[address{e.Address, e.Deposed}])
		}
		for i, e := range evidence.Resources {
			c := shown[address{e.Address, e.Deposed}]
			evidence.Resources[i].Object = r.text(e.Object, c.object)
			evidence.Resources[i].Values = r.values(e.Values, c)
		}
		for i, a := range evidence.Actions {
			arguments, _ := then.arguments(changeset.SideEffect{Address: a.Address, Trigger: a.Trigger, Event: a.Event})
			evidence.Actions[i].Values = r.values(a.Values, arguments)
		}
		evidence.Outputs = r.values(evidence.Outputs, change{values: then.outputs()})
	}
	return now.Part, evidence
}

func (r *restorer) entry(e changeset.Entry, then change) changeset.Entry {
	e.Region = r.text(e.Region, then.Region)
	e.Attributes = slices.Clone(e.Attributes)
	for i, a := range e.Attributes {
		shown := then.attribute(a.Path)
		e.Attributes[i].Before = r.value(a.Before, shown.before)
		e.Attributes[i].After = r.value(a.After, shown.after.known)
	}
	return e
}

func (r *restorer) values(values []terraform.ValueEvidence, then change) []terraform.ValueEvidence {
	values = slices.Clone(values)
	for i, v := range values {
		shown := then.attribute(v.Path)
		values[i].Before = r.value(v.Before, shown.before)
		values[i].After = r.value(v.After, shown.after.known)
	}
	return values
}

func (r *restorer) value(now, then digest.Value) digest.Value {
	if then.IsAbsent() || !placeholder.MatchString(now.String()) {
		return now
	}
	if text, isText := now.Text(); isText {
		shown, _ := then.Text()
		return digest.StringOf(r.text(text, shown))
	}
	if now.Kind() == digest.Array {
		items := make([]digest.Value, now.Len())
		for i := range items {
			items[i] = r.value(now.At(i), then.At(i))
		}
		return digest.ArrayOf(items...)
	}
	fields := map[string]digest.Value{}
	for i, key := range now.Keys() {
		for _, shown := range then.Keys() {
			if now.Get(shown).IsAbsent() && fields[shown].IsAbsent() {
				key = r.text(key, shown)
			}
		}
		fields[key] = r.value(now.At(i), then.Get(key))
	}
	return digest.ObjectOf(fields)
}

// text returns the approved text then, if filling in the placeholders of the fresh text now can produce it. Otherwise it
// returns now.
func (r *restorer) text(now, then string) string {
	parts := placeholder.Split(now, -1)
	if len(parts) < 2 || then == "" || placeholder.MatchString(then) {
		return now
	}
	rest, starts := strings.CutPrefix(then, parts[0])
	rest, ends := strings.CutSuffix(rest, parts[len(parts)-1])
	found := starts && ends
	for _, part := range parts[1 : len(parts)-1] {
		var has bool
		_, rest, has = strings.Cut(rest, part)
		found = found && has
	}
	if !found {
		return now
	}
	r.restored = true
	return then
}

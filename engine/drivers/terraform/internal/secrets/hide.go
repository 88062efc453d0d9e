package secrets

import (
	"slices"
	"strings"

	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/drivers/internal/search"
)

// Hide replaces the copies of secrets in a plan's values with placeholders, and leaves the text around
// them. A short secret is replaced only where it is a whole string of its own resource. changed is false if
// there is no copy.
func Hide(plan digest.Value, secrets []Secret) (_ digest.Value, changed bool) {
	if len(secrets) == 0 {
		return plan, false
	}
	h := hider{finder: finderOf(secrets), short: map[Secret]bool{}, attributes: map[attribute]*placeholders{}}
	for _, s := range secrets {
		h.short[s] = s.Address != "" && strings.TrimSpace(s.Text) != "" && !isLong(strings.TrimSpace(s.Text))
	}
	for _, list := range []string{"resource_changes", "resource_drift"} {
		plan = with(plan, list, mapItems(plan.Get(list), h.resource))
	}
	plan = with(plan, "output_changes", mapItems(plan.Get("output_changes"), h.output))
	plan = with(plan, "action_invocations", mapItems(plan.Get("action_invocations"), h.action))
	plan = with(plan, "checks", mapItems(plan.Get("checks"), h.check))
	return plan, h.changed
}

type hider struct {
	finder *search.Finder
	short  map[Secret]bool
	// attributes lets a change and its drift use the same placeholders, because the two are compared.
	attributes map[attribute]*placeholders
	changed    bool
}

type attribute struct{ address, deposed, name string }

// parallelTrees are the fields of a change that have the keys of its values.
var parallelTrees = []string{"after_unknown", "before_sensitive", "after_sensitive"}

func (h *hider) resource(r digest.Value) digest.Value {
	at := attribute{address: textOf(r.Get("address")), deposed: textOf(r.Get("deposed"))}
	change := r.Get("change")
	if change.Get("actions").String() == `["no-op"]` && change.Get("importing").IsNull() {
		return with(r, "change", h.values(at, change, []string{"region"})) // no other value is shown
	}
	change = h.values(at, change, slices.Concat(change.Get("before").Keys(), change.Get("after").Keys()))
	at.name = "importing"
	change = with(change, "importing", h.replacer(at).value(change.Get("importing"), marks{}))
	change = with(change, "replace_paths", mapItems(change.Get("replace_paths"), func(path digest.Value) digest.Value { return h.path(at, path) }))
	return with(r, "change", change)
}

// values hides the copies in some attributes of a change.
func (h *hider) values(at attribute, change digest.Value, names []string) digest.Value {
	slices.Sort(names)
	for _, at.name = range slices.Compact(names) {
		own := map[string]digest.Value{}
		for _, field := range append([]string{"before", "after"}, parallelTrees...) {
			own[field] = change.Get(field).Get(at.name)
		}
		hidden, changed := h.change(at, digest.ObjectOf(own))
		if !changed {
			continue
		}
		for _, field := range hidden.Keys() {
			if !isTrue(change.Get(field)) { // a plain true already marks every attribute
				change = with(change, field, with(change.Get(field), at.name, hidden.Get(field)))
			}
		}
	}
	return change
}

// change hides the copies in the old and the new value of one attribute or output.
func (h *hider) change(at attribute, change digest.Value) (_ digest.Value, changed bool) {
	marked := marks{change.Get("before_sensitive"), change.Get("after_sensitive")}
	r := h.replacer(at)
	after := r.value(change.Get("after"), marked)
	r.old = true
	before := r.value(change.Get("before"), marked)
	if !r.changed {
		return change, false
	}
	// Mark the value as sensitive in two cases. Text that already looks like a placeholder can make different values
	// equal. And an ID that is only a placeholder no longer identifies its object.
	ambiguous := r.collided || before.Equal(after) && !change.Get("before").Equal(change.Get("after"))
	noID := at.name == "id" && onlyPlaceholder.MatchString(textOf(before))
	if ambiguous || noID {
		change = with(change, "before_sensitive", digest.BoolOf(true))
		return with(change, "after_sensitive", digest.BoolOf(true)), true
	}
	change = with(change, "before", before)
	change = with(change, "after", after)
	for _, field := range parallelTrees {
		change = with(change, field, r.value(change.Get(field), marked))
	}
	return change, true
}

// path hides the keys in a path that forces a replacement. Its first step is an attribute.
func (h *hider) path(at attribute, path digest.Value) digest.Value {
	at.name = textOf(path.At(0))
	r := h.replacer(at)
	steps := items(path)
	for i := 1; i < len(steps); i++ {
		if key, isKey := steps[i].Text(); isKey {
			steps[i] = digest.StringOf(r.key(key))
		}
	}
	return digest.ArrayOf(steps...)
}

func (h *hider) output(change digest.Value) digest.Value {
	hidden, _ := h.change(attribute{}, change)
	return hidden
}

func (h *hider) action(invocation digest.Value) digest.Value {
	fields := map[string]string{"after": "config_values", "after_unknown": "config_unknown", "after_sensitive": "config_sensitive"}
	change := map[string]digest.Value{}
	for field, name := range fields {
		change[field] = invocation.Get(name)
	}
	hidden := h.values(attribute{address: textOf(invocation.Get("address"))}, digest.ObjectOf(change), change["after"].Keys())
	for field, name := range fields {
		invocation = with(invocation, name, hidden.Get(field))
	}
	return invocation
}

func (h *hider) check(check digest.Value) digest.Value {
	check = with(check, "problems", h.replacer(attribute{}).value(check.Get("problems"), marks{}))
	return with(check, "instances", mapItems(check.Get("instances"), h.check))
}

// replacer returns a replacer for one attribute. If at has no address, its placeholders are not shared with another.
func (h *hider) replacer(at attribute) *replacer { return &replacer{hider: h, at: at} }

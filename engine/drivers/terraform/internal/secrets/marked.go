// Package secrets finds the values that Terraform marks as sensitive, and hides the copies of them
// that providers leave unmarked.
package secrets

import (
	"slices"
	"strconv"

	"github.com/chant-bot/chant/engine/digest"
)

// Secret is a string or a number that is marked as sensitive.
type Secret struct {
	// Address is that of its resource, or for a variable the prefix of its module. It is "" for an output.
	Address string
	Text    string
	Number  bool
}

// InPlan lists the secrets in the output of show -json, for a plan or a state.
func InPlan(doc digest.Value) []Secret {
	var c collector
	for _, values := range []digest.Value{doc.Get("values"), doc.Get("planned_values"), doc.Get("prior_state").Get("values")} {
		for _, r := range Resources(values.Get("root_module")) {
			c.marked(textOf(r.Get("address")), r.Get("values"), r.Get("sensitive_values"))
		}
		c.outputs(values.Get("outputs"))
	}
	for _, r := range slices.Concat(items(doc.Get("resource_changes")), items(doc.Get("resource_drift"))) {
		c.change(textOf(r.Get("address")), r.Get("change"))
	}
	for _, change := range items(doc.Get("output_changes")) {
		c.change("", change)
	}
	for _, a := range items(doc.Get("action_invocations")) {
		c.marked(textOf(a.Get("address")), a.Get("config_values"), a.Get("config_sensitive"))
	}
	c.variables("", doc.Get("configuration").Get("root_module"), doc.Get("variables"), "value")
	return c
}

// InState lists the secrets in a state file, without addresses.
func InState(state digest.Value) []Secret {
	var c collector
	c.outputs(state.Get("outputs"))
	for _, r := range items(state.Get("resources")) {
		for _, instance := range items(r.Get("instances")) {
			for _, path := range items(instance.Get("sensitive_attributes")) {
				c.all("", valueAt(instance.Get("attributes"), path))
			}
		}
	}
	return c
}

// InValue lists the secrets in a value. marks has the value's structure, with true in place of each sensitive part.
func InValue(v, marks digest.Value) []Secret {
	var c collector
	c.marked("", v, marks)
	return c
}

// Texts returns the text of each secret.
func Texts(secrets []Secret) []string {
	texts := make([]string, len(secrets))
	for i, s := range secrets {
		texts[i] = s.Text
	}
	return texts
}

// Resources lists the resources of a module in the output of show -json, including those of the modules that it calls.
func Resources(module digest.Value) []digest.Value {
	all := items(module.Get("resources"))
	for _, child := range items(module.Get("child_modules")) {
		all = append(all, Resources(child)...)
	}
	return all
}

type collector []Secret

func (c *collector) change(address string, change digest.Value) {
	c.marked(address, change.Get("before"), change.Get("before_sensitive"))
	c.marked(address, change.Get("after"), change.Get("after_sensitive"))
}

func (c *collector) outputs(outputs digest.Value) {
	for _, o := range items(outputs) {
		c.marked("", o.Get("value"), o.Get("sensitive"))
	}
}

func (c *collector) variables(prefix string, module, given digest.Value, field string) {
	declared := module.Get("variables")
	for i, name := range declared.Keys() {
		v := declared.At(i)
		c.marked(prefix, given.Get(name).Get(field), v.Get("sensitive"))
		c.marked(prefix, v.Get("default"), v.Get("sensitive"))
	}
	calls := module.Get("module_calls")
	for i, name := range calls.Keys() {
		c.variables(prefix+"module."+name+".", calls.At(i).Get("module"), calls.At(i).Get("expressions"), "constant_value")
	}
}

func (c *collector) marked(address string, v, marks digest.Value) {
	if isTrue(marks) {
		c.all(address, v)
	}
	for i, key := range marks.Keys() {
		c.marked(address, v.Get(key), marks.At(i))
	}
	if marks.Kind() == digest.Array {
		for i := range min(marks.Len(), v.Len()) {
			c.marked(address, v.At(i), marks.At(i))
		}
	}
}

func (c *collector) all(address string, v digest.Value) {
	if text, ok := v.Text(); ok {
		*c = append(*c, Secret{Address: address, Text: text})
	}
	if text, ok := v.NumberText(); ok {
		*c = append(*c, Secret{Address: address, Text: text, Number: true})
	}
	for i := range v.Len() {
		c.all(address, v.At(i))
	}
}

// valueAt follows a path of a state file. It stops at a set, whose keys are its elements.
func valueAt(v, path digest.Value) digest.Value {
	for _, step := range items(path) {
		if slices.Equal(v.Keys(), []string{"type", "value"}) && v.Get("type").Kind() == digest.Array { // an attribute of any type
			v = v.Get("value")
		}
		key := step.Get("value")
		if textOf(step.Get("type")) == "index" {
			key = key.Get("value")
		}
		index, err := strconv.Atoi(key.String())
		switch {
		case v.Kind() == digest.Object:
			v = v.Get(textOf(key))
		case err == nil:
			v = v.At(index)
		default:
			return v
		}
	}
	return v
}

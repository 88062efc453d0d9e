//go:build e2e || soak

package histories

import (
	"encoding/json"
	"fmt"
	"strings"
)

// leaves maps paths such as ".input.from.0" to JSON scalars. Null is the same as absent.
type leaves map[string]string

func (l leaves) add(path string, value json.RawMessage) leaves {
	var object map[string]json.RawMessage
	var array []json.RawMessage
	if len(value) > 0 && json.Unmarshal(value, &object) != nil && json.Unmarshal(value, &array) != nil {
		l[path] = string(value)
	}
	for key, v := range object {
		l.add(path+"."+key, v)
	}
	for i, v := range array {
		l.add(fmt.Sprint(path, ".", i), v)
	}
	return l
}

// A state maps addresses to values. The address of an output starts with outputPrefix.
type state map[string]leaves

const outputPrefix = "output."

// parseState reads a state file in which every resource is a terraform_data.
func parseState(text []byte) (state, error) {
	type typed struct{ Value json.RawMessage }
	var file struct {
		Outputs   map[string]typed
		Resources []struct {
			Module, Mode, Type, Name string
			Instances                []struct {
				Index      json.RawMessage `json:"index_key"`
				Attributes struct {
					ID, Value     json.RawMessage
					Input, Output typed
					Triggers      typed `json:"triggers_replace"`
				}
			}
		}
	}
	s := state{}
	if len(text) == 0 {
		return s, nil
	}
	err := json.Unmarshal(text, &file)
	for name, output := range file.Outputs {
		s[outputPrefix+name] = leaves{}.add("", output.Value)
	}
	for _, r := range file.Resources {
		for _, instance := range r.Instances {
			address, a := strings.TrimPrefix(r.Module+"."+r.Type+"."+r.Name, "."), instance.Attributes
			if instance.Index != nil {
				address += "[" + string(instance.Index) + "]"
			}
			if r.Mode == "managed" {
				s[address] = leaves{}.add(".id", a.ID).add(".input", a.Input.Value).add(".output", a.Output.Value).add(".triggers_replace", a.Triggers.Value)
				if r.Type == targetType {
					s[address].add(".input", a.Value)
				}
			}
		}
	}
	return s, err
}

// A change is planned, or is the difference between two states.
type change struct {
	action        string // create, update, replace or delete
	before, after leaves
	unknown       leaves // true at each path that is known only after the apply
}

// A plan maps addresses, as in a state, to their changes.
type plan map[string]change

// parsePlan reads the output of terraform show -json.
func parsePlan(text []byte) (plan, error) {
	type rawChange struct {
		Actions       []string
		Before, After json.RawMessage
		Unknown       json.RawMessage `json:"after_unknown"`
	}
	var file struct {
		Outputs   map[string]rawChange `json:"output_changes"`
		Resources []struct {
			Address string
			Change  rawChange
		} `json:"resource_changes"`
	}
	err := json.Unmarshal(text, &file)
	p := plan{}
	add := func(address string, c rawChange) {
		action := c.Actions[0]
		if len(c.Actions) == 2 {
			action = "replace"
		}
		if action != "no-op" && action != "read" {
			p[address] = change{action, leaves{}.add("", c.Before), leaves{}.add("", c.After), leaves{}.add("", c.Unknown)}
		}
	}
	for name, c := range file.Outputs {
		add(outputPrefix+name, c)
	}
	for _, r := range file.Resources {
		add(r.Address, r.Change)
	}
	return p, err
}

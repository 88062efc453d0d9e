package project

import (
	"encoding/json"
	"slices"
)

// EnvNames is the value of an environment's after setting. A single name is encoded as a JSON string, to match stored
// data.
type EnvNames []string

// MarshalJSON implements json.Marshaler.
func (n EnvNames) MarshalJSON() ([]byte, error) {
	if len(n) == 1 {
		return json.Marshal(n[0])
	}
	return json.Marshal([]string(n))
}

// UnmarshalJSON implements json.Unmarshaler.
func (n *EnvNames) UnmarshalJSON(data []byte) error {
	var name string
	if json.Unmarshal(data, &name) != nil {
		return json.Unmarshal(data, (*[]string)(n))
	}
	*n = nil
	if name != "" {
		*n = EnvNames{name}
	}
	return nil
}

// EnvOrder maps each environment to those that must apply before it.
type EnvOrder map[string]EnvNames

func orderOf(envs []Env) EnvOrder {
	order := EnvOrder{}
	for _, e := range envs {
		order[e.Name] = e.After
	}
	return order
}

// Earlier returns the environments that must apply each change before env does, directly or not. Each is listed before
// those that it waits for.
func (o EnvOrder) Earlier(env string) (names []string) {
	seen := map[string]bool{env: true}
	var visit func(string)
	visit = func(later string) {
		for _, name := range slices.Backward(o[later]) {
			if !seen[name] {
				seen[name] = true
				visit(name)
				names = append(names, name)
			}
		}
	}
	visit(env)
	slices.Reverse(names)
	return names
}

// path returns a chain of environments from one to another along their after settings, with both ends, or nil.
func (o EnvOrder) path(from, to string, seen map[string]bool) []string {
	seen[from] = true
	for _, next := range o[from] {
		if next == to {
			return []string{from, to}
		}
		if seen[next] {
			continue
		}
		if rest := o.path(next, to, seen); rest != nil {
			return append([]string{from}, rest...)
		}
	}
	return nil
}

// Earlier is EnvOrder.Earlier for the declared environments.
func (d *Declaration) Earlier(env string) []string { return orderOf(d.Envs(env)).Earlier(env) }

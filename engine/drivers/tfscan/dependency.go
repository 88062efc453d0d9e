package tfscan

import (
	"maps"
	"path"
	"slices"
	"strings"
)

// Dependency is a dependency block, or one path of a dependencies block.
type Dependency struct {
	Address string
	Dir     string // relative to the checkout
	// OrderOnly says that Terragrunt does not fetch its outputs.
	OrderOnly bool
	// Outputs are those that the unit uses. All says that it may use any.
	Outputs []string
	All     bool
	// HasMocks says that it has mock_outputs, and PlansOnMocks that a plan may use them.
	HasMocks, PlansOnMocks bool
	// Merged are the outputs, as dotted paths, that mock_outputs fills in silently where the state has no value.
	Merged []string
}

func (u *unitScan) dependencies() []Dependency {
	var all []Dependency
	for i := 0; i < len(u.configs); i++ { //nolint:intrange // evaluation may load more
		c := u.configs[i]
		blocks := map[string]map[string]value{}
		for _, m := range c.merged {
			for _, b := range m.config.ofKind("dependency") {
				if blocks[b.name] == nil {
					blocks[b.name] = map[string]value{}
				}
				for _, name := range b.args.names() {
					if name != "mock_outputs" {
						blocks[b.name][name] = nil
					}
					blocks[b.name][name] = append(blocks[b.name][name], m.argument(b, name)...)
				}
			}
			if paths := field(m.setting("dependencies"), "paths"); i == 0 {
				for _, t := range paths {
					for _, key := range t.keys() {
						for _, one := range t.items[key] {
							all = append(all, Dependency{Address: "dependencies", Dir: c.unitAt("dependencies", value{one}), OrderOnly: true})
						}
					}
					if t.kind == textTerm {
						c.unitAt("dependencies", unknown())
					}
				}
			}
		}
		for _, name := range slices.Sorted(maps.Keys(blocks)) {
			if d, enabled := c.describe(name, blocks[name]); enabled {
				all = append(all, d)
			}
		}
	}
	return all
}

func (c *unitConfig) unitAt(address string, v value) string {
	name, certain := v.certain()
	if !certain {
		c.refuse("chant cannot tell which unit %s in %s names; use a path that does not depend on the environment, a data file or a command", address, c.file)
	}
	dir, _ := c.tree.resolve(locate(path.Dir(c.file), strings.TrimSuffix(name, "/"+unitName)))
	return dir
}

func (c *unitConfig) describe(name string, args map[string]value) (d Dependency, enabled bool) {
	is := func(name, fallback string) string {
		s, _ := lastSet(text(fallback), args[name]).certain()
		return s
	}
	d = Dependency{Address: "dependency." + name, HasMocks: args["mock_outputs"] != nil, OrderOnly: is("skip_outputs", "false") == "true"}
	d.Outputs, d.All = c.dependency(name)[0].state.Outputs()
	d.All = d.All || c.usesAll
	switch on, skips := is("enabled", "true"), is("skip_outputs", "false"); {
	case !d.HasMocks || !d.All && len(d.Outputs) == 0, on == "true" && skips == "false":
	case on != "false" && skips != "true" && len(c.found.Variables) > 0 && c.req.Environ == nil:
		c.conditional = true
	default:
		c.refuse("%s in %s may be disabled or skip its outputs, so the unit would use mock_outputs and could never be applied; set those inputs directly", d.Address, c.file)
	}
	if is("enabled", "true") == "false" {
		return d, false
	}
	d.Dir = c.unitAt(d.Address, args["config_path"])
	var commands []string
	for _, t := range args["mock_outputs_allowed_terraform_commands"] {
		for _, item := range t.items {
			commands = append(commands, likely(item, wild)...)
		}
	}
	d.PlansOnMocks = d.HasMocks && (len(commands) == 0 || slices.Contains(commands, "plan") || slices.Contains(commands, wild))
	strategy := "no_merge"
	if is("mock_outputs_merge_with_state", "false") != "false" {
		strategy = "shallow"
	}
	if strategy = is("mock_outputs_merge_strategy_with_state", strategy); strategy != "no_merge" {
		c.addMerged(&d, "", args["mock_outputs"], strategy != "shallow")
	}
	return d, true
}

// addMerged lists the mocks below prefix that the unit uses.
func (c *unitConfig) addMerged(d *Dependency, prefix string, mocks value, deep bool) {
	for _, t := range mocks {
		if t.items[wild] != nil && t.kind == mapTerm || t.kind == textTerm && t.text == wild {
			if deep || d.All {
				c.refuse("chant cannot tell which mock_outputs of %s in %s are merged with real outputs; write them out in the block", d.Address, c.file)
			}
			d.Merged = append(d.Merged, d.Outputs...)
		}
		for _, key := range t.keys() {
			if t.kind != mapTerm || prefix == "" && !d.All && !slices.Contains(d.Outputs, key) || !c.spend(stepCost) {
				continue
			}
			d.Merged = append(d.Merged, prefix+key)
			if deep {
				c.addMerged(d, prefix+key+".", t.items[key], true)
			}
		}
	}
}

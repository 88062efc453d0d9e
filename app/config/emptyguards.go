package config

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"
)

// guardKeys are the settings at or below which an empty value would turn a restriction off. An item of a list
// has the key of the list.
var guardKeys = []string{"rules", "pools", "isolation", "credentials.roots", "credentials.owners"}

// emptyGuards refuses those values. YAML reads them as absent, but they come from an unfinished edit or from a
// template's unset variable.
func emptyGuards(text []byte) error {
	var file yaml.Node
	if err := yaml.Unmarshal(text, &file); err != nil {
		return plain(err, text)
	}
	var errs []error
	for _, top := range file.Content {
		errs = append(errs, emptyIn(top, "", "")...)
	}
	return errors.Join(errs...)
}

// emptyIn checks a value and those below it. setting is its key without the indexes of lists.
func emptyIn(n *yaml.Node, key, setting string) (errs []error) {
	line := n.Line
	if n.Alias != nil { // the decoder has refused cycles and excessive aliasing
		n = n.Alias
	}
	if isGuard(setting) && isEmpty(n) && !mayBeEmpty(n, setting) {
		return []error{fmt.Errorf("line %d: %s: the value is empty; write one, or remove the line", line, key)}
	}
	if n.Kind == yaml.SequenceNode {
		for i, item := range n.Content {
			errs = append(errs, emptyIn(item, fmt.Sprintf("%s[%d]", key, i), setting)...)
		}
	}
	if n.Kind == yaml.MappingNode {
		for name, value := range pairs(n) {
			if name == "<<" {
				errs = append(errs, emptyIn(value, key, setting)...)
			} else {
				errs = append(errs, emptyIn(value, under(key, name), under(setting, name))...)
			}
		}
	}
	return errs
}

func isGuard(setting string) bool {
	return slices.ContainsFunc(guardKeys, func(guard string) bool { return strings.HasPrefix(setting+".", guard+".") })
}

func isEmpty(n *yaml.Node) bool {
	if n.Kind == yaml.ScalarNode {
		return n.ShortTag() == "!!null" || strings.TrimSpace(n.Value) == ""
	}
	return len(n.Content) == 0
}

// mayBeEmpty allows [] and {} where they are the documented way to say "none" or "all", and drop no requirement.
func mayBeEmpty(n *yaml.Node, setting string) bool {
	if n.Kind == yaml.ScalarNode {
		return setting == "rules.contact" // validateRules refuses it with better advice
	}
	return setting != "rules.approvalFrom" && setting != "rules.policy"
}

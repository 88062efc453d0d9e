package cover

import (
	"cmp"
	"regexp"

	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/plans/terraform"
)

// VolatileAdvice ends a sentence that names values which differ from the approved ones.
const VolatileAdvice = "; if one differs in every plan, list it in the root's `volatile`"

var timeOfDay = regexp.MustCompile(`\d{4}-\d\d-\d\d[T ]\d\d:\d\d:\d\d`)

// adviceFor suggests volatile only for values that differ by a timestamp, because the setting lets
// any value through.
func adviceFor(then, now digest.Value) string {
	if timeOfDay.ReplaceAllString(then.String(), "") == timeOfDay.ReplaceAllString(now.String(), "") && !digest.Equal(then, now) {
		return VolatileAdvice
	}
	return ""
}

// Varying returns volatile patterns for the values of a member that differ between a fresh plan and two earlier ones of
// the same sources, and between those two. One difference is not enough, because a data source may have changed once.
func Varying(earlier []Side, fresh Side, member string) []string {
	const needed = 2
	now := fresh.leaves(member)
	others := map[terraform.Leaf]map[string]bool{}
	for _, side := range earlier {
		if side.Sources[member] != fresh.Sources[member] {
			continue
		}
		for leaf, value := range side.leaves(member) {
			if now[leaf] == "" || now[leaf] == value {
				continue
			}
			if others[leaf] == nil {
				others[leaf] = map[string]bool{}
			}
			others[leaf][value] = true
		}
	}
	var varying []terraform.Leaf
	for leaf, values := range others {
		if len(values) >= needed {
			varying = append(varying, leaf)
		}
	}
	return terraform.PatternsOf(varying)
}

// leaves returns the known new values of a member's plan, as JSON.
func (s Side) leaves(member string) map[terraform.Leaf]string {
	all := map[terraform.Leaf]string{}
	add := func(address, path string, after digest.Value) {
		terraform.Leaves(terraform.Leaf{Address: address, Path: path}, after, digest.Value{}, func(l terraform.Leaf, v digest.Value) { all[l] = v.String() })
	}
	if s.Doc == nil {
		return all
	}
	for _, e := range s.Doc.EntriesOf(member) {
		for _, a := range e.Attributes {
			add(e.Address, a.Path, a.After)
		}
	}
	evidence := cmp.Or(s.Evidence[member], &terraform.Evidence{})
	for _, r := range evidence.Resources { // the document omits an attribute that is partly unknown
		for _, v := range r.Values {
			add(r.Address, v.Path, v.After)
		}
	}
	for _, a := range evidence.Actions {
		for _, v := range a.Values {
			add(a.Address, v.Path, v.After)
		}
	}
	for _, v := range evidence.Outputs {
		add("output", v.Path, v.After)
	}
	return all
}

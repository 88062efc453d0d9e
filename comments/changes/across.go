package changes

import (
	"fmt"
	"path"
	"slices"
	"strings"

	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/digest"
)

// Across lists how the plan of one environment differs from that of the first. Environments often have
// separate roots, so members are paired by name, then by name apart from the environment's, and then by
// the number of resources that both change.
func Across(first, own *changeset.Document, firstEnv, ownEnv string) []Difference {
	theirs, ours := changesByMember(first), changesByMember(own)
	counterparts := func(a, b string) map[string]string { return pairAddresses(theirs[a], ours[b], firstEnv, ownEnv) }
	equal := func(a, b string) int {
		if a == b {
			return 1
		}
		return 0
	}
	paired := pairMembers(first, own,
		equal,
		func(a, b string) int { return equal(strings.ReplaceAll(a, firstEnv, ownEnv), b) },
		func(a, b string) int { return len(counterparts(a, b)) },
	)
	var renamed, present changeset.Document
	for member, entries := range theirs {
		addresses := counterparts(member, paired[member])
		for _, e := range entries {
			if paired[member] != "" {
				e.Member = paired[member]
			}
			if address, found := addresses[e.Address]; found {
				e.Address = address
			}
			renamed.Entries = append(renamed.Entries, e)
		}
	}
	for _, entries := range ours {
		present.Entries = append(present.Entries, entries...)
	}
	return Since(&renamed, &present)
}

// stackLabel is the path of the label that holds a Kubernetes step's name, so its value differs between environments.
const stackLabel = `metadata.labels["chant.intentius.io/stack"]`

func changesByMember(d *changeset.Document) map[string][]changeset.Entry {
	all := map[string][]changeset.Entry{}
	for _, e := range index(d) {
		e.Attributes = slices.DeleteFunc(slices.Clone(e.Attributes), func(a changeset.Attribute) bool { return a.Path == stackLabel })
		all[e.Member] = append(all[e.Member], withoutOldObject(e))
	}
	return all
}

// withoutOldObject drops the old values that only describe the object, such as its ID. Every environment has its own.
func withoutOldObject(e changeset.Entry) changeset.Entry {
	if e.Action == changeset.Delete || e.Action == changeset.Forget {
		e.Attributes = nil
	}
	for i, a := range e.Attributes {
		if a.Unknown {
			e.Attributes[i].Before = digest.Value{}
		} else {
			e.Attributes[i].Before, e.Attributes[i].After = changedParts(a.Before, a.After)
		}
	}
	return e
}

// changedParts leaves out of an old and a new value the keys and elements that are the same in both.
func changedParts(before, after digest.Value) (old, now digest.Value) {
	olds := map[string]digest.Value{}
	nows := map[string]digest.Value{}
	add := func(name string, b, a digest.Value) {
		if digest.Equal(b, a) {
			return
		}
		b, a = changedParts(b, a)
		if !b.IsAbsent() {
			olds[name] = b
		}
		if !a.IsAbsent() {
			nows[name] = a
		}
	}
	switch {
	case before.Kind() == digest.Object && after.Kind() == digest.Object:
		for _, name := range slices.Concat(before.Keys(), slices.DeleteFunc(after.Keys(), func(name string) bool { return !before.Get(name).IsAbsent() })) {
			add(name, before.Get(name), after.Get(name))
		}
	case before.Kind() == digest.Array && after.Kind() == digest.Array && before.Len() == after.Len():
		for i := range before.Len() {
			add(fmt.Sprint("[", i, "]"), before.At(i), after.At(i))
		}
	default:
		return before, after
	}
	return digest.ObjectOf(olds), digest.ObjectOf(nows)
}

// pairMembers gives each member of first the free member of own with the highest score. It tries the scores in order.
func pairMembers(first, own *changeset.Document, scores ...func(a, b string) int) map[string]string {
	paired, taken := map[string]string{}, map[string]bool{}
	for _, score := range scores {
		for _, a := range first.Members {
			if paired[a.Member] != "" {
				continue
			}
			best, most := "", 0
			for _, b := range own.Members {
				if taken[b.Member] {
					continue
				}
				if n := score(a.Member, b.Member); n > most {
					best, most = b.Member, n
				}
			}
			paired[a.Member], taken[best] = best, true
		}
	}
	return paired
}

// pairAddresses maps each resource address in first to the matching address in own. Outside Terraform, an address contains
// real names, such as a namespace, so such a resource pairs with the only one that has its type and last name.
func pairAddresses(first, own []changeset.Entry, firstEnv, ownEnv string) map[string]string {
	namings := []func(changeset.Entry) string{
		func(e changeset.Entry) string { return e.Address },
		func(e changeset.Entry) string { return strings.ReplaceAll(e.Address, firstEnv, ownEnv) },
		func(e changeset.Entry) string {
			return e.Type + " " + strings.ReplaceAll(path.Base(e.Address), firstEnv, ownEnv)
		},
	}
	if slices.ContainsFunc(first, func(e changeset.Entry) bool { return e.Lexicon == "terraform" }) {
		namings = namings[:1]
	}
	paired, taken := map[string]string{}, map[string]bool{}
	for _, name := range namings {
		theirs := addressesBy(name, first, func(address string) bool { return paired[address] != "" })
		ours := addressesBy(name, own, func(address string) bool { return taken[address] })
		for shared, addresses := range theirs {
			if len(addresses) == 1 && len(ours[shared]) == 1 {
				paired[addresses[0]] = ours[shared][0]
				taken[ours[shared][0]] = true
			}
		}
	}
	return paired
}

func addressesBy(name func(changeset.Entry) string, entries []changeset.Entry, skip func(address string) bool) map[string][]string {
	all := map[string][]string{}
	for _, e := range entries {
		if key := name(e); !skip(e.Address) && !slices.Contains(all[key], e.Address) { // a deposed object repeats its address
			all[key] = append(all[key], e.Address)
		}
	}
	return all
}

package cover

import (
	"maps"
	"slices"

	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/plans/terraform"
)

// hashed has the hashes of a value that chant hides, so that two plans can be compared without it. It is zero for a
// value that has no hash.
type hashed struct {
	terraform.HashedValue

	key  string
	plan *digest.Digest
}

// The paths of the hashed values that identify the object of a change.
const (
	objectPath = ""
	regionPath = "region"
)

func (h hashed) exists() bool { return h.Address != "" }

func (p memberPlan) hashes() map[address]map[string]hashed {
	if p.evidence == nil || len(p.evidence.Hashed) == 0 {
		return nil
	}
	all := map[address]map[string]hashed{}
	for _, v := range p.evidence.Hashed {
		at := address{v.Address, v.Deposed}
		if all[at] == nil {
			all[at] = map[string]hashed{}
		}
		all[at][v.Path] = hashed{v, p.evidence.Key, p.Member.PlanDigest}
	}
	return all
}

// with returns the attribute with the hashes of its hidden values. It clears the sensitive flag, because a value that
// chant hid, and Terraform did not mark as sensitive, must still be compared.
func (a attribute) with(h hashed) attribute {
	if !h.exists() {
		return a
	}
	a.hashed = h
	a.sensitive = false
	if h.Unknown {
		a.after = value{unknown: digest.BoolOf(true)}
	}
	return a
}

func sharesKey(a, b hashed) bool { return a.key != "" && a.key == b.key }

// samePlan reports whether two hidden values come from plans with the same digest. A digest covers the hidden values, so
// this compares them when there is no hash key.
func samePlan(a, b hashed) bool {
	return a.plan != nil && b.plan != nil && digest.Same(*a.plan, *b.plan)
}

func sameHiddenBefore(then, now hashed) bool {
	if sharesKey(then, now) {
		return then.Before == now.Before
	}
	return samePlan(then, now)
}

func sameBefore(then, now attribute) bool {
	if then.hashed.HidesBefore || now.hashed.HidesBefore {
		return sameHiddenBefore(then.hashed, now.hashed)
	}
	return equalOrNull(then.before, now.before)
}

func coversAfter(then, now attribute) bool {
	nowComparable := then.after.isUnknown() || !now.hashed.HidesAfter
	switch {
	case !then.hashed.HidesAfter && nowComparable:
		return then.after.covers(now.after)
	case sharesKey(then.hashed, now.hashed):
		return then.hashed.After == now.hashed.After
	}
	return samePlan(then.hashed, now.hashed)
}

// oldAsNew returns an attribute whose new value is a's old value, so that old values can be compared like new ones.
func (a attribute) oldAsNew() attribute {
	old := attribute{after: value{known: a.before}, hashed: hashed{key: a.hashed.key}}
	old.hashed.After = a.hashed.Before
	old.hashed.HidesAfter = a.hashed.HidesBefore
	return old
}

// withBeforeOf returns a with its old value, and that value's hash, taken from other.
func (a attribute) withBeforeOf(other attribute) attribute {
	a.before = other.before
	a.hashed.Before = other.hashed.Before
	a.hashed.HidesBefore = other.hashed.HidesBefore
	return a
}

// withObjectOf returns a copy of own with the hashes of the object's ID and region taken from other, so that a creation
// compares like an update of that object.
func withObjectOf(own, other map[string]hashed) map[string]hashed {
	all := map[string]hashed{}
	maps.Copy(all, own)
	all[objectPath] = other[objectPath]
	all[regionPath] = other[regionPath]
	return all
}

// needsKey ends the reason for a hidden value that could be compared if CHANT_COMPARE_KEY were set.
const needsKey = " without a key; give the jobs that plan and apply the same CHANT_COMPARE_KEY"

// otherHidden says why a hidden value is not known to be the approved one.
func otherHidden(what string, then, now hashed) string {
	switch {
	case sharesKey(then, now):
		return what + " is hidden, and is not the approved one"
	case now.exists() && now.key == "":
		return "the plan has changed, and " + what + " is hidden, so it cannot be compared" + needsKey
	}
	return what + " is hidden, and cannot be compared with the approved plan"
}

func otherHiddenObject(then, now change) string {
	if sameHiddenBefore(then.hashed[objectPath], now.hashed[objectPath]) {
		return ""
	}
	return otherHidden("the identity of the object", then.hashed[objectPath], now.hashed[objectPath])
}

// otherHiddenRegion returns why an existing object's region is not known to be the approved one, if either plan hides it.
// Otherwise it returns "".
func otherHiddenRegion(then, now change) string {
	approved := then.hashed[regionPath]
	fresh := now.hashed[regionPath]
	hidden := approved.HidesBefore || fresh.HidesBefore
	if now.Action == changeset.Create || !hidden || sameHiddenBefore(approved, fresh) {
		return ""
	}
	return otherHidden("the region", approved, fresh)
}

// otherUnshownInput names a value that the fresh plan uses without showing it, and that no approved plan had.
func otherUnshownInput(approved []memberPlan, now memberPlan) string {
	if now.evidence == nil {
		return ""
	}
	for _, in := range now.evidence.Inputs {
		if in.IsUsed() && !slices.ContainsFunc(approved, func(p memberPlan) bool { return p.approvesInput(in, now.evidence) }) {
			return in.Describe() + ", and " + approved[0].otherInput(in, now.evidence)
		}
	}
	return ""
}

func (p memberPlan) unshownInput(name string) (_ terraform.Input, found bool) {
	if p.evidence != nil {
		if i := slices.IndexFunc(p.evidence.Inputs, func(in terraform.Input) bool { return in.Name == name }); i >= 0 {
			return p.evidence.Inputs[i], true
		}
	}
	return terraform.Input{}, false
}

// approvesInput reports whether this plan had the same value of an input that plans do not show. An input without a
// hash cannot be compared: a preview accepts it, but an apply needs an approval that was given at its gate.
func (p memberPlan) approvesInput(in terraform.Input, now *terraform.Evidence) bool {
	then, found := p.unshownInput(in.Name)
	switch {
	case !found:
		return false
	case then.Unknown:
		return true
	case in.Unknown:
		return false
	case in.Hash == "":
		approvedAtGate := p.evidence.AtGate && then.Hash == ""
		return !now.AtGate || approvedAtGate
	}
	return then.Hash == in.Hash
}

func (p memberPlan) otherInput(in terraform.Input, now *terraform.Evidence) string {
	then, found := p.unshownInput(in.Name)
	switch {
	case !found:
		return "the approved plan does not record its value"
	case in.Unknown:
		return "is known only after apply now"
	case in.Unread:
		return "chant cannot read its value before the apply"
	case in.Hash == "":
		return "may be secret, so it cannot be compared" + needsKey
	case then.Hash == "", then.IsKeyed() != in.IsKeyed(), in.IsKeyed() && p.evidence.Key != now.Key:
		return "cannot be compared with the approved plan"
	}
	return "has another value than in the approved plan"
}

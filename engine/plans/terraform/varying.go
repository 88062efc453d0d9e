package terraform

import (
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/plans/terraform/states"
)

// Varying names the values of a root that differ in every plan, and that its volatile setting lacks. No approval covers
// the root's next plan.
type Varying struct {
	// Patterns are in the syntax of [Volatile].
	Patterns []string `json:"patterns"`
	// Block is the setting that lists them, as JSON. Where says which file, or part of a file, it belongs in.
	Block string `json:"block,omitempty"`
	Where string `json:"where,omitempty"`
}

// Leaf is a text, number or boolean that a plan writes.
type Leaf struct {
	// Address is that of a resource instance or an action, or "output". Path is dotted.
	Address, Path string
}

// Leaves calls visit for each leaf of a value at a place. It skips the parts that sensitive marks.
func Leaves(at Leaf, value, sensitive digest.Value, visit func(Leaf, digest.Value)) {
	if whole, _ := sensitive.Bool(); whole || value.IsNull() {
		return
	}
	below := func(key string) Leaf { return Leaf{at.Address, strings.TrimPrefix(at.Path+"."+key, ".")} }
	switch value.Kind() {
	case digest.Object:
		for _, key := range value.Keys() {
			Leaves(below(key), value.Get(key), sensitive.Get(key), visit)
		}
	case digest.Array:
		for i := range value.Len() {
			Leaves(below(strconv.Itoa(i)), value.At(i), sensitive.At(i), visit)
		}
	default:
		visit(at, value)
	}
}

// TimedLeaves returns the new values that contain the time at which the plan was made, which is what plantimestamp()
// returns. With anyFormat it also accepts that time of day as formatdate and timeadd write it; pass that only if the
// configuration calls the function, because other values may match by chance. Sensitive values are left out, because
// approvals do not compare them.
func TimedLeaves(plan digest.Value, timestamp string, anyFormat bool) (leaves []Leaf) {
	at, err := time.Parse(time.RFC3339, timestamp)
	if err != nil {
		return nil
	}
	form := regexp.QuoteMeta(timestamp)
	if anyFormat {
		form += at.UTC().Format(`|\d:04:05|15\D?04\D?05`)
	}
	planTime := regexp.MustCompile(form)
	search := func(start Leaf, change digest.Value) {
		old := map[Leaf]string{}
		Leaves(start, change.Get("before"), digest.Value{}, func(l Leaf, v digest.Value) { old[l] = v.String() })
		Leaves(start, change.Get("after"), change.Get("after_sensitive"), func(l Leaf, v digest.Value) {
			if text := v.String(); text != old[l] && planTime.MatchString(text) {
				leaves = append(leaves, l)
			}
		})
	}
	for _, resource := range items(plan.Get("resource_changes")) {
		if textOf(resource, "mode") != "data" && writes(resource.Get("change")) {
			search(Leaf{Address: textOf(resource, "address")}, resource.Get("change"))
		}
	}
	for _, invocation := range items(plan.Get("action_invocations")) {
		search(Leaf{Address: textOf(invocation, "address")}, asCreation(invocation))
	}
	for _, name := range ChangedOutputs(plan) {
		search(Leaf{Address: "output", Path: name}, plan.Get("output_changes").Get(name))
	}
	return leaves
}

// PatternsOf returns sorted volatile patterns that match the leaves in every instance. A key that many resources have,
// such as a provider's default tag, gets one pattern for all.
func PatternsOf(leaves []Leaf) (patterns []string) {
	const many = 5
	blocks := map[string][]string{} // by path
	for _, l := range leaves {
		if block := states.WithoutKeys(l.Address); !slices.Contains(blocks[l.Path], block) {
			blocks[l.Path] = append(blocks[l.Path], block)
		}
	}
	for path, addresses := range blocks {
		if len(addresses) >= many && strings.Contains(path, ".") {
			addresses = []string{"*"}
		}
		for _, address := range addresses {
			patterns = append(patterns, address+"."+path)
		}
	}
	slices.Sort(patterns)
	return patterns
}

// WithoutVolatile returns the leaves that none of the patterns matches.
func WithoutVolatile(leaves []Leaf, patterns []string) []Leaf {
	if len(patterns) == 0 {
		return leaves
	}
	match := compileVolatile(patterns)
	return slices.DeleteFunc(slices.Clone(leaves), func(l Leaf) bool {
		names := spellings(l.Address)
		for key := range strings.SplitSeq(l.Path, ".") {
			names = below(names, key)
			if slices.ContainsFunc(names, match.paths.MatchString) {
				return true
			}
		}
		return false
	})
}

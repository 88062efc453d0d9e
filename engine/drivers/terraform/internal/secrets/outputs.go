package secrets

import (
	"slices"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/tfjson"
)

// FromTexts returns texts as the secrets of the object at an address.
func FromTexts(address string, texts []string) []Secret {
	all := make([]Secret, len(texts))
	for i, text := range texts {
		all[i] = Secret{Address: address, Text: text}
	}
	return all
}

// AllIn treats the whole of a value as secret.
func AllIn(v digest.Value) []Secret { return InValue(v, digest.BoolOf(true)) }

// MarkRepeats records, for each output that is not sensitive, the known secrets that its value contains.
func MarkRepeats(outputs map[string]engine.Output, known []Secret) {
	copies := Copies(known)
	for name, o := range outputs {
		if o.Sensitive {
			continue
		}
		if texts := copies(o.Value); len(texts) > 0 {
			o.Repeats = tfjson.ArrayOfTexts(texts)
			outputs[name] = o
		}
	}
}

// RepeatsFor returns the secrets inside the outputs that chant passes to a root, where those outputs are not
// marked sensitive.
func RepeatsFor(t engine.Target) (repeats []string) {
	arrays := slices.Clone(t.Repeats)
	for _, outputs := range t.Upstream {
		for _, o := range outputs {
			arrays = append(arrays, o.Repeats)
		}
	}
	for _, array := range arrays {
		for _, item := range tfjson.Items(array) {
			text, _ := item.Text()
			repeats = append(repeats, text)
		}
	}
	return repeats
}

// WithFormer returns a plan's own secrets, those in its target's inputs, and the values that both had before the
// change.
func WithFormer(plan digest.Value, own []Secret, t engine.Target) []Secret {
	known := slices.Concat(own, FromTexts("", RepeatsFor(t)), InValue(digest.ArrayOf(t.Secrets...), digest.BoolOf(true)))
	return append(known, Former(plan, known)...)
}

// InStateOutputs returns the strings in a state's sensitive outputs.
func InStateOutputs(state digest.Value) []string {
	outputs := state.Get("outputs")
	var secrets []string
	for i := range outputs.Len() {
		if sensitive, _ := outputs.At(i).Get("sensitive").Bool(); sensitive {
			secrets = append(secrets, TextsIn(outputs.At(i).Get("value"))...)
		}
	}
	return secrets
}

// TextsIn returns the strings in a value that are long enough to mask.
func TextsIn(v digest.Value) []string {
	if text, ok := v.Text(); ok && len(text) >= MinMasked {
		return []string{text}
	}
	var texts []string
	for i := range v.Len() {
		texts = append(texts, TextsIn(v.At(i))...)
	}
	return texts
}

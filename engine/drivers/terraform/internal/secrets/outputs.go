package secrets

import (
	"slices"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/tfjson"
)

func FromTexts(address string, texts []string) []Secret {
	all := make([]Secret, len(texts))
	for i, text := range texts {
		all[i] = Secret{Address: address, Text: text}
	}
	return all
}

func AllIn(v digest.Value) []Secret { return InValue(v, digest.BoolOf(true)) }

// MarkRepeats sets the Repeats of some outputs.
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

// RepeatsFor returns the secrets in the unmarked outputs that chant passes to a root.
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

// WithFormer adds to a plan's secrets those in its target's inputs, and the older values of both.
func WithFormer(plan digest.Value, own []Secret, t engine.Target) []Secret {
	known := slices.Concat(own, FromTexts("", RepeatsFor(t)), InValue(digest.ArrayOf(t.Secrets...), digest.BoolOf(true)))
	return append(known, Former(plan, known)...)
}

// InStateOutputs are the texts in a state's sensitive outputs.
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

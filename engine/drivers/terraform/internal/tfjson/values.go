// Package tfjson reads values from Terraform's plans and states.
package tfjson

import (
	"crypto/sha256"
	"fmt"
	"slices"

	"github.com/chant-bot/chant/engine/digest"
)

// Items returns the elements of an array or the values of an object.
func Items(v digest.Value) []digest.Value {
	items := make([]digest.Value, v.Len())
	for i := range items {
		items[i] = v.At(i)
	}
	return items
}

// TextAt returns the string at a key of an object, or "".
func TextAt(v digest.Value, key string) string {
	text, _ := v.Get(key).Text()
	return text
}

// Scalars returns every string and number in a value, at any depth.
func Scalars(v digest.Value) []string {
	if text, ok := v.Text(); ok {
		return []string{text}
	}
	if text, ok := v.NumberText(); ok {
		return []string{text}
	}
	var all []string
	for _, item := range Items(v) {
		all = append(all, Scalars(item)...)
	}
	return all
}

// AnyTrue reports whether a value contains true. Terraform marks the sensitive and unknown parts of a value that
// way.
func AnyTrue(v digest.Value) bool {
	is, _ := v.Bool()
	return is || slices.ContainsFunc(Items(v), AnyTrue)
}

// ArrayOfTexts returns an array of strings.
func ArrayOfTexts(texts []string) digest.Value {
	items := make([]digest.Value, len(texts))
	for i, text := range texts {
		items[i] = digest.StringOf(text)
	}
	return digest.ArrayOf(items...)
}

// PlainTexts returns the fields of an object that are strings.
func PlainTexts(object digest.Value) map[string]string {
	texts := map[string]string{}
	for i, key := range object.Keys() {
		if text, ok := object.At(i).Text(); ok {
			texts[key] = text
		}
	}
	return texts
}

// Hash returns the SHA-256 of a value in hex, for [engine.Received.Hash].
func Hash(v digest.Value) string { return fmt.Sprintf("%x", sha256.Sum256([]byte(v.String()))) }

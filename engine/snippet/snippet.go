// Package snippet builds the blocks of JSON or YAML that messages tell users to add to a file. A block is written from
// the file's top level, and has every required field. Capitals mark a value that the user must fill in.
package snippet

import (
	"encoding/json"
	"regexp"
	"slices"
	"strings"
)

// Value is a scalar, a list or an object. The zero Value is absent, and its field is left out.
type Value struct {
	scalar string // as JSON
	items  []Value
	fields []Field
}

// Field is a key with its value.
type Field struct {
	Key   string
	Value Value
}

// Text returns a string value, which is absent if s is empty.
func Text(s string) Value {
	if s == "" {
		return Value{}
	}
	return Value{scalar: quote(s)}
}

// Bool is true or false.
func Bool(b bool) Value {
	if b {
		return Value{scalar: "true"}
	}
	return Value{scalar: "false"}
}

// List returns a list, which is absent without items.
func List(items ...Value) Value {
	return Value{items: slices.DeleteFunc(slices.Clone(items), Value.absent)}
}

// Texts is a list of texts.
func Texts(all ...string) Value {
	var items []Value
	for _, s := range all {
		items = append(items, Text(s))
	}
	return List(items...)
}

// Object returns an object. It merges fields that have the same key, because a file may have each key only once.
func Object(fields ...Field) (v Value) {
	byKey := map[string][]Value{}
	for _, f := range fields {
		if f.Value.absent() {
			continue
		}
		if byKey[f.Key] == nil {
			v.fields = append(v.fields, f)
		}
		byKey[f.Key] = append(byKey[f.Key], f.Value)
	}
	for i, f := range v.fields {
		if len(byKey[f.Key]) == 1 || len(f.Value.fields) == 0 {
			continue
		}
		var joined []Field
		for _, part := range byKey[f.Key] {
			joined = append(joined, part.fields...)
		}
		v.fields[i].Value = Object(joined...)
	}
	return v
}

// Set puts a value below the keys of a dotted path.
func Set(path string, v Value) Field {
	key, rest, nested := strings.Cut(path, ".")
	if nested {
		v = Object(Set(rest, v))
	}
	return Field{key, v}
}

func (v Value) absent() bool { return v.scalar == "" && len(v.items)+len(v.fields) == 0 }

// Block is what to add to one file.
type Block struct {
	File string
	top  Value
}

// In returns the block with these top-level fields.
func In(file string, fields ...Field) Block { return Block{file, Object(fields...)} }

// Empty reports whether there is nothing to add.
func (b Block) Empty() bool { return b.top.absent() }

// Add returns the advice to add the block, on one line.
func (b Block) Add() string { return "add to " + b.File + ": " + b.JSON() }

// JSON returns the block on one line, which is valid YAML too. It has no spaces, so that a comment shows it as one code
// span.
func (b Block) JSON() string { return b.top.json() }

// YAML returns the block without a final newline. Print it without indentation, so that it can be pasted as it is.
func (b Block) YAML() string { return strings.Join(b.top.yaml(), "\n") }

func (v Value) json() string {
	var parts []string
	for _, item := range v.items {
		parts = append(parts, item.json())
	}
	for _, f := range v.fields {
		parts = append(parts, quote(f.Key)+":"+f.Value.json())
	}
	switch {
	case v.scalar != "":
		return v.scalar
	case len(v.items) > 0:
		return "[" + strings.Join(parts, ",") + "]"
	}
	return "{" + strings.Join(parts, ",") + "}"
}

func (v Value) yaml() (lines []string) {
	if v.scalar != "" {
		return []string{unquoted(v.scalar)}
	}
	indent := func(more []string) {
		for _, line := range more {
			lines = append(lines, "  "+line)
		}
	}
	for _, item := range v.items {
		own := item.yaml()
		lines = append(lines, "- "+own[0])
		indent(own[1:])
	}
	for _, f := range v.fields {
		key := unquoted(quote(f.Key))
		if f.Value.scalar != "" {
			lines = append(lines, key+": "+unquoted(f.Value.scalar))
			continue
		}
		lines = append(lines, key+":")
		indent(f.Value.yaml())
	}
	return lines
}

var (
	plain   = regexp.MustCompile(`^"[A-Za-z/][\w./:-]*\w"$`)
	keyword = regexp.MustCompile(`(?i)^"(true|false|null|yes|no|on|off)"$`)
)

// unquoted removes the quotes that YAML does not need.
func unquoted(scalar string) string {
	if plain.MatchString(scalar) && !keyword.MatchString(scalar) {
		return scalar[1 : len(scalar)-1]
	}
	return scalar
}

// quote also escapes backticks, so that no value can end a code block in Markdown.
func quote(s string) string {
	text, _ := json.Marshal(s) //nolint:errchkjson // a string always encodes
	return strings.ReplaceAll(string(text), "`", `\u0060`)
}

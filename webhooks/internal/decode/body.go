package decode

import (
	"bytes"
	"encoding/json/jsontext"
	"encoding/json/v2"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
)

// Present is set when a member is there and not null.
type Present bool

// Wanted maps the members we want of one object to where they go: a pointer
// for a value, Wanted for an object of its own.
type Wanted map[string]any

// Body decodes selected members of a JSON body. member returns where to decode a top-level member, or nil to skip it.
// Bodies are large, so skipped members are only checked, never built. The error names the forge and the member.
func Body(forge string, body []byte, member func(name string) any) error {
	broken := func(err error) error {
		return fmt.Errorf("the body is not the JSON %s documents: %w", forge, err)
	}
	dec := textDecoder(body)
	if dec.PeekKind() != '{' {
		if _, err := dec.ReadValue(); err != nil {
			return broken(err)
		}
		return broken(errors.New("it is not an object"))
	}
	if err := read(dec, member); err != nil {
		return broken(err)
	}
	if _, err := dec.ReadToken(); !errors.Is(err, io.EOF) {
		return broken(errors.New("unexpected data after the object"))
	}
	return nil
}

// textDecoder returns a decoder that allows duplicate names and invalid UTF-8. Forges send neither, and checking a
// signed body for them would only lose unusual deliveries.
func textDecoder(text []byte) *jsontext.Decoder {
	return jsontext.NewDecoder(bytes.NewBuffer(text), jsontext.AllowDuplicateNames(true), jsontext.AllowInvalidUTF8(true))
}

// read decodes the next object of dec in one pass. target returns where to decode each member.
func read(dec *jsontext.Decoder, target func(name string) any) error {
	if _, err := dec.ReadToken(); err != nil {
		return err
	}
	for dec.PeekKind() == '"' {
		name, err := dec.ReadToken()
		if err != nil {
			return err
		}
		if err := take(dec, target(name.String())); err != nil {
			return err
		}
	}
	_, err := dec.ReadToken()
	return err
}

// next returns the target of a member and forgets it, so that only the first of two members with one name is decoded.
func (w Wanted) next(name string) any {
	to, ok := w[name]
	if ok {
		delete(w, name)
	}
	return to
}

// take decodes the next value of dec into target, or skips it if target is nil.
func take(dec *jsontext.Decoder, target any) error {
	kind := dec.PeekKind()
	switch t := target.(type) {
	case nil:
		return skip(dec)
	case *Present:
		*t = kind != 'n'
		return skip(dec)
	case Wanted:
		if kind == '{' {
			return read(dec, t.next)
		}
		if err := skip(dec); err != nil || kind == 'n' {
			return err
		}
		return fmt.Errorf("%s: it is not an object", where(dec))
	}
	value, err := dec.ReadValue()
	if err != nil {
		return err
	}
	err = json.Unmarshal(value, target, jsontext.AllowInvalidUTF8(true))
	if mismatch, ok := errors.AsType[*json.SemanticError](err); ok {
		// The library's own message varies from one process to the next.
		return fmt.Errorf("%s: %.32s is no %s", where(dec), value, mismatch.GoType)
	}
	return err
}

// skip validates the next value and discards it. The body is in memory, so reading the value whole needs no copy, and
// takes half as long as reading its tokens.
func skip(dec *jsontext.Decoder) error {
	_, err := dec.ReadValue()
	return err
}

// where is the member dec has just read, "repository.id".
func where(dec *jsontext.Decoder) string {
	return strings.Join(slices.Collect(dec.StackPointer().Tokens()), ".")
}

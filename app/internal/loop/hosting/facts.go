package hosting

import (
	"context"
	"encoding/json"
	"fmt"
	"strconv"
	"strings"

	"github.com/chant-bot/chant/engine"
)

// Facts stores what the loop remembers about a repository between reconciliations. Use it through a [Fact], which
// knows the type of its value.
type Facts interface {
	ReadFact(ctx context.Context, repo engine.Repo, name string) (encoded string, found bool, err error)
	WriteFact(ctx context.Context, repo engine.Repo, name, encoded string) error
}

// NoFacts is the Facts of a host without a database.
type NoFacts struct{}

// ReadFact finds nothing.
func (NoFacts) ReadFact(context.Context, engine.Repo, string) (string, bool, error) {
	return "", false, nil
}

// WriteFact stores nothing.
func (NoFacts) WriteFact(context.Context, engine.Repo, string, string) error { return nil }

// Fact names a stored value of type T. Databases outlive releases, so a name and its encoding must never change.
type Fact[T any] struct{ name string }

// Text is a value that is stored as it is. Every other type is stored as JSON.
type Text string

// NewFact returns the fact of a kind about a subject, such as a branch, or an environment and a workspace project.
func NewFact[T any](kind string, subject ...string) Fact[T] {
	return Fact[T]{strings.Join(append([]string{kind}, subject...), ":")}
}

// PullFact returns a fact about a pull request. It outlives the pull request unless reconciling.Expires lists its kind.
func PullFact[T any](kind string, number int, subject ...string) Fact[T] {
	return NewFact[T](kind+":"+strconv.Itoa(number), subject...)
}

// Name returns the key under which the value is stored.
func (f Fact[T]) Name() string { return f.name }

// Load returns the stored value, or the zero value if there is none.
func (f Fact[T]) Load(ctx context.Context, facts Facts, repo engine.Repo) (value T, err error) {
	encoded, found, err := facts.ReadFact(ctx, repo, f.name)
	if err != nil || !found {
		return value, err
	}
	return f.Decode(encoded)
}

// Exists reports whether any value is stored, even the zero value.
func (f Fact[T]) Exists(ctx context.Context, facts Facts, repo engine.Repo) (bool, error) {
	_, found, err := facts.ReadFact(ctx, repo, f.name)
	return found, err
}

// Save stores a value.
func (f Fact[T]) Save(ctx context.Context, facts Facts, repo engine.Repo, value T) error {
	encoded, err := f.Encode(value)
	if err != nil {
		return err
	}
	return facts.WriteFact(ctx, repo, f.name, encoded)
}

// SaveIfChanged is Save without a write if the stored value is the same.
func (f Fact[T]) SaveIfChanged(ctx context.Context, facts Facts, repo engine.Repo, value T) error {
	encoded, err := f.Encode(value)
	if err != nil {
		return err
	}
	if stored, _, err := facts.ReadFact(ctx, repo, f.name); err != nil || stored == encoded {
		return err
	}
	return facts.WriteFact(ctx, repo, f.name, encoded)
}

// Encode returns a value as it is stored.
func (f Fact[T]) Encode(value T) (string, error) {
	if text, isText := any(value).(Text); isText {
		return string(text), nil
	}
	data, err := json.Marshal(value)
	if err != nil {
		return "", fmt.Errorf("storing %s: %w", f.name, err)
	}
	return string(data), nil
}

// Decode is the inverse of Encode.
func (f Fact[T]) Decode(encoded string) (value T, err error) {
	if text, isText := any(&value).(*Text); isText {
		*text = Text(encoded)
		return value, nil
	}
	if err := json.Unmarshal([]byte(encoded), &value); err != nil {
		return value, fmt.Errorf("reading %s: %w", f.name, err)
	}
	return value, nil
}

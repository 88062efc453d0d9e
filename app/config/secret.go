package config

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/chant-bot/chant/engine/drivers/declare"
)

// Secret is a value that is never printed. It is written as itself, as
// "file:/path" or as "env:NAME". Formatting, logging and encoding it show the
// reference, or a placeholder for a literal.
type Secret struct {
	text  string // as written
	value string // what it stands for, after resolve
	path  string // of its file, after resolve
}

const redacted = "[redacted]"

// Value is what the secret stands for, without the line end a file closes with.
func (s Secret) Value() []byte { return []byte(s.value) }

// Equal compares the values of two resolved secrets. It cannot compare their text, which is the same placeholder for
// all stored secrets.
func (s Secret) Equal(other Secret) bool { return s.value == other.value }

// sameSource is like Equal, but compares the references if a secret is unresolved, as those of another worker pool are.
func (s Secret) sameSource(other Secret) bool {
	if s.value != "" && other.value != "" {
		return s.Equal(other)
	}
	return s.written() == other.written()
}

// written is the reference or the literal. A stored secret is a literal.
func (s Secret) written() string {
	if s.text == redacted {
		return s.value
	}
	return s.text
}

// IsZero tells that no secret was given.
func (s Secret) IsZero() bool { return s.text == "" }

func (s Secret) String() string {
	if s.text == "" || strings.HasPrefix(s.text, "file:") || strings.HasPrefix(s.text, "env:") {
		return s.text
	}
	return redacted
}

// GoString keeps %#v from showing the fields.
func (s Secret) GoString() string { return s.String() }

// MarshalText shows what String shows.
func (s Secret) MarshalText() ([]byte, error) { return []byte(s.String()), nil }

// UnmarshalText stores a secret's reference or literal. It has no value until resolve is called.
func (s *Secret) UnmarshalText(text []byte) error {
	*s = Secret{text: string(text)}
	return nil
}

// UnmarshalYAML reads one text. It never quotes it in an error.
func (s *Secret) UnmarshalYAML(node *yaml.Node) error {
	if node.Kind != yaml.ScalarNode {
		return mistake(node, "a secret must be a string: the value, file:/path or env:NAME")
	}
	return s.UnmarshalText([]byte(node.Value))
}

// mistake returns an error that the YAML library reports together with the others that it finds.
func mistake(node *yaml.Node, text string) error {
	return &yaml.TypeError{Errors: []string{fmt.Sprintf("line %d: %s", node.Line, text)}}
}

// resolve reads what the secret refers to. A relative path is resolved against dir, the configuration file's directory.
func (s *Secret) resolve(dir string, env map[string]string) error {
	if name, ok := strings.CutPrefix(s.text, "env:"); ok {
		s.value = env[name]
		if s.value == "" {
			return fmt.Errorf("the environment variable %s is not set", name)
		}
		return nil
	}
	path, ok := strings.CutPrefix(s.text, "file:")
	if !ok {
		s.value = s.text
		return nil
	}
	if !filepath.IsAbs(path) {
		path = filepath.Join(dir, path)
	}
	s.path = path
	value, err := s.Reread()
	s.value = string(value)
	return err
}

// Reread is Value, except that it returns what a secret's file has now.
func (s Secret) Reread() ([]byte, error) {
	if s.path == "" {
		return s.Value(), nil
	}
	content, err := os.ReadFile(s.path)
	if err != nil {
		return nil, err
	}
	value := strings.TrimRight(string(declare.UTF8(content)), "\r\n")
	if value == "" {
		return nil, fmt.Errorf("the file %s is empty", s.path)
	}
	return []byte(value), nil
}

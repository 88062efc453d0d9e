package upstream

import (
	"maps"
	"slices"
	"strings"
	"sync"

	"github.com/chant-bot/chant/app/internal/stages/planning/scoping"
	"github.com/chant-bot/chant/app/internal/stages/planning/stepref"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/project"
)

// A root receives a sensitive output as a plain value, and may expose it in an output that it does
// not mark. Such outputs are treated as sensitive too.

// SecretPaths tracks how secrets can flow between components.
type SecretPaths struct {
	roots      map[string]project.Root
	parse      func(project.Root) (map[string]bool, error)
	components map[string]*project.Component

	mu       sync.Mutex
	declared map[string]map[string]bool // outputs by root; nil if it cannot be parsed
}

func NewSecretPaths(roots map[string]project.Root, components map[string]*project.Component, parse func(project.Root) (map[string]bool, error)) *SecretPaths {
	return &SecretPaths{roots: roots, parse: parse, components: components, declared: map[string]map[string]bool{}}
}

// above returns a component's transitive upstreams, and those whose sensitive outputs are read.
func (p *SecretPaths) above(name string) (all, secret map[string]bool) {
	all, secret = map[string]bool{}, map[string]bool{}
	for next := []string{name}; len(next) > 0; next = next[1:] {
		c := p.components[next[0]]
		if c == nil {
			continue
		}
		for _, read := range c.Reads() {
			from := read.Component
			if !all[from] {
				all[from], next = true, append(next, from)
			}
			if !secret[from] && p.declaresSecret(from, read.Output) {
				secret[from] = true
			}
		}
	}
	return all, secret
}

// declaresSecret reports whether an output is declared sensitive or its root cannot be parsed.
func (p *SecretPaths) declaresSecret(component, output string) bool {
	c := p.components[component]
	if c == nil {
		return false
	}
	name, _, _ := strings.Cut(output, ".")
	for _, step := range c.Steps() {
		if root, ok := p.roots[step.RootOf()]; ok {
			if declared := p.declaredBy(root); declared == nil || declared[name] || name == project.AllOutputs {
				return true
			}
		} else if step.Gate == nil && !step.IsCommand() {
			return true
		}
	}
	return false
}

func (p *SecretPaths) declaredBy(root project.Root) map[string]bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	declared, known := p.declared[root.Name]
	if !known {
		var err error
		if declared, err = p.parse(root); err != nil {
			declared = nil
		}
		p.declared[root.Name] = declared
	}
	return declared
}

// Unread returns the further components to read to find the secrets that names may expose.
func (p *SecretPaths) Unread(names []string, outputs map[string]Outputs) []string {
	found := map[string]bool{}
	for _, name := range names {
		_, secret := p.above(name)
		for from := range secret {
			if _, known := outputs[from]; !known {
				found[from] = true
			}
		}
	}
	return slices.Sorted(maps.Keys(found))
}

// Mark flags the outputs of names that contain a secret. If an upstream secret is unreadable, it
// flags all.
func (p *SecretPaths) Mark(names []string, known map[string]Outputs, failed map[string]error) map[string]Outputs {
	all := maps.Clone(known)
	for _, name := range names {
		above, secret := p.above(name)
		var secrets []digest.Value
		hidden := false
		for from := range above {
			hidden = hidden || secret[from] && (known[from] == nil || failed[from] != nil)
			for _, o := range known[from] {
				if o.Sensitive {
					secrets = append(secrets, o.Value)
				}
			}
		}
		marked := make(Outputs, len(known[name]))
		for key, o := range known[name] {
			o.Sensitive = o.Sensitive || hidden || containsSecret(o.Value, secrets)
			marked[key] = o
		}
		all[name] = marked
	}
	return all
}

// To limit false matches, very short secrets are ignored and short ones must match a whole string.
const (
	LeastSecret = 4
	leastWithin = 8
)

// containsSecret reports whether a value contains a secret.
func containsSecret(v digest.Value, secrets []digest.Value) bool {
	texts := TextsOf(v)
	for _, secret := range secrets {
		for _, s := range TextsOf(secret) {
			if len(s) >= LeastSecret && slices.ContainsFunc(texts, func(text string) bool {
				return text == s || len(s) >= leastWithin && strings.Contains(text, s)
			}) {
				return true
			}
		}
	}
	return false
}

// TextsOf returns the strings in a value, including object keys.
func TextsOf(v digest.Value) []string {
	if text, ok := v.Text(); ok {
		return []string{text}
	}
	texts := slices.Clone(v.Keys())
	for i := range v.Len() {
		texts = append(texts, TextsOf(v.At(i))...)
	}
	return texts
}

// SecretsIn returns a secret and the secrets that it contains.
func SecretsIn(value digest.Value, outputs map[string]Outputs) []digest.Value {
	secrets := []digest.Value{value}
	for _, outs := range outputs {
		for _, o := range outs {
			if o.Sensitive && containsSecret(value, []digest.Value{o.Value}) {
				secrets = append(secrets, o.Value)
			} else if !o.Repeats.IsAbsent() && containsSecret(value, []digest.Value{o.Repeats}) {
				secrets = append(secrets, o.Repeats)
			}
		}
	}
	return secrets
}

// Secrets returns the values for Target.Secrets. Any entry makes the step a reader of a secret, so
// a secret whose value is not known here is represented by null.
func Secrets(s *scoping.Scope, ref stepref.Ref, u Values) []digest.Value {
	lookup := u.LookupAsText
	if ref.Step().RootOf() != "" { // its driver hides only the text that repeats a secret
		lookup = u.Lookup
	}
	var secrets []digest.Value
	for _, read := range ref.OutputReads() {
		if value, sensitive := lookup(read.Component, read.Output); sensitive {
			secrets = append(secrets, SecretsIn(value, u.Outputs)...)
		}
	}
	if len(secrets) == 0 && s.SecretReaders[ref.Member()] != 0 {
		return []digest.Value{digest.NullValue()}
	}
	return secrets
}

// Repeats returns the values for Target.Repeats.
func (u Values) Repeats(ref stepref.Ref) (repeats []digest.Value) {
	for _, read := range ref.OutputReads() {
		for _, output := range u.Outputs[read.Component] {
			if !output.Repeats.IsAbsent() {
				repeats = append(repeats, output.Repeats)
			}
		}
	}
	return repeats
}

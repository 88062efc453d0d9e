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

// SecretPaths tracks how secrets can flow between components. A root receives a sensitive output as a plain value, and
// may expose it in an output that is not marked. Such outputs are treated as sensitive too.
type SecretPaths struct {
	roots      map[string]project.Root
	parse      func(project.Root) (map[string]bool, error)
	components map[string]*project.Component

	mu       sync.Mutex
	declared map[string]map[string]bool // outputs by root; nil if it cannot be parsed
}

// NewSecretPaths returns the paths between components. parse returns the outputs that a root declares, and whether each
// is sensitive.
func NewSecretPaths(roots map[string]project.Root, components map[string]*project.Component, parse func(project.Root) (map[string]bool, error)) *SecretPaths {
	return &SecretPaths{roots: roots, parse: parse, components: components, declared: map[string]map[string]bool{}}
}

// above returns a component's direct and indirect upstreams, and those of them from which a sensitive output is read.
func (p *SecretPaths) above(name string) (all, secret map[string]bool) {
	all = map[string]bool{}
	secret = map[string]bool{}
	for next := []string{name}; len(next) > 0; next = next[1:] {
		c := p.components[next[0]]
		if c == nil {
			continue
		}
		for _, read := range c.Reads() {
			from := read.Component
			if !all[from] {
				all[from] = true
				next = append(next, from)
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

// Unread returns the upstreams whose secrets the named components may expose, and whose outputs have yet to be read.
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

// Mark returns the outputs with those of the named components marked sensitive if they contain an upstream's secret. If
// such a secret cannot be read, it marks all outputs of the component.
func (p *SecretPaths) Mark(names []string, known map[string]Outputs, failed map[string]error) map[string]Outputs {
	all := maps.Clone(known)
	for _, name := range names {
		above, secret := p.above(name)
		var secrets []digest.Value
		hidden := false
		for from := range above {
			unread := known[from] == nil || failed[from] != nil
			if secret[from] && unread {
				hidden = true
			}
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
	MinSecretLength    = 4
	minSubstringLength = 8
)

// containsSecret reports whether a value contains a secret.
func containsSecret(v digest.Value, secrets []digest.Value) bool {
	texts := TextsOf(v)
	for _, secret := range secrets {
		for _, s := range TextsOf(secret) {
			if len(s) >= MinSecretLength && slices.ContainsFunc(texts, func(text string) bool {
				if len(s) < minSubstringLength {
					return text == s
				}
				return strings.Contains(text, s)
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

// SecretsIn returns a sensitive value, and the other secrets that are part of it.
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

// Secrets returns the sensitive values that a step reads, for its driver to hide. If the step reads a secret whose
// value is not known here, the result is a single null, because the driver treats any entry as a sign of secrets.
func Secrets(s *scoping.Scope, ref stepref.Ref, u Values) []digest.Value {
	lookup := u.LookupAsText
	if ref.Step().RootOf() != "" { // for a root, the driver hides embedded secrets through Target.Repeats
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

// Repeats returns the secrets that appear inside the unmarked outputs of a step's upstreams, for its driver to hide.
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

package tfscan

import (
	"cmp"
	"fmt"
	"path"
	"slices"
	"strings"
)

// StackFile generates Terragrunt units from templates.
const StackFile = "terragrunt.stack.hcl"

// Stack is what a stack file and the stacks in it generate.
type Stack struct {
	Dir string // relative to the checkout, like all paths here
	// Units are the directories that it generates, and Sources those that it copies.
	Units, Sources []string
	// Problem is why some unit is missing from Units, or "".
	Problem string
	// Template says that it needs values from another stack.
	Template bool

	copies map[string]stackCopy
}

// stackCopy is a directory that Terragrunt copies from source, and gives values.
type stackCopy struct {
	dir, source string
	values      value
	outer       *stackCopy
}

// original returns the committed file for one that may be in the copy.
func (c stackCopy) original(file string) string {
	if rest, ok := strings.CutPrefix(file+"/", c.dir+"/"); ok && c.source != "" {
		return path.Join(c.source, rest)
	}
	if c.outer != nil {
		return c.outer.original(file)
	}
	return file
}

// Stack reads the stack file in a directory.
func (t *Tree) Stack(dir string) (*Stack, error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.newScan(Request{ProjectDir: dir}).stack(dir), t.err
}

func (s *scan) stack(dir string) *Stack {
	stack := &Stack{Dir: dir, copies: map[string]stackCopy{}}
	s.expand(stack, stackCopy{dir: dir}, nil)
	return stack
}

// stackOf returns the stack that generates a directory, or nil.
func (s *scan) stackOf(unit string) *Stack {
	if s.tree.exists(unit) {
		return nil
	}
	for dir := range ancestors(unit) {
		if s.inputs.add(path.Join(dir, StackFile), withoutDocs); s.tree.exists(path.Join(dir, StackFile)) {
			if stack := s.stack(dir); slices.Contains(stack.Units, unit) || stack.Problem != "" {
				return stack
			}
		}
	}
	return nil
}

// expand adds the units of one stack file. outer has the sources of the stacks around it.
func (s *scan) expand(stack *Stack, at stackCopy, outer []string) {
	u, file := &unitScan{scan: s, dir: at.dir, copied: at}, path.Join(at.dir, StackFile)
	m := u.load(file).merged[0]
	for _, b := range slices.Concat(m.config.ofKind("unit"), m.config.ofKind("stack")) {
		source, sourceKnown := m.argument(b, "source").certain()
		name, nameKnown := m.argument(b, "path").certain()
		if plain, _ := m.argument(b, "no_dot_terragrunt_stack").certain(); plain != "true" {
			name = path.Join(".terragrunt-stack", name)
		}
		c := stackCopy{dir: path.Join(at.dir, name), source: at.original(locate(at.dir, source)), values: m.argument(b, "values"), outer: &at}
		where := fmt.Sprintf("%s %q in %s", b.kind, b.name, at.original(file))
		switch {
		case !sourceKnown || !nameKnown || !s.spend(64*stepCost):
			u.refuse("chant cannot tell the source or path of %s; use values that do not depend on the environment or a command", where)
		case remoteSource.MatchString(source) || !s.tree.exists(c.source) || slices.Contains(outer, c.source):
			u.refuse("the source of %s is not a template in this repository; commit it or add it as a submodule", where)
		case b.kind == "stack":
			stack.Sources = append(stack.Sources, s.inputs.require(c.source, withoutDocs))
			s.expand(stack, c, append(outer, c.source))
		default:
			stack.Units, stack.Sources, stack.copies[c.dir] = append(stack.Units, c.dir), append(stack.Sources, c.source), c
		}
	}
	stack.Problem, stack.Template = cmp.Or(stack.Problem, u.problem), u.needsValues
}

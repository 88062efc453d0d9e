package tfscan

import (
	"path"
	"slices"
	"strconv"
	"strings"

	"github.com/hashicorp/hcl/v2/hclsyntax"
)

// function models the functions that read files, or that paths and state keys are
// commonly built with.
func (m *module) function(call *hclsyntax.FunctionCallExpr, args []value) value {
	name := strings.TrimPrefix(call.Name, "core::")
	if name == "basename" || name == "split" || name == "regex" {
		m.noteName(slices.Concat(args...))
	}
	if v := m.exactCall(call, name, args); v != nil {
		return v
	}
	if m.unit != nil && !call.ExpandFinal {
		if v := m.unitFunction(name, args); v != nil {
			return v
		}
	}
	if v := m.exactText(name, args); v != nil && !call.ExpandFinal {
		return v
	}
	switch {
	case len(args) == 0:
		return unknown()
	case name == "fileset" && len(args) == 2:
		matches := m.mapText(args[1], func(glob string) string { return globToWild.Replace(glob) })
		m.consume(m.concat(args[0], text("/"), matches), asPath)
		return listOf(matches)
	case strings.HasPrefix(name, "file"), name == "templatefile":
		m.consume(args[0], asPath)
		return m.opaque(args[1:]...)
	case call.ExpandFinal:
		return m.opaque(args...)
	}
	switch name {
	case "coalesce":
		return m.union(slices.DeleteFunc(slices.Concat(args...), func(t *term) bool { return t.kind == nullTerm || t.known() && t.text == "" }))
	case "try", "merge", "tostring", "tomap", "sensitive", "nonsensitive", "pathexpand":
		return m.union(args...)
	case "toset", "tolist", "concat", "distinct", "compact", "sort", "values", "setunion":
		return listOf(m.elements(m.union(args...)))
	case "one", "element":
		return m.elements(args[0])
	case "lookup":
		if len(args) > 1 {
			return m.union(m.index(args[0], args[1]), slices.Concat(args[2:]...))
		}
	case "lower":
		return m.mapText(args[0], strings.ToLower)
	case "abspath":
		return m.mapText(args[0], m.absolute)
	case "dirname":
		return m.mapKnown(args[0], path.Dir)
	case "basename":
		return m.mapKnown(args[0], path.Base)
	case "format":
		return m.format(args[0], args[1:])
	case "join":
		return m.join(args[0], args[1:])
	}
	return m.opaque(args...)
}

var globToWild = strings.NewReplacer("*", wild, "?", wild, "[", wild, "]", wild, "{", wild, "}", wild)

func (m *module) mapKnown(v value, f func(string) string) value {
	return m.mapText(v, func(s string) string {
		if strings.ContainsAny(s, markers) || s == checkoutDir {
			return m.opaque(text(s))[0].text
		}
		return f(s)
	})
}

// checkoutDir is the absolute path that evaluation gives the checkout.
const checkoutDir = "/@checkout"

func (m *module) absolute(name string) string {
	if path.IsAbs(name) {
		return name
	}
	return path.Join(checkoutDir, m.inputs.rootDir, name)
}

func (m *module) format(spec value, args []value) value {
	s, ok := spec.certain()
	pieces := strings.Split(strings.ReplaceAll(s, "%v", "%s"), "%s")
	if !ok || len(pieces) != len(args)+1 || strings.Count(s, "%") != len(args) {
		return m.opaque(spec, slices.Concat(args...))
	}
	parts := []value{text(pieces[0])}
	for i, arg := range args {
		parts = append(parts, arg, text(pieces[i+1]))
	}
	return m.concat(parts...)
}

func (m *module) join(separator value, lists []value) value {
	all := slices.Concat(lists...)
	if len(all) != 1 || all[0].kind != listTerm || all[0].items[wild] != nil {
		return m.opaque(separator, all)
	}
	var parts []value
	for i := range len(all[0].items) {
		if i > 0 {
			parts = append(parts, separator)
		}
		parts = append(parts, all[0].items[strconv.Itoa(i)])
	}
	return m.concat(parts...)
}

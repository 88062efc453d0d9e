package tfscan

import (
	"regexp"
	"slices"
	"strings"
)

// failed is the result of a call that certainly fails. Only try tells it from null.
var failed = &term{kind: nullTerm}

// exactText evaluates the functions with which code takes its workspace's name apart. It returns nil for any other call.
// It runs only in exact scans and for roots that a rule declares, because stored approvals are bound to the inputs that
// other scans find.
func (m *module) exactText(name string, args []value) value {
	if m.req.Root.Origin.Rule == "" && !m.exact || len(args) == 0 {
		return nil
	}
	if name == "try" {
		return m.union(slices.DeleteFunc(slices.Concat(args...), func(t *term) bool { return t == failed }))
	}
	var a []string
	for _, arg := range args {
		s, certain := arg.certain()
		if !certain || len(s) > 256 || strings.Contains(s, checkoutDir) { // the real checkout path is not known
			return nil
		}
		a = append(a, s)
	}
	switch {
	case name == "regex" && len(a) == 2:
		if re := m.compile(a[0]); re != nil && re.NumSubexp() == 0 {
			if !re.MatchString(a[1]) {
				return value{failed}
			}
			return text(re.FindString(a[1]))
		}
	case name == "replace" && len(a) == 3 && len(a[1]) > 1 && a[1][0] == '/' && strings.HasSuffix(a[1], "/"):
		if re := m.compile(a[1][1 : len(a[1])-1]); re != nil {
			return text(re.ReplaceAllString(a[0], a[2]))
		}
	}
	return textFunction(name, args)
}

// compile compiles a regular expression. It returns nil if the expression is invalid or the scan's budget is spent.
func (m *module) compile(expression string) *regexp.Regexp {
	if !m.spend(1024 * stepCost) {
		return nil
	}
	re, _ := regexp.Compile(expression)
	return re
}

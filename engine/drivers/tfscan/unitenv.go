package tfscan

import (
	"path"
	"regexp"
	"slices"
	"strconv"

	"github.com/hashicorp/hcl/v2/hclsyntax"
)

func (m *module) getEnv(args []value) value {
	name, named := args[0].certain()
	if v, set := m.req.Root.EnvVars[name]; named && set {
		return text(v)
	}
	if v, set := m.req.Environ[name]; named && set {
		return text(v)
	}
	if named && m.req.Environ != nil && len(args) > 1 {
		return args[1]
	}
	if named {
		m.found.Variables = append(m.found.Variables, name)
	}
	return m.union(slices.Concat(args[1:]...), text(fromEnv))
}

// knowsEnv reports whether conditions on the environment are worth deciding. Other scans leave them
// open, because stored approvals are bound to the inputs that they find.
func (m *module) knowsEnv() bool {
	return m.unit != nil && (m.req.Environ != nil || len(m.req.Root.EnvVars) > 0)
}

// decide evaluates &&, || and comparisons with a string. It returns nil if the result is not certain.
func decide(e *hclsyntax.BinaryOpExpr, left, right value) value {
	l, leftKnown := left.certain()
	r, rightKnown := right.certain()
	switch e.Op {
	case hclsyntax.OpLogicalAnd, hclsyntax.OpLogicalOr:
		decisive := strconv.FormatBool(e.Op == hclsyntax.OpLogicalOr)
		if l == decisive || r == decisive {
			return text(decisive)
		} else if leftKnown && l == r {
			return left
		}
	case hclsyntax.OpEqual, hclsyntax.OpNotEqual:
		if leftKnown && rightKnown && (l != r && (isString(e.LHS) || isString(e.RHS)) || isString(e.LHS) && isString(e.RHS)) {
			return text(strconv.FormatBool((l == r) == (e.Op == hclsyntax.OpEqual)))
		}
	}
	return nil
}

func isString(e hclsyntax.Expression) bool {
	call, isCall := e.(*hclsyntax.FunctionCallExpr)
	_, isTemplate := e.(*hclsyntax.TemplateExpr)
	return isTemplate || isCall && call.Name == "get_env"
}

func negate(v value) value {
	if s, _ := v.certain(); s == "true" || s == "false" {
		return text(strconv.FormatBool(s == "false"))
	}
	return nil
}

var (
	commitID = regexp.MustCompile(`^[0-9a-f]{7,64}\s*$`)
	// localGit matches a git address that is a path, with its ref.
	localGit = regexp.MustCompile(`^git::(?:file://)?(\.[^?]*?|` + checkoutDir + `)(?://[^?]*)?(?:\?(?:.*&)?ref=([^&]*).*)?$`)
)

// commitIn returns the content of a file that holds only a commit ID, or nil.
func (m *module) commitIn(file value) value {
	name, certain := file.certain()
	if !certain || m.unit.included && !path.IsAbs(name) { // an included file's directory varies by caller
		return nil
	}
	if content := m.tree.text(locate(m.dir, name)); len(content) < 100 && commitID.Match(content) {
		return text(string(content))
	}
	return nil
}

// pin notes a source that is an earlier commit of the repository itself.
func (u *unitScan) pin(unit *Unit, source string) {
	m := localGit.FindStringSubmatch(source)
	switch {
	case m == nil || path.Clean(locate(u.dir, m[1])) != ".":
	case !commitID.MatchString(m[2]) || unit.Pinned != "":
		u.refuse("terraform.source is this repository, but its ref is not one commit ID; pin a commit, or use the module's path")
	default:
		unit.Pinned = m[2]
	}
}

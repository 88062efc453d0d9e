package project

import (
	"cmp"
	"maps"
	"slices"
	"strings"
)

// The files that say who may sign approvals.
const (
	SignersFile = ".chant/allowed_signers"
	TrustFile   = ".chant/trust.json"
)

// Signer is one key of one principal in the signers file.
type Signer struct {
	Principal string `json:"principal"` // lower-case
	Key       string `json:"key"`       // SHA256 fingerprint
	// Classes are the principal's roles, and "human" if it has no machine role.
	Classes []string `json:"classes,omitempty"`
	// Unusable says why the key's signatures do not count.
	Unusable string `json:"unusable,omitempty"`
}

// Trust is the content of TrustFile.
type Trust struct {
	Signers string              // path of the signers file
	Roles   map[string][]string // lower-case principals by role
}

// ParseTrust reads TrustFile. The error is Problems.
func ParseTrust(n *Node) (Trust, error) {
	r := &reader{code: CodeInvalid, file: TrustFile}
	t := Trust{Signers: SignersFile, Roles: map[string][]string{}}
	o, ok := r.object(n, "", false, "$schema", "schema", "signers", "roles")
	if !ok {
		return t, r.problems
	}
	if o.required("schema", `add "schema": 1`) != nil && o.count("schema", 1, 1) != 1 {
		o.fail("schema", "use 1", "is not a version that this chant reads")
	}
	t.Signers = cmp.Or(o.text("signers"), t.Signers)
	if slices.ContainsFunc(strings.Split(t.Signers, "/"), func(s string) bool { return s == "" || s == "." || s == ".." }) {
		o.fail("signers", "use a path from the top of the repository, such as "+SignersFile, "%q is not allowed", t.Signers)
	}
	if roles := n.Get("roles"); r.is(roles, Object, "roles") {
		for _, f := range roles.Fields {
			for _, principal := range (object{r: r, node: roles, path: "roles"}).words(f.Name, func(string) string { return "" }) {
				t.Roles[f.Name] = append(t.Roles[f.Name], strings.ToLower(strings.TrimSpace(principal)))
			}
		}
	}
	if len(r.problems) > 0 {
		return t, r.problems
	}
	return t, nil
}

// NeedsSigners reports whether a setting of the identity block depends on the signers file.
func (id *Identity) NeedsSigners() bool {
	return id != nil && (len(id.Gates) > 0 || id.Attribution == "identified")
}

// SetSigners stores the signers with the classes that their roles give them.
func (id *Identity) SetSigners(signers []Signer, t Trust) {
	id.SignersFile, id.Signers, id.Named = t.Signers, slices.Clone(signers), nil
	roles := slices.Sorted(maps.Keys(t.Roles))
	for i := range id.Signers {
		s := &id.Signers[i]
		s.Classes = slices.DeleteFunc(slices.Clone(roles), func(role string) bool { return !slices.Contains(t.Roles[role], s.Principal) })
		if !slices.ContainsFunc(s.Classes, isMachineRole) {
			s.Classes = append(s.Classes, "human")
		}
		if slices.Contains(s.Classes, "agent") {
			s.Unusable = "the principal has the role agent, and a person has to approve"
		}
		id.Named = append(id.Named, s.Principal)
	}
	for _, role := range roles {
		id.Named = append(id.Named, t.Roles[role]...)
	}
}

func isMachineRole(role string) bool { return role == "agent" || role == "runner" || role == "service" }

// commonSigners returns the keys that both lists allow, with the classes that both give them.
func commonSigners(base, tip []Signer) []Signer {
	out := slices.Clone(tip)
	for i, s := range out {
		j := slices.IndexFunc(base, func(b Signer) bool { return b.Principal == s.Principal && b.Key == s.Key && b.Unusable == "" })
		if j < 0 {
			out[i].Unusable = cmp.Or(s.Unusable, "it was added without an approval, so that change has to be approved first")
			continue
		}
		out[i].Classes = slices.DeleteFunc(slices.Clone(s.Classes), func(c string) bool { return !slices.Contains(base[j].Classes, c) })
	}
	return out
}

// ApprovalRule is what a gate asks of its approvals. The zero value asks for one approval by anyone.
type ApprovalRule struct {
	MinApprovals int
	// MergeApproves lets the merge of a pull request approve its plan.
	MergeApproves bool
	// SignedBy names the entries of identity.gates that require a signature.
	SignedBy []string
	// Classes are the roles that a signer must have.
	Classes  []string
	Identity *Identity
	// Central are the central rules. If there is any, only their signers count.
	Central []CentralRule
}

// Signed reports whether only signed approvals count.
func (r ApprovalRule) Signed() bool {
	return len(r.SignedBy) > 0 || slices.ContainsFunc(r.Central, func(c CentralRule) bool { return c.RequireSignatures })
}

// Identified reports whether an approver must be a forge account, a signer or the holder of a role.
func (r ApprovalRule) Identified() bool {
	return r.Identity != nil && r.Identity.Attribution == "identified"
}

// Rule returns the combined requirements of the named gates. An entry of identity.gates also holds for a gate's rounds
// and waves, and one for the environment's gate or wave gate holds for both.
func (e Env) Rule(id *Identity, gates ...string) ApprovalRule {
	rule := ApprovalRule{MinApprovals: e.MinApprovals, Identity: id, Central: e.Central}
	if e.MergeApproves {
		rule.MinApprovals, rule.MergeApproves = 1, true
	}
	if id == nil {
		return rule
	}
	for _, ruled := range slices.Sorted(maps.Keys(id.Gates)) {
		if !slices.ContainsFunc(gates, func(gate string) bool {
			return sameGate(ruled, gate) || e.owns(gate) && e.owns(ruled) || strings.HasSuffix(BaseGate(gate), ComponentGate("", BaseGate(ruled)))
		}) {
			continue
		}
		rule.SignedBy = append(rule.SignedBy, ruled)
		if class := id.Gates[ruled].Class; class != "" {
			rule.Classes = append(rule.Classes, strings.Split(class, bothClasses)...)
		}
	}
	return rule
}

// bothClasses joins the names of two signer classes when a signer must be in both. It is unambiguous because a class name
// has no space.
const bothClasses = " and "

// OfChange reports whether op, the name that approvals are filed under, is that of a pull request or of a commit's
// apply.
func OfChange(op string) bool {
	_, _, ofPull := PullOf(op)
	return ofPull || strings.HasPrefix(op, "green-")
}

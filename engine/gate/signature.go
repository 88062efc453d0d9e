package gate

import (
	"cmp"
	"errors"
	"regexp"
	"slices"
	"strings"

	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/project"
)

// Namespace is the SSH signature namespace of approvals.
const Namespace = "chant-gate"

// Payload returns the bytes that a signature covers: every field that decides what the approval
// counts for. projectName is the workspace project whose gate file has the line.
func (r Record) Payload(projectName string) ([]byte, error) {
	lines := []string{r.Op, r.Gate, r.Environment, r.PlanDigest.String() + r.OtherDigest, r.ResolvedBy, r.Timestamp}
	kind := ""
	if r.ByAgent() {
		kind = "agent"
	}
	for _, field := range [][2]string{
		{"relayed-by", r.RelayedBy}, {"sources", r.Sources}, {"head", r.Head}, {"base", r.Base}, {"member", projectName}, {"kind", kind},
		{"waives", r.Waives},
	} {
		if field[1] != "" {
			lines = append(lines, field[0]+" "+field[1])
		}
	}
	if slices.ContainsFunc(lines, func(line string) bool { return strings.Contains(line, "\n") }) {
		return nil, errors.New("a field of the approval has a line break")
	}
	return []byte(strings.Join(lines, "\n")), nil
}

// WithSignature returns the approval with an armored SSH signature. key is informational.
func (r Record) WithSignature(key, signature string) Record {
	r.Seal = digest.ObjectOf(map[string]digest.Value{
		"signer": digest.StringOf(r.ResolvedBy), "key": digest.StringOf(key), "signature": digest.StringOf(signature),
	})
	return r
}

// Signature returns the approval's armored SSH signature, or "".
func (r Record) Signature() string {
	signature, _ := r.Seal.Get("signature").Text()
	return signature
}

var forgeAccount = regexp.MustCompile(`^(?:github|gitlab|(?:github|gitlab|forgejo|gitea)@\S+):[^\s:@]+$`)

// CheckIdentity returns why an approval does not meet a gate's signature and attribution settings, or the zero Reason.
// key is the fingerprint of the key that validly signed it, or "".
func CheckIdentity(rule project.ApprovalRule, r Record, key string) Reason {
	who := canonical(r.ResolvedBy)
	switch {
	case rule.Identified() && !forgeAccount.MatchString(who) && !slices.Contains(rule.Identity.Named, who):
		return reasonf(CodeUnidentified, "identity.attribution is identified, and %s is not a forge account such as github:alice, a signer or the holder of a role", r.ResolvedBy)
	case len(rule.SignedBy) == 0:
		return Reason{}
	case r.Signature() == "":
		return reasonf(CodeUnsigned, "the approval of %s is not signed, which identity.gates.%s requires; approve with --sign", r.ResolvedBy, rule.SignedBy[0])
	case key == "":
		return reasonf(CodeBadSignature, "the signature on the approval of %s is not valid for that approval", r.ResolvedBy)
	}
	return CheckSigner(rule, who, key)
}

// CheckSigner returns why the base branch does not list a key for a principal, or the zero Reason.
func CheckSigner(rule project.ApprovalRule, principal, key string) Reason {
	who := canonical(principal)
	id := cmp.Or(rule.Identity, &project.Identity{})
	file := cmp.Or(id.SignersFile, project.SignersFile)
	reason := reasonf(CodeUnknownSigner, "%s on the base branch does not list the key %s for %s", file, key, who)
	if len(id.Signers) == 0 {
		reason.Message = file + " is missing or empty on the base branch; commit it, and check that .gitignore does not exclude it"
	}
	for _, s := range id.Signers {
		missing := slices.IndexFunc(rule.Classes, func(class string) bool { return !slices.Contains(s.Classes, class) })
		switch {
		case s.Key != key:
		case s.Principal != who:
			reason.Message += "; it is listed for " + s.Principal
		case s.Unusable != "":
			reason = reasonf(CodeUnknownSigner, "the key of %s in %s does not count: %s", who, file, s.Unusable)
		case missing >= 0:
			reason = reasonf(CodeSignerClass, "%s is not of the class %s; roles are granted in %s", who, rule.Classes[missing], project.TrustFile)
		default:
			return Reason{}
		}
	}
	return reason
}

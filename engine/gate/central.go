package gate

import (
	"slices"
	"strings"

	"github.com/chant-bot/chant/engine/project"
)

// checkClaim returns why the name on an approval or a waiver cannot be trusted. Anyone who can push can write any name
// to the ledger, so a server needs the forge's confirmation or a signature by a listed key.
func (q Query) checkClaim(r Record, key string, f Facts) Reason {
	switch {
	case len(q.Rule.Central) > 0:
		return q.checkCentral(r, key, f)
	case f.Confirmed == nil, f.Confirmed(r):
		return Reason{}
	case r.Signature() == "":
		return reasonf(CodeUnconfirmed, "the approval of %s is not from a comment, a review or a button, and is not signed; approve with a new comment", r.ResolvedBy)
	case key == "":
		return reasonf(CodeBadSignature, "the signature on the approval of %s is not valid for that approval", r.ResolvedBy)
	}
	return CheckSigner(q.Rule, r.ResolvedBy, key)
}

// checkCentral is checkClaim for a gate under central rules, which list their own signing keys.
func (q Query) checkCentral(r Record, key string, f Facts) Reason {
	rules := q.Rule.Central
	who := canonical(r.ResolvedBy)
	signs := func(s project.Signer) bool { return s.Key == key && s.Principal == who && s.Unusable == "" }
	if slices.ContainsFunc(rules, func(c project.CentralRule) bool { return slices.ContainsFunc(c.Signers, signs) }) {
		return Reason{}
	}
	signing := slices.IndexFunc(rules, func(c project.CentralRule) bool { return c.RequireSignatures })
	rule := rules[max(0, signing)]
	switch {
	case r.Signature() != "" && key == "":
		return reasonf(CodeBadSignature, "the signature on the approval of %s is not valid for that approval", r.ResolvedBy)
	case r.Signature() != "":
		return reasonf(CodeUnknownSigner, "the server's rule %s does not list the key %s for %s; ask %s to add it", rule.Name, key, r.ResolvedBy, rule.Contact)
	case signing >= 0:
		return reasonf(CodeUnsigned, "the approval of %s is not signed, which the server's rule %s requires; approve with --sign", r.ResolvedBy, rule.Name)
	case f.Confirmed == nil || !f.Confirmed(r):
		return reasonf(CodeUnconfirmed, "the forge does not confirm the approval of %s, which the server's rule %s requires; approve with a new comment", r.ResolvedBy, rule.Name)
	}
	return Reason{}
}

// withCentralAdvice replaces the advice to map an unknown author in the repository's own files, because a central rule
// that requires reviews ignores such a mapping.
func (q Query) withCentralAdvice(reason Reason) Reason {
	i := slices.IndexFunc(q.Rule.Central, func(c project.CentralRule) bool { return c.RequireReview })
	if i < 0 || reason.Code != CodeUnknownAuthor {
		return reason
	}
	return reasonf(CodeUnknownAuthor, "the account of %s, who wrote part of the change, is not known, so any approver could be an author; "+
		"link the address to its account, or ask %s to map it", strings.Join(reason.Names, ", "), q.Rule.Central[i].Contact).about(reason.Names...)
}

// trustsFingerprints reports whether Record.Fingerprints can be believed. No signature covers that field, so it is
// ignored wherever a signature can make the approval count.
func (q Query) trustsFingerprints(r Record, f Facts) bool {
	checksNames := f.Confirmed != nil || len(q.Rule.Central) > 0
	countsByKey := r.Signature() != "" && checksNames
	return !q.Rule.Signed() && !countsByKey
}

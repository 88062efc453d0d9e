package note

import (
	"slices"

	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/report"
)

// notCounted explains the newest approval of the plan that failed the signature check.
func notCounted(r report.Report) string {
	for _, x := range r.Approval.Rejected {
		if digest.Same(x.Digest, r.Digest) && slices.Contains([]gate.Code{gate.CodeUnsigned, gate.CodeBadSignature, gate.CodeUnknownSigner, gate.CodeSignerClass}, x.Code) {
			return " Not counted: " + shortenText(x.Message, 300) + "."
		}
	}
	return ""
}

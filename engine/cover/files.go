package cover

import (
	"maps"

	"github.com/chant-bot/chant/engine/plans/terraform"
)

// changedKey is the key under which Side.Evidence stores the changed input files. No member can have this name, so the
// files count towards the plan's hash but not towards a member's fingerprint, which must be the same at every gate.
const changedKey = "(changed inputs)"

// ChangedInputs returns the inputs of a member that the plan's change edits, adds or deletes. They are
// known only where a CODEOWNERS file applies, and not in the plans of earlier releases.
func (s Side) ChangedInputs(member string) []string {
	if e := s.Evidence[changedKey]; e != nil {
		return e.Changed[member]
	}
	return nil
}

// WithChangedInputs returns a copy of the plan with its changed input files replaced, by member.
func (s Side) WithChangedInputs(changed map[string][]string) Side {
	if len(changed) == 0 && s.Evidence[changedKey] == nil {
		return s
	}
	evidence := map[string]*terraform.Evidence{}
	maps.Copy(evidence, s.Evidence)
	evidence[changedKey] = &terraform.Evidence{Changed: changed}
	if len(changed) == 0 {
		delete(evidence, changedKey)
	}
	s.Evidence = evidence
	return s
}

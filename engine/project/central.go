package project

import (
	"strconv"
	"strings"
)

// CentralRule is what one entry of `rules` in the server's settings requires of an environment. A repository cannot
// change it.
type CentralRule struct {
	Name    string `json:"name"`
	Contact string `json:"contact"`
	// WarnOnly makes the requirements visible without enforcing them.
	WarnOnly bool `json:"warnOnly,omitempty"`

	MinApprovals      int  `json:"minApprovals,omitempty"`
	RequireReview     bool `json:"requireReview,omitempty"`
	RequireSignatures bool `json:"requireSignatures,omitempty"`
	BlockMerge        bool `json:"blockMerge,omitempty"`
	// ApprovalFrom are people and teams, of whom one must approve each root.
	ApprovalFrom []string `json:"approvalFrom,omitempty"`
	// Policy is the hash of the policy's files and options, or "". Only WaivedBy can waive its denials.
	Policy   string   `json:"policy,omitempty"`
	WaivedBy []string `json:"waivedBy,omitempty"`
	// Signers are the keys whose signed approvals count although the forge does not confirm them.
	Signers []Signer `json:"signers,omitempty"`
}

// Requires lists the central rule's requirements as a phrase. people formats a list of users and teams.
func (c CentralRule) Requires(people func([]string) string) string {
	var parts []string
	add := func(required bool, part string) {
		if required {
			parts = append(parts, part)
		}
	}
	add(c.MinApprovals == 1, "an approval")
	add(c.MinApprovals > 1, strconv.Itoa(c.MinApprovals)+" approvals")
	add(c.RequireReview, "a review by someone who did not write the change")
	add(len(c.ApprovalFrom) > 0, "an approval from "+people(c.ApprovalFrom))
	add(c.RequireSignatures, "signatures on approvals")
	add(c.BlockMerge, "approval before the merge")
	add(c.Policy != "", "a plan that passes its policy")
	if last := len(parts) - 1; last > 0 {
		return strings.Join(parts[:last], ", ") + " and " + parts[last]
	}
	return strings.Join(parts, "")
}

package planning

import (
	"slices"

	"github.com/chant-bot/chant/app/internal/stages/planning/stepref"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/cover"
)

// Uncovered is a plan, made with the apply credentials, that has changes which the approved plan does not.
type Uncovered struct {
	Reason string

	member *member
}

// CompareReplanned returns nil if a step's plan in set covers the one that its driver has just made.
func (s *Session) CompareReplanned(ref stepref.Ref, set *PlanSet, again engine.Planned) (*Uncovered, error) {
	redactFindings(&again)
	m := newMember(ref)
	// Show the new plan, but keep the old plan's saved files. The driver plans once more when it applies.
	*m.planned = *set.Members[m.name]
	m.part = again.Part
	shown := &m.planned.Planned
	shown.Part = again.Part
	shown.Code = again.Code
	shown.Details = again.Details
	shown.Evidence = again.Evidence
	shown.Moves = again.Moves
	shown.Stored = again.Stored
	shown.Unhidden = again.Unhidden
	fresh, err := (&planner{Session: s}).compose([]*member{m})
	if err != nil {
		return nil, err
	}
	fresh.Sources = set.Sources
	fresh.SourcesV1 = set.SourcesV1
	covered, reason := cover.PlanCoveredBy(set.Side(), fresh.Side(), m.name)
	if covered {
		return nil, nil
	}
	m.planned.Replanned = true
	shown.Warnings = append(slices.Clone(shown.Warnings), "This is its plan with the apply credentials, which differs: "+reason)
	return &Uncovered{reason, m}, nil
}

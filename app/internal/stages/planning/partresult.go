package planning

import (
	"bytes"
	"compress/gzip"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/chant-bot/chant/app/internal/stages/planning/stepref"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/compose"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/plans/terraform"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/report"
)

// partResult is what one worker sends to another through the database. Its values are masked as in a stored plan. It
// has no plan file, input values or resource IDs, because those may be secret.
type partResult struct {
	Started  time.Time                  `json:"started"`
	Document json.RawMessage            `json:"document"`
	Members  map[string]partMember      `json:"members"`
	Groups   []partGroup                `json:"groups"`
	Refused  map[string]compose.Refusal `json:"refused"`
	Unknown  []report.UnknownInput      `json:"unknown"`
}

type partMember struct {
	Group     string              `json:"group"`
	Unknown   []project.Read      `json:"unknown"`
	Previewed bool                `json:"previewed"`
	Error     string              `json:"error"`
	Notices   []string            `json:"notices"`
	NoChanges bool                `json:"noChanges"`
	Code      terraform.RunsCode  `json:"code"`
	Engine    string              `json:"engine"`
	State     string              `json:"state"`
	Warnings  []string            `json:"warnings"`
	Details   terraform.Details   `json:"details"`
	Evidence  *terraform.Evidence `json:"evidence"`
	Stored    *terraform.Stored   `json:"stored"`
}

type partGroup struct {
	ID         string        `json:"id"`
	Capability string        `json:"capability"`
	Members    []string      `json:"members"`
	Digest     digest.Digest `json:"digest"`
}

func (p *planner) encodePart(part plannedPart, started time.Time) ([]byte, error) {
	set, err := p.compose(part.members) // compose masks the secrets in their plans
	if err != nil {
		return nil, err
	}
	result := partResult{
		Started: started, Document: set.Document.JSON(), Members: map[string]partMember{},
		Refused: map[string]compose.Refusal{}, Unknown: slices.Collect(maps.Keys(part.groups.unknown)),
	}
	for _, m := range part.members {
		plan := m.planned.Planned
		result.Members[m.name] = partMember{
			Group: m.planned.Group, Unknown: m.planned.Unknown, Previewed: m.planned.Previewed, Error: m.planned.Error, Notices: m.notices,
			NoChanges: plan.NoChanges, Code: plan.Code, Engine: plan.Engine, State: m.state(),
			Warnings: plan.Warnings, Details: plan.Details, Evidence: plan.Evidence, Stored: plan.Stored,
		}
		if why, refused := part.groups.refused[m.Component.Name]; refused {
			result.Refused[m.Component.Name] = why
		}
	}
	for _, g := range part.groups.plans {
		result.Groups = append(result.Groups, partGroup{g.ID, g.Capability, g.Members, g.Planned.Digest})
	}
	var packed bytes.Buffer
	w := gzip.NewWriter(&packed)
	err = errors.Join(json.NewEncoder(w).Encode(result), w.Close()) //nolint:musttag // one version writes and reads it
	return packed.Bytes(), err
}

func (p *planner) decodePart(of Part, packed []byte) (plannedPart, error) {
	var result partResult
	r, err := gzip.NewReader(bytes.NewReader(packed))
	if err != nil {
		return plannedPart{}, err
	}
	if err := json.NewDecoder(r).Decode(&result); err != nil { //nolint:musttag // one version writes and reads it
		return plannedPart{}, err
	}
	doc, err := changeset.Parse(result.Document)
	if err != nil {
		return plannedPart{}, err
	}
	part := plannedPart{groups: &groupPlans{refused: result.Refused, unknown: map[report.UnknownInput]bool{}}}
	for _, input := range result.Unknown {
		part.groups.unknown[input] = true
	}
	for _, g := range result.Groups {
		part.groups.plans = append(part.groups.plans, &GroupPlan{ID: g.ID, Capability: g.Capability, Members: g.Members, Planned: engine.PlannedGroup{Digest: g.Digest}})
	}
	for _, name := range of.Components {
		for _, ref := range stepref.Members(p.components[name]) {
			row, found := doc.Member(ref.Member())
			if !found {
				return plannedPart{}, fmt.Errorf("it lacks %s", ref.Member())
			}
			m := result.Members[row.Member].member(ref)
			m.part = partOf(doc, row)
			m.started = result.Started
			part.members = append(part.members, m)
		}
	}
	return part, nil
}

func (sent partMember) member(ref stepref.Ref) *member {
	m := newMember(ref)
	m.elsewhere = true
	m.notices = sent.Notices
	m.planned = &PlannedMember{
		Component: ref.Component.Name, Step: ref.Index, Group: sent.Group, Unknown: sent.Unknown, Previewed: sent.Previewed, Error: sent.Error,
		Planned: engine.Planned{
			NoChanges: sent.NoChanges, Code: sent.Code, Engine: sent.Engine, State: sent.State,
			Warnings: sent.Warnings, Details: sent.Details, Evidence: sent.Evidence, Stored: sent.Stored,
		},
	}
	return m
}

// partOf returns one member's part of a change set.
func partOf(doc *changeset.Document, m changeset.Member) changeset.Part {
	return changeset.Part{Member: m, Entries: doc.EntriesOf(m.Member), SideEffects: doc.SideEffectsOf(m.Member), Inexact: doc.InexactOf(m.Member)}
}

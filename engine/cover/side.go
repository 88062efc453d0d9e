package cover

import (
	"encoding/json"
	"maps"

	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/plans/terraform"
)

// Side is one plan of every member, and what it was made from. The maps are by member.
type Side struct {
	Doc *changeset.Document
	// Sources hash the files and settings. A member that is missing, or "", equals no source.
	Sources map[string]string
	// SourcesV1 is Sources in version 1 of the hash, for approvals that were recorded with it. Only a fresh plan needs
	// it.
	SourcesV1 map[string]string
	// SameCode has, for a fresh plan, the sources that differ from Sources only in comments and layout.
	SameCode map[string][]string
	// Evidence is missing for a kind whose document shows everything, and in approvals that
	// earlier releases stored.
	Evidence map[string]*terraform.Evidence
	// Code lists, by member, what a plan executes. It is compared only if an approval has no source hash. A member that
	// is missing may run anything.
	Code map[string]terraform.RunsCode
	// Attempted reports that an apply has started under this approval and has not finished.
	Attempted bool

	unhidden map[string]unhidden
	inputs   map[string]map[string]string // see WithInputs
}

// Hash identifies the sources and the evidence. An approval carries it beside the plan's digest.
// Without evidence it is SourcesHash.
func (s Side) Hash() string {
	sources := SourcesHash(s.Sources)
	if sources == "" || len(s.Evidence) == 0 {
		return sources
	}
	text, err := json.Marshal(s.withoutComputed().withoutProduced().Evidence)
	if err != nil {
		return ""
	}
	evidence, err := digest.Decode(text)
	if err != nil {
		return ""
	}
	return hashOf("chant-sources-3", map[string]digest.Value{"sources": digest.StringOf(sources), "evidence": evidence})
}

// Has reports whether hash, from an approval, equals the plan's Hash in the format of this or an earlier release.
func (s Side) Has(hash string) bool {
	if hash == "" {
		return false
	}
	if hash == s.Hash() || s.hasOldHash(hash) {
		return true
	}
	if s.hasResource(isStable) && s.withoutStable().Has(hash) {
		return true
	}
	return len(s.unhidden) > 0 && s.withUnhiddenEvidence().Has(hash)
}

// hasOldHash reports whether an earlier release would have given the plan this hash. A hash does not say which release
// made it, and cannot be converted, so each form is tried.
func (s Side) hasOldHash(hash string) bool {
	if hash == SourcesHash(s.Sources) || hash == SourcesHash(s.SourcesV1) {
		return true
	}
	earlier := s.WithChangedInputs(nil)
	return hash == earlier.Hash() || hash == earlier.withoutActions().Hash()
}

// withoutProduced leaves out values that depend on which approvals exist, and not on the plan.
func (s Side) withoutProduced() Side {
	return s.withEvidence(func(_ string, e *terraform.Evidence) { e.Produced = nil })
}

// withoutActions returns the evidence as earlier releases had it.
func (s Side) withoutActions() Side {
	return s.withEvidence(func(_ string, e *terraform.Evidence) { e.Actions = nil })
}

func (s Side) withEvidence(edit func(member string, e *terraform.Evidence)) Side {
	s.Evidence = maps.Clone(s.Evidence)
	for member, e := range s.Evidence {
		if e != nil {
			s.Evidence[member] = new(*e)
			edit(member, s.Evidence[member])
		}
	}
	return s
}

// SourcesHash is the hash of sources alone, or "" if there are none.
func SourcesHash(sources map[string]string) string {
	if len(sources) == 0 {
		return ""
	}
	fields := make(map[string]digest.Value, len(sources))
	for member, source := range sources {
		fields[member] = digest.StringOf(source)
	}
	return hashOf("chant-sources", fields)
}

// hashOf returns the digest of fields, or "", which matches no approval. Hashing fails only for a number that the plan's
// digest has already refused.
func hashOf(kind string, fields map[string]digest.Value) string {
	d, err := digest.Of(kind, digest.ObjectOf(fields))
	if err != nil {
		return ""
	}
	return d.String()
}

// WithSources returns a copy of the plan as if some members had been planned from other sources.
func (s Side) WithSources(sources map[string]string) Side {
	merged := make(map[string]string, len(s.Sources))
	maps.Copy(merged, s.Sources)
	maps.Copy(merged, sources)
	s.Sources = merged
	return s
}

// WithDownloads returns a copy of the plan with each member's downloads replaced.
func (s Side) WithDownloads(replace func(member string, own []terraform.Download) []terraform.Download) Side {
	return s.withEvidence(func(member string, e *terraform.Evidence) { e.Downloads = replace(member, e.Downloads) })
}

// memberPlan is one member's part of a Side, with its source and evidence.
type memberPlan struct {
	changeset.Part

	source, sourceV1 string
	sameCode         []string
	// applied are the plans of earlier merges whose changes this plan also showed, and that have been applied since.
	applied   []memberPlan
	created   map[string]string // see Applied
	evidence  *terraform.Evidence
	code      *terraform.RunsCode
	attempted bool
	inputs    map[string]string
	unhidden  *unhidden // nil if nothing is hidden
	// templates are the values of a preview that contain stand-ins, by address and path; see withTemplates.
	templates map[string]map[string]value
}

func (s Side) plan(member string) memberPlan {
	p := memberPlan{source: s.Sources[member], sourceV1: s.SourcesV1[member], sameCode: s.SameCode[member], evidence: s.Evidence[member], attempted: s.Attempted}
	p.Part, _ = partOf(s.Doc, member)
	p.inputs = s.inputs[member]
	if code, known := s.Code[member]; known {
		p.code = &code
	}
	if u, hidden := s.unhidden[member]; hidden {
		p.unhidden = &u
	}
	return p
}

// partOf returns what a document says about one member.
func partOf(doc *changeset.Document, member string) (part changeset.Part, there bool) {
	m, there := doc.Member(member)
	if !there {
		return changeset.Part{}, false
	}
	return changeset.Part{
		Member: m, Entries: doc.EntriesOf(member), SideEffects: doc.SideEffectsOf(member), Inexact: doc.InexactOf(member),
	}, true
}

// idle reports that the plan is complete and shows no change.
func (p memberPlan) idle() bool {
	doc := changeset.Document{Members: []changeset.Member{p.Member}, Entries: p.Entries, SideEffects: p.SideEffects}
	return Nothing(&doc, p.Member.Member, len(p.outputs()) == 0)
}

func (p memberPlan) outputs() []terraform.ValueEvidence {
	if p.evidence == nil {
		return nil
	}
	return p.evidence.Outputs
}

func (p memberPlan) downloads() []terraform.Download {
	if p.evidence == nil {
		return nil
	}
	return p.evidence.Downloads
}

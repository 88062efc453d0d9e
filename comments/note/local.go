package note

import (
	"slices"
	"strings"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/report"
)

// local returns the input with users named as the forge shows them, such as "alice" for
// "forgejo@git.example.org:alice", and with only the pull request's own changes.
func (in Input) local() Input {
	if in = in.narrowed(); in.Forge.Host == "" {
		return in
	}
	in.Ask.Approvers, in.Ask.Excluded = in.here(in.Ask.Approvers), in.here(in.Ask.Excluded)
	in.Warnings = slices.Clone(in.Warnings)
	for i, warning := range in.Warnings {
		in.Warnings[i] = in.textHere(warning)
	}
	in.Progress = in.Forge.ShortenBy(in.Progress)
	in.Blocked = in.Forge.ShortenBy(in.Blocked)
	r := &in.Report
	r.Message = in.Forge.ShortenBy(r.Message)
	r.Cancelled = in.Forge.ShortenBy(r.Cancelled)
	r.Members = slices.Clone(r.Members)
	for i := range r.Members {
		r.Members[i].Error = in.Forge.ShortenBy(r.Members[i].Error)
	}
	r.Approval.ApprovedBy, r.Approval.Partial = in.here(r.Approval.ApprovedBy), in.here(r.Approval.Partial)
	r.Rounds, r.Waves = slices.Clone(r.Rounds), slices.Clone(r.Waves)
	for i := range r.Rounds {
		r.Rounds[i].ApprovedBy, r.Rounds[i].Reason = in.here(r.Rounds[i].ApprovedBy), in.textHere(r.Rounds[i].Reason)
	}
	for i := range r.Waves {
		r.Waves[i].ApprovedBy = in.here(r.Waves[i].ApprovedBy)
	}
	r.Approval.Rejected, r.Approval.Uncovered = slices.Clone(r.Approval.Rejected), in.coverHere(r.Approval.Uncovered)
	for i := range r.Approval.Rejected {
		r.Approval.Rejected[i].Message = in.textHere(r.Approval.Rejected[i].Message)
	}
	r.Approval.Includes = in.mergesHere(r.Approval.Includes)
	if r.Green != nil {
		green := *r.Green
		green.Merges, green.Cover = in.mergesHere(green.Merges), in.coverHere(green.Cover)
		r.Green = &green
	}
	return in
}

// textHere names the people in a reason as their forge does.
func (in Input) textHere(reason string) string {
	if in.Forge.Host == "" {
		return reason
	}
	return strings.ReplaceAll(reason, " "+in.Forge.Principal(""), " ")
}

func (in Input) coverHere(rows []report.Cover) []report.Cover {
	rows = slices.Clone(rows)
	for i := range rows {
		rows[i].Reason = in.textHere(rows[i].Reason)
	}
	return rows
}

func (in Input) mergesHere(merges []report.Merge) []report.Merge {
	merges = slices.Clone(merges)
	for i, m := range merges {
		merges[i].ApprovedBy, merges[i].Authors = in.here(m.ApprovedBy), in.here(m.Authors)
		merges[i].Invalid = in.textHere(m.Invalid)
	}
	return merges
}

func (in Input) here(principals []string) []string { return here(in.Forge, principals) }

// here shortens the principals of a forge to the names that it shows.
func here(forge engine.Instance, principals []string) []string {
	out := slices.Clone(principals)
	for i, p := range out {
		out[i] = forge.ShortName(p)
	}
	return out
}

package applying

import (
	"slices"

	"github.com/chant-bot/chant/app/internal/stages/planning"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/resume"
	"github.com/chant-bot/chant/engine/run"
)

// ResumeRecord returns the progress of a started apply.
func (a *Apply) ResumeRecord() resume.Record {
	of := &resume.Apply{
		Env: a.Policy.Env.Name, Op: a.Op, Gate: a.Policy.Env.Gate, Head: a.Commit, Base: a.Base,
		Digest: a.State.Digest, Via: a.State.Via, ApprovedBy: a.Approval.ApprovedBy, Reads: readsToRecord(a),
	}
	r := resume.Record{Digest: a.FanOut, Waves: waveRows(a), PrApply: of}
	if a.Release != nil {
		r.PrApply = nil
		r.Promote = of
	}
	if of.Via == record.ViaRelease { // with a main gate, the components' gates are simply asked again
		of.Gates = a.Release.Open
	}
	for _, m := range a.Merges {
		if members := a.Covering[m.Commit]; len(members) > 0 {
			of.Merges = append(of.Merges, resume.Merge{PR: *m.PR, Op: m.Op, Gate: m.Gate, Digest: *m.Approved, Members: members})
		}
	}
	for _, component := range slices.Concat(a.State.Waves...) {
		switch whole, failed := componentEnd(a, component); {
		case whole:
			r.Completed = append(r.Completed, component)
		case failed:
			r.Failed = append(r.Failed, component)
		}
	}
	return r
}

// readsToRecord returns the upstream outputs that each root read: those that it applied with, or else those of its
// first complete plan.
func readsToRecord(a *Apply) map[string][]resume.Read {
	out := recordedReads(a.Set)
	for name, moved := range a.moved(nil) {
		for _, was := range moved {
			for i, read := range out[name] {
				if read.From == was.From && read.Output == was.Output && read.Hash != "" {
					out[name][i].Hash = was.Hash
				}
			}
		}
	}
	for _, p := range a.Later {
		then := recordedReads(p.Set)
		for name, m := range p.State.Members {
			if m.Status == run.Applied {
				out[name] = then[name]
			}
		}
	}
	return out
}

// recordedReads converts the plans' reads for a record.
func recordedReads(p *planning.PlanSet) map[string][]resume.Read {
	out := map[string][]resume.Read{}
	for name, m := range p.Members {
		for _, read := range m.Reads {
			out[name] = append(out[name], resume.Read{From: read.From, Output: read.Output, Hash: read.Hash})
		}
		hash := ""
		if m.Previewed { // approving a preview accepts any value
			hash = resume.Within
		}
		for _, read := range m.Unknown {
			out[name] = append(out[name], resume.Read{From: read.Component, Output: read.Output, Hash: hash})
		}
		for _, read := range m.Within {
			out[name] = append(out[name], resume.Read{From: read.From, Output: read.Output, Hash: resume.Within})
		}
	}
	return out
}

// componentEnd reports whether a component completed or failed, in this run or an earlier one.
func componentEnd(a *Apply, component string) (whole, failed bool) {
	whole = true
	applied := a.Resumed != nil && slices.Contains(a.Resumed.Applied, component)
	passes := a.Passes()
	for _, name := range a.State.Order {
		m := passes.Member(name)
		if m.Component != component {
			continue
		}
		applied = applied || m.Status == run.Applied
		whole = whole && (m.Status == run.Applied || m.Status == run.NoChanges)
		failed = failed || m.Status == run.Failed || m.Status == run.Unknown
		failed = failed || m.Status == run.Running // the process may die before the next record
	}
	return whole && applied, failed
}

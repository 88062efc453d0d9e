package applying

import (
	"cmp"
	"slices"

	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/engine/applygates"
	"github.com/chant-bot/chant/engine/cover"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/report"
	"github.com/chant-bot/chant/engine/rootstate"
)

// restore returns a stored apply with its facts. The released format has some of them only in the report.
func restore(stored *Apply) *attempt {
	r := &stored.Report
	a := &attempt{Apply: stored, commit: r.Head, base: r.Base, approvedBy: r.Approval.ApprovedBy, mergeApprovers: map[string][]string{}}
	green := cmp.Or(r.Green, &report.Green{})
	for _, row := range green.Merges {
		a.merges = append(a.merges, row.Commit)
		if row.Approved != nil {
			a.mergeApprovers[row.Commit] = row.ApprovedBy
		}
	}
	for _, row := range green.Cover {
		v := cover.Verdict{Member: row.Member, Status: cover.Status(row.Status), Code: row.Code}
		if by := row.By; by != nil {
			v.By = &cover.Merge{PR: by.PR, Digest: by.Digest, Op: by.Op, AtGate: by.Op != ""}
		}
		a.covered.Members = append(a.covered.Members, v)
	}
	return a
}

// StoredScope returns what the gates of a stored apply are about.
func StoredScope(a *Apply) applygates.Scope { return restore(a).scope() }

// RangeOf returns the commits that an apply includes, and how far each member had got before it.
func RangeOf(a *Apply) rootstate.Range { return restore(a).span().Range }

// refusedAt returns the main gate if it has refused the apply.
func refusedAt(a *Apply) []GatedPlan {
	r := &a.Report
	if r.Status != report.Refused || r.Refusal == report.NotGreen || a.Set == nil || r.Digest.IsZero() {
		return nil
	}
	main := applygates.Gate{
		Kind: applygates.Main, Op: a.Op, Name: a.Policy.Env.Gate, Digest: r.Digest,
		State: applygates.Closed, Code: a.Code, Reason: cmp.Or(a.Closed, r.Message), Missing: a.Missing,
	}
	return []GatedPlan{{Gate: main, Plan: a.Set, Pass: &a.Pass}}
}

func offered(a *Apply) (all []GatedPlan) {
	for _, h := range cmp.Or(a.Report.Green, &report.Green{}).Hotfixes {
		hotfix := applygates.Gate{Kind: applygates.Hotfix, Op: h.Op, Name: h.Gate, Component: h.Component, Digest: h.Digest, State: applygates.Offered}
		all = append(all, GatedPlan{Gate: hotfix})
	}
	return all
}

// Relinked reports whether a merge record has been written or completed since the apply read it: a
// direct push has got its pull request, a provisional record is final, its base is corrected, or a late approval counts.
func (a *Apply) Relinked(snap *ledger.Snapshot) (bool, error) {
	for _, row := range cmp.Or(a.Report.Green, &report.Green{}).Merges {
		then := a.mergeAt(row.Commit)
		now, err := repository.ReadMerge(snap, a.Prefix, a.Report.Env, row.Commit)
		if err != nil || now != nil && (then == nil || then.Direct() && !now.Direct() || then.Provisional && !now.Provisional || then.Base != now.Base || now.Approved != nil && (then.Approved == nil || then.Timestamp < now.Timestamp)) {
			return err == nil, err
		}
	}
	return false, nil
}

// OpenCorrection reports whether a is a correction that has not succeeded. a may be nil.
func OpenCorrection(a *Apply) bool {
	return a != nil && a.Correction != nil && a.Report.Status != report.Applied && a.Report.Status != report.Nothing
}

// WaveEnded reports whether OnlyWave has finished and later waves remain.
func (a *Apply) WaveEnded() bool {
	left := func(w report.Wave) bool { return w.Wave > a.OnlyWave && w.Status == report.WaveNotStarted }
	waits := func(w report.Wave) bool { return w.Wave <= a.OnlyWave && w.Status != report.WaveApplied }
	return a.OnlyWave > 0 && a.Report.Status == report.Waiting && a.Passes().Halted() == "" &&
		slices.ContainsFunc(a.Report.Waves, left) && !slices.ContainsFunc(a.Report.Waves, waits)
}

// WaveSkipped reports whether OnlyWave did not start because an earlier wave waits or finished the commit.
func WaveSkipped(a *Apply) bool { return a.skippedWave(a.Report.Status) }

package applying

import (
	"cmp"
	"encoding/json"
	"fmt"

	"github.com/chant-bot/chant/engine/applygates"
	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/report"
)

// Version is that of the format in which this program stores an [Apply].
const Version = 1

// UnmarshalJSON reads a stored apply, and converts one that an earlier program stored.
func (a *Apply) UnmarshalJSON(data []byte) error {
	type fields Apply // without this method
	stored := struct {
		*fields
		version0
		Later []*version0Pass `json:"later"`
	}{fields: (*fields)(a)}
	if err := json.Unmarshal(data, &stored); err != nil {
		return err
	}
	if a.Version > Version {
		return fmt.Errorf("the apply is stored in format %d, and this program reads only up to %d; upgrade chant", a.Version, Version)
	}
	a.Later = nil
	for _, p := range stored.Later {
		a.Later = append(a.Later, &p.Pass)
	}
	if a.Version == 0 {
		upgrade(a, stored.version0, stored.Later)
	}
	return nil
}

// version0 has the fields of the stored format from before Apply.Version existed. It has none for a promote, because
// only servers store applies.
type version0 struct {
	version0Answer                 // the answer of the main gate
	ComponentGates []*version0Pass `json:"componentGates"`
	RootGates      []*version0Pass `json:"rootGates"`
}

// version0Answer says why a gate is closed.
type version0Answer struct {
	Code    gate.Code   `json:"reasonCode"`
	Closed  string      `json:"closed"`
	Missing []gate.Need `json:"missing"`
}

// version0Pass is a pass in the old format, in which each pass stored its own gate.
type version0Pass struct {
	Pass
	version0Answer
	Asked      *Opened  `json:"asked"`
	Component  string   `json:"component"`
	Unenforced []string `json:"unenforced"`
}

// upgrade converts an apply without a version. That format has a field for each kind of gate, and has some facts
// only in the report.
func upgrade(a *Apply, old version0, later []*version0Pass) {
	a.Version = Version
	if old.Code != "" || old.Closed != "" || len(old.Missing) > 0 {
		main := closedMainGate(a)
		main.Code = old.Code
		main.Reason = old.Closed
		main.Missing = old.Missing
		a.Gates = a.Gates.with(main)
	}
	for i, p := range later {
		if p.Asked == nil {
			continue
		}
		g := AskedGate{Gate: p.gate(a, applygates.Round), Later: i + 1}
		if p.Wave > 0 {
			g.Kind = applygates.Wave
		}
		a.Gates = a.Gates.with(g)
	}
	for _, p := range old.ComponentGates {
		a.Gates = a.Gates.with(AskedGate{Gate: p.gate(a, applygates.Component), Part: &Pass{Set: p.Set}})
	}
	for _, p := range old.RootGates {
		a.Gates = a.Gates.with(AskedGate{Gate: p.gate(a, applygates.Root), Part: &Pass{Set: p.Set}})
	}
	takeFromReport(a)
}

func (p *version0Pass) gate(a *Apply, kind applygates.Kind) applygates.Gate {
	g := applygates.Gate{
		Kind: kind, Op: a.opOf(*p.Asked), Name: p.Asked.Gate, Base: p.Asked.Base, Number: cmp.Or(p.Round, p.Wave), Component: p.Component,
		Digest: p.Asked.Digest, State: applygates.Closed, Code: p.Code, Reason: p.Closed, Missing: p.Missing, Unenforced: p.Unenforced,
	}
	if len(p.Opened) > 0 {
		g.State = applygates.Open
		g.Approval = applygates.Approval{Digest: p.Opened[0].Digest, Sources: p.Opened[0].Sources, By: p.ApprovedBy}
	}
	return g
}

func closedMainGate(a *Apply) AskedGate {
	return AskedGate{Gate: applygates.Gate{Kind: applygates.Main, Op: a.Op, Name: a.Policy.Env.Gate, Digest: a.Report.Digest, State: applygates.Closed}}
}

// ShownWith returns a copy of an apply that agrees with another report, such as the part that concerns one pull
// request. The copy is only for display, and must not be resumed.
func (a *Apply) ShownWith(r report.Report) *Apply {
	shown := *a
	shown.Report = r
	takeFromReport(&shown)
	return &shown
}

// takeFromReport is the inverse of writeReport.
func takeFromReport(a *Apply) {
	r := &a.Report
	a.Commit = r.Head
	a.Base = r.Base
	a.Status = r.Status
	a.Refusal = r.Refusal
	a.Message = r.Message
	a.Approval = r.Approval
	a.Resumed = r.Resumed
	a.Rounds = r.Rounds
	a.Waves = r.Waves
	green := cmp.Or(r.Green, &report.Green{})
	a.Included = green.Merges
	a.Cover = green.Cover

	if r.Status == report.Refused && r.Refusal != report.NotGreen {
		main := a.Gates.Main()
		if !isClosed(main) {
			main = closedMainGate(a)
		}
		main.Digest = r.Digest
		a.Gates = a.Gates.replacing(main)
	}
	a.Gates = a.Gates.Without(func(g AskedGate) bool { return g.Kind == applygates.Hotfix })
	for _, h := range green.Hotfixes {
		offered := applygates.Gate{Kind: applygates.Hotfix, Op: h.Op, Name: h.Gate, Component: h.Component, Digest: h.Digest, State: applygates.Offered}
		a.Gates = a.Gates.with(AskedGate{Gate: offered, Sources: h.Sources, Signed: h.Sign})
	}
}

package applying

import (
	"slices"
	"strings"

	"github.com/chant-bot/chant/engine/applygates"
	"github.com/chant-bot/chant/engine/cover"
	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/lists"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/report"
	"github.com/chant-bot/chant/engine/run"
)

// refuseAt refuses the apply at its closed main gate.
func refuseAt(a *Apply, c applygates.Closure, covered cover.Report) {
	if c.Code != gate.CodeUnknownInputs {
		a.Report.Green.Approve = c.Line.Comment()
	}
	a.refuse(applygates.Refuse(c, covered, a.Correction != nil))
}

func hotfixRows(gates GateList) (rows []report.Hotfix) {
	for _, g := range gates.OfKind(applygates.Hotfix) {
		rows = append(rows, report.Hotfix{Component: g.Component, Op: g.Op, Gate: g.Name, Digest: g.Digest, Sources: g.Sources, Sign: g.Signed})
	}
	return rows
}

// reportGates brings the report's rounds and waves up to date. It returns the message that asks for the
// approval of waiting roots.
func reportGates(a *Apply) (message string) {
	a.Rounds = slices.DeleteFunc(slices.Clone(a.Rounds), func(r report.Round) bool { return r.Roots })
	for _, g := range a.reached() {
		switch {
		case g.Pass == nil: // reported elsewhere: the main gate, and those of a release
		case g.Kind == applygates.Round && g.State == applygates.Open:
			endRound(a, g)
		case g.Kind == applygates.Component:
			reportGate(a, g)
		case g.Kind == applygates.Root && g.State == applygates.Closed:
			a.Rounds = append(a.Rounds, gateRow(a, g))
			if g.Component == "" {
				line := LineAt(a, g)
				a.Report.Green.Approve = line.Comment()
				message = whyRootsWait(g, a.Cover) + line.Advice()
			}
		}
	}
	a.Waves = waveRows(a)
	return message
}

// reportGate adds the row of a round or of a component's gate.
func reportGate(a *Apply, g GatedPlan) {
	rows := slices.DeleteFunc(slices.Clone(a.Rounds), g.replaces)
	rows = append(rows, gateRow(a, g))
	a.Rounds = rows
}

func gateRow(a *Apply, g GatedPlan) report.Round {
	row := report.Round{
		Round: g.Number, Component: g.Component, Op: g.Op, Gate: g.Name, Digest: g.Digest,
		Status: report.WaveNotStarted, Code: g.Code, ApprovedBy: g.Approval.By, Members: roundMembers(g.Pass),
	}
	if g.Kind == applygates.Root {
		row.Roots = true
		row.Reason = g.Reason
	}
	if g.State == applygates.Closed {
		line := LineAt(a, g)
		row.Status = report.WaveWaiting
		row.Sources = line.Sources
		row.Approve = line.Comment()
	} else if g.Kind == applygates.Component {
		row.Status = componentStatus(a, g.Component)
	}
	return row
}

func componentStatus(a *Apply, component string) report.WaveStatus {
	switch _, failed := componentEnd(a, component); {
	case a.deployed(component):
		return report.WaveApplied
	case failed && a.Status == report.Failed:
		return report.WaveFailed
	}
	return report.WaveNotStarted
}

func roundMembers(p *Pass) (members []report.RoundMember) {
	for _, m := range p.Set.Document.Members {
		member := report.RoundMember{Member: m.Member, Reads: []report.Read{}}
		for _, r := range p.Moved[m.Member] {
			member.Reads = append(member.Reads, report.Read{From: r.From, Output: r.Output, Planned: r.Planned, Now: r.Now})
		}
		if p.Set.Members[m.Member].Replanned {
			member.Reads = append(member.Reads, report.Read{From: "provider", Output: "credentials", Planned: "plan", Now: "apply"})
		}
		members = append(members, member)
	}
	return members
}

// endRound sets the final status of an approved round. Rows are matched by gate, because each gate numbers its own
// rounds.
func endRound(a *Apply, g GatedPlan) {
	state := &g.Pass.State
	for i := range a.Rounds {
		row := &a.Rounds[i]
		if row.Op != g.Op || row.Gate != g.Name || row.Status == report.WaveWaiting {
			continue
		}
		switch result, done := state.Done(); {
		case done && result == run.ResultFailed, failedUnder(a, g.Pass.Opened[0]):
			row.Status = report.WaveFailed
		case state.Halted != "":
			row.Status = report.WaveBlocked
		case done && len(lists.Among(state.Order, a.AtGate)) == 0:
			row.Status = report.WaveApplied
		}
	}
}

// failedUnder reports whether any pass that relies on a gate has failed. One round can approve several passes, because
// readers apply after their upstream roots.
func failedUnder(a *Apply, g Opened) bool {
	return slices.ContainsFunc(a.Later, func(p *Pass) bool {
		result, _ := p.State.Done()
		return result == run.ResultFailed && slices.Contains(p.Opened, g)
	})
}

func whyRootsWait(g GatedPlan, rows []report.Cover) string {
	var reasons []string
	for _, c := range rows {
		if g.Plan.Members[c.Member] != nil && c.Status == report.Uncovered {
			reasons = append(reasons, c.Member+" is not covered: "+c.Reason+".")
		}
	}
	if g.Reason != "" {
		reasons = append(reasons, "The gate is closed: "+strings.TrimSuffix(g.Reason, ".")+".")
	}
	if len(g.Missing) > 0 {
		reasons = append(reasons, "At this gate, "+gate.WhyMissing(g.Missing).Message+".")
	}
	if g.Code == gate.CodeAuthor {
		reasons = append(reasons, report.WithoutOutsider)
	}
	return strings.Join(reasons, " ")
}

// waveRows describes the gated waves for the report.
func waveRows(a *Apply) (rows []report.Wave) {
	if !a.gated() || a.Set == nil || len(a.State.Members) == 0 {
		return nil
	}
	for i, components := range a.Set.Selection.Waves {
		rows = append(rows, a.strategy().waveRow(a, i+1, components))
	}
	return rows
}

// currentWaveRow describes a gated wave by what this run has done.
func currentWaveRow(a *Apply, wave int, components []string) report.Wave {
	row := report.Wave{Wave: wave, Op: a.Op, Gate: project.WaveGate(a.Policy.Env.WaveGate, wave), Components: components, Status: waveStatus(a, wave)}
	p := passOf(a, wave)
	switch {
	case wave == 1:
		row.Gate = a.Policy.Env.Gate
		row.Digest = a.digest()
		row.Via = report.Via(a.State.Via)
		row.ApprovedBy = a.Approval.ApprovedBy
	case p == nil:
	case a.gateState(p) == "":
		row.Digest = p.State.Digest
		row.Via = report.ViaCoverage
	default:
		g, _ := a.gateOf(p)
		row.Digest = g.Digest
		row.Code = g.Code
		row.ApprovedBy = g.Approval.By
		if g.State == applygates.Open {
			row.Via = report.ViaGate
			break
		}
		line := LineAt(a, g)
		row.Status = report.WaveWaiting
		row.Sources = line.Sources
		row.Approve = line.Comment()
	}
	return row
}

// passOf is the newest pass of a gated wave.
func passOf(a *Apply, wave int) *Pass {
	for _, p := range slices.Backward(a.Later) {
		if p.Wave == wave {
			return p
		}
	}
	return nil
}

// waveStatus combines the statuses of a wave's roots.
func waveStatus(a *Apply, wave int) report.WaveStatus {
	count := map[run.Status]int{}
	var all, waits int
	atGates := waitingAtGates(a, a.Passes())
	for _, m := range a.Passes().Members() {
		if m.Wave != wave {
			continue
		}
		count[m.Status]++
		all++
		if m.Status == run.Held && slices.Contains(atGates, m.Member) {
			waits++
		}
	}
	switch {
	case count[run.Blocked] == all:
		return report.WaveBlocked
	case count[run.Failed]+count[run.Unknown] > 0:
		return report.WaveFailed
	case count[run.Held]+count[run.Pending] > waits || a.OnlyWave > 0 && wave > a.OnlyWave:
		return report.WaveNotStarted
	case count[run.Blocked] > 0:
		return report.WaveFailed
	case waits > 0 && count[run.Running] == 0:
		return report.WaveWaiting
	case count[run.Applied]+count[run.NoChanges] == all:
		return report.WaveApplied
	}
	return report.WaveNotStarted
}

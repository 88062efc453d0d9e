package cli

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"

	"github.com/chant-bot/chant/app/internal/stages/applying"
	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/engine/applygates"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/report"
)

// These functions name the directories for plans that wait for approval, which chant approve --from reads.
func roundDir(output string, n int) string { return filepath.Join(output, fmt.Sprintf("round-%d", n)) }
func gateDir(output, gate string) string   { return filepath.Join(output, "gate-"+gate) }
func waveDir(output string, k int) string  { return filepath.Join(output, fmt.Sprintf("wave-%d", k)) }

// keepPass writes the plan at each closed gate, other than the main one, to its own directory. A wave's change set also
// goes directly into output.
func (proc process) keepPass(output string, a *applying.Apply) error {
	for _, g := range applying.ClosedGates(a) {
		var dir string
		switch g.Kind {
		case applygates.Main:
			continue
		case applygates.Round:
			dir = roundDir(output, g.Number)
		case applygates.Wave:
			dir = waveDir(output, g.Number)
		default:
			dir = gateDir(output, g.Name)
		}
		if err := proc.keepWaiting(dir, g.Plan.Document, g.Plan.Shown()); err != nil {
			return err
		}
		if g.Kind != applygates.Wave {
			continue
		}
		name := filepath.Join(proc.path(output), fmt.Sprintf("change-set-wave-%d.json", g.Number))
		if err := os.WriteFile(name, g.Plan.Document.JSON(), 0o644); err != nil { //nolint:gosec // an artifact
			return fmt.Errorf("writing the plan of a wave: %w", err)
		}
	}
	return nil
}

// passes prints the rounds and waves that an apply has reached. For one that waits, it prints the approve command, unless
// no approval can open its gate.
func (term printer) passes(r report.Report, dir string, ask note.Ask, asked []note.Asked) {
	for _, round := range r.Rounds {
		term.sayf("%s, %s:", round.Name(), round.Status)
		from := roundDir(dir, round.Round)
		if round.Component != "" || round.Roots {
			from = gateDir(dir, round.Gate)
		}
		for _, m := range round.Members {
			term.sayf("  %s", m.Member)
			for _, read := range m.Reads {
				term.sayf("    reads %s.%s: planned with %s, now %s", read.From, read.Output, read.Planned, read.Now)
			}
			term.printChanges(planAt(asked, round.Gate, round.Status), m.Member, "    ")
		}
		if o, known := offerAt(asked, changeLine(round.Line(), from, ask.SignFlags)); known && round.Status == report.WaveWaiting && len(ask.Unenforced) == 0 {
			term.sayOffer("  ", toApprove, o)
		}
	}
	for _, w := range r.Waves {
		under := ""
		if w.Via != "" {
			under = ", under the " + string(w.Via)
		}
		term.sayf("wave %d, %s%s", w.Wave, w.Status, under)
		plan := planAt(asked, w.Gate, w.Status)
		for _, m := range plan.ChangeSet.Members {
			term.sayf("  %s", m.Member)
			term.printChanges(plan, m.Member, "    ")
		}
		if o, known := offerAt(asked, changeLine(w.Line(), waveDir(dir, w.Wave), ask.SignFlags)); known && w.Status == report.WaveWaiting && len(ask.Unenforced) == 0 {
			term.sayOffer("  ", toApprove, o)
		}
	}
}

// waitingDigest is the digest of the first approve command that an apply prints, or else the report's own.
func waitingDigest(r report.Report) digest.Digest {
	if r.Status == report.Refused { // at the main gate
		return r.Digest
	}
	for _, round := range r.Rounds {
		if round.Status == report.WaveWaiting {
			return cmp.Or(round.Digest, r.Digest)
		}
	}
	for _, w := range r.Waves {
		if w.Status == report.WaveWaiting {
			return cmp.Or(w.Digest, r.Digest)
		}
	}
	return r.Digest
}

// waitingPasses are the gates of the rounds and waves that wait, unless no approval opens
// one.
func waitingPasses(r report.Report, unenforced []string) []string {
	var gates []string
	if len(unenforced) > 0 {
		return nil
	}
	for _, round := range r.Rounds {
		if round.Status == report.WaveWaiting {
			gates = append(gates, round.Op+" "+round.Gate)
		}
	}
	for _, w := range r.Waves {
		if w.Status == report.WaveWaiting {
			gates = append(gates, w.Op+" "+w.Gate)
		}
	}
	return gates
}

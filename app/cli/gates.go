package cli

import (
	"context"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/chant-bot/chant/app/internal/guards"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/report"
)

// GatesOptions are those of `chant gates`.
type GatesOptions struct {
	JSON bool `name:"json" help:"Print a JSON document."`
}

// waitingGate is one gate that waits.
type waitingGate struct {
	Op          string        `json:"op"`
	Gate        string        `json:"gate"`
	Env         string        `json:"env,omitempty"`
	Project     string        `json:"member,omitempty"`
	Digest      digest.Digest `json:"digest"`
	Since       string        `json:"since"`
	ExpiresAt   string        `json:"expiresAt"`
	Description string        `json:"description,omitempty"`
	Approve     string        `json:"approve,omitempty"`
	Missing     string        `json:"missing,omitempty"`
	// Includes is what the plan changes and runs.
	Includes []string `json:"includes,omitempty"`
	// NotStored reports that the ledger lacks the plan, so Includes is not known.
	NotStored bool `json:"notStored,omitempty"`
}

type waitingGates struct {
	Gates     []waitingGate `json:"gates"`
	Malformed int           `json:"malformed"` // lines of the ledger that were skipped
}

// notLooked is printed with the list of gates to say that it omits open pull requests. The ledger has no record of a
// pull request before it is approved or merged.
const notLooked = "open pull requests are not listed; see their notes for the plan and the approve command"

// Gates lists every gate that waits, by reading every gate file of the ledger.
func Gates(ctx context.Context, h *Host, o GatesOptions) error {
	c, err := h.open(ctx, "")
	if err != nil {
		return err
	}
	snap, err := c.client.Ledger.Snapshot(ctx)
	if err != nil {
		return err
	}
	all := waitingGates{Gates: []waitingGate{}}
	if err := h.waitingUnder(snap, "", "", &all); err != nil {
		return err
	}
	if o.JSON {
		return h.out().json(all)
	}
	for _, g := range all.Gates {
		what := g.Op + " " + g.Gate + inEnv(g.Env)
		if g.Description != "" {
			what += ": " + g.Description
		}
		h.out().sayf("%s", what)
		h.out().sayf("  plan %s, waiting since %s, until %s", g.Digest, g.Since, g.ExpiresAt)
		if g.Missing != "" {
			h.out().sayf("  at the last run, %s", g.Missing)
		}
		for _, line := range g.Includes {
			h.out().sayf("  ! %s", line)
		}
		if g.NotStored {
			h.out().sayf("  %s", guards.NotOnLedger)
		}
		h.out().sayf("  %s", g.Approve)
	}
	if len(all.Gates) == 0 {
		h.out().progress("no gate is waiting in the ledger")
	}
	h.out().progress(notLooked)
	if all.Malformed > 0 {
		h.out().warnf("skipped %d unreadable lines of the ledger", all.Malformed)
	}
	return nil
}

func inEnv(env string) string {
	if env == "" {
		return ""
	}
	return " in " + env
}

// waitingUnder collects the gates of one project and of those below it.
func (h *Host) waitingUnder(snap *ledger.Snapshot, prefix, projectName string, all *waitingGates) error {
	files, err := snap.List(prefix + "_gates")
	if err != nil {
		return err
	}
	for _, file := range files {
		if !strings.HasSuffix(file, ".jsonl") {
			continue
		}
		data, _, err := snap.Read(prefix + "_gates/" + file)
		if err != nil {
			return err
		}
		lines, malformed := gate.ParseFile(data)
		all.Malformed += malformed
		gates, err := guards.WaitingGates(snap, prefix, lines, h.Now())
		if err != nil {
			return err
		}
		for _, g := range gates {
			r := g.Pending
			if overtaken(snap, prefix, projectName, r) {
				continue
			}
			plan, stored := guards.AskedOnLedger(snap, prefix, r.Environment, g.Line)
			offer := note.NewOffer(h.process().approveLineOf(g.Line), plan)
			all.Gates = append(all.Gates, waitingGate{
				Op: r.Op, Gate: r.Gate, Env: r.Environment, Project: projectName, Digest: r.PlanDigest,
				Since: r.Timestamp, ExpiresAt: r.ExpiresAt, Description: r.Description,
				Approve: offer.Command(), Missing: g.Unmet, Includes: offer.Contents(), NotStored: !stored,
			})
		}
	}
	projectNames, err := snap.List(prefix + "_members")
	if err != nil {
		return err
	}
	for _, dir := range projectNames {
		if name, isDir := strings.CutSuffix(dir, "/"); isDir {
			if err := h.waitingUnder(snap, prefix+"_members/"+dir, strings.TrimPrefix(projectName+"/"+name, "/"), all); err != nil {
				return err
			}
		}
	}
	return nil
}

// overtaken reports whether an apply or a drift correction has finished since a green commit's gate
// began to wait. With an unreadable record the gate stays listed.
func overtaken(snap *ledger.Snapshot, prefix, projectName string, r gate.Record) bool {
	if _, _, ofPull := project.PullOf(r.Op); ofPull || !project.OfChange(r.Op) {
		return false
	}
	if project.RepairOf(r.Op) > 0 {
		open, err := repository.OpenRepairOf(snap, r.Op)
		return err == nil && open == nil
	}
	env, err := repository.ReadEnv(snap, prefix, r.Environment)
	if err == nil && passedByRoot(snap, prefix, projectName, env.Holds, r) {
		return true
	}
	applied := env.Applied
	if applied == nil {
		return false
	}
	if r.Op != project.OpGreen(applied.Commit, projectName) {
		return applied.Timestamp > r.Timestamp
	}
	corrections, err := repository.ReadCorrections(snap, prefix, r.Environment, applied.Commit)
	return err == nil && project.DriftOf(r.Gate) <= len(corrections)
}

// passedByRoot reports whether a waiting gate is out of date in an environment that applies by root: a later apply has
// run under another commit, or has applied the gate's root.
func passedByRoot(snap *ledger.Snapshot, prefix, projectName string, holds record.Holds, r gate.Record) bool {
	if holds.Commit == "" || project.DriftOf(r.Gate) > 0 {
		return false
	}
	parts, err := repository.ReadParts(snap, prefix, r.Environment, holds.Commit)
	if err != nil || len(parts) == 0 {
		return false
	}
	last, base := parts[len(parts)-1], project.BaseGate(r.Gate)
	if r.Op != project.OpGreen(holds.Commit, projectName) {
		return last.Timestamp > r.Timestamp
	}
	return slices.ContainsFunc(parts, func(p record.Apply) bool {
		return slices.ContainsFunc(p.Members, func(root string) bool { return project.RootGate(base, root) == r.Gate })
	})
}

// approveLineOf returns the approve command of a waiting gate, with the directory of its plans. It omits the
// environment for a pull request or a green commit, because the command's other arguments identify the gate.
func (proc process) approveLineOf(line report.Line) report.Line {
	line.From = proc.planDir(line.Digest)
	if project.OfChange(line.Op) {
		line.Env = ""
		if line.From == pullDir { // the default of chant approve --from
			line.From = ""
		}
	} else if line.From == "" && documented(line.Op, line.Gate) {
		line.From = fanOutDir
	}
	return line
}

// planDir searches the default report directories for the plans with a digest, and returns "" if none has them. A
// digest alone does not show whether it belongs to a change set.
func (proc process) planDir(d digest.Digest) string {
	for _, dir := range []string{pullDir, fanOutDir, releaseDir} {
		plans := os.DirFS(proc.path(dir))
		below, _ := fs.Glob(plans, "*/"+changeSet) // the pattern is well formed
		for _, name := range append([]string{changeSet}, below...) {
			text, err := fs.ReadFile(plans, name)
			if err != nil {
				continue
			}
			doc, err := changeset.Parse(text)
			if err != nil {
				continue
			}
			set, _ := changeset.WaveDigest(doc.Members)
			if digest.Same(doc.Digest, d) || digest.Same(set, d) {
				return filepath.Join(dir, filepath.Dir(name))
			}
		}
	}
	return ""
}

// AcceptLedger makes the checkout trust the ledger as the remote has it now, after an operator has checked why it was
// refused.
func AcceptLedger(ctx context.Context, h *Host) error {
	c, err := h.open(ctx, "")
	if err != nil {
		return err
	}
	purged, err := c.client.Ledger.Accept(ctx)
	if err != nil {
		return err
	}
	snap, err := c.client.Ledger.Snapshot(ctx)
	if err != nil {
		return err
	}
	if snap.Tip() == "" {
		h.out().sayf("accepted: %s does not exist", ledger.Branch)
		return nil
	}
	h.out().sayf("accepted: %s is at %s", ledger.Branch, snap.Tip())
	return printPurged(h, purged)
}

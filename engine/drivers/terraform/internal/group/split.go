package group

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/drivers/exec"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/layout"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/safefile"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/sandbox"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/secrets"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/statelock"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/tfjson"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/tfoutput"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/unpushed"
	"github.com/chant-bot/chant/engine/plans/terraform/states"
	"github.com/chant-bot/chant/engine/report"
	"github.com/chant-bot/chant/engine/run"
)

// ending is how an apply ended, as far as it was seen.
type ending struct {
	res         *tfoutput.ApplyResult // nil: nobody saw it
	interrupted error                 // why it was asked to end
	// errored is the joined state where it could not be written to its place, and unread
	// why that can't be told.
	errored digest.Value
	unread  error
}

// settle gives every member its part of the joined state, and says how each ended.
// What applied stays applied, so it goes on when ctx has ended meanwhile.
func (grp *group) settle(ctx context.Context, p engine.PlannedGroup, j journaled, end ending) (engine.GroupOutcome, error) {
	ctx = context.WithoutCancel(ctx)
	grp.g.Passed(StepApplied)
	if j.Joined.IsAbsent() {
		var err error
		if j.Joined, err = grp.left(end); err != nil {
			return engine.GroupOutcome{}, grp.unreadable(err)
		}
		j.Ended = grp.ended(end)
		j.Ended.Progress = grp.progress(end)
		for _, secret := range secrets.InStateOutputs(j.Joined) { // one that the apply made was masked by nobody
			j.Ended.Said = strings.ReplaceAll(j.Ended.Said, secret, "***")
		}
		if err := grp.g.journal(p.Target).write(j); err != nil {
			return engine.GroupOutcome{}, err
		}
	}
	out, kept, err := grp.split(ctx, p, j)
	if err != nil {
		return engine.GroupOutcome{}, err
	}
	return out, grp.finish(p, j, &out, kept)
}

// left is the joined state as the apply left it.
func (grp *group) left(end ending) (digest.Value, error) {
	if end.unread != nil || !end.errored.IsAbsent() {
		return end.errored, end.unread
	}
	return grp.readState()
}

// unreadable is what people are told of a joined state that can't be given back: a tool
// that lost its power writes half of one. What was made since the last checkpoint
// is written down there alone.
func (grp *group) unreadable(why error) error {
	return engine.Tell(fmt.Errorf("the state of the group %s, in %s on the machine that applied, can't be used (%w); the members' states may lack the end of the apply, so check that file for resources created since", grp.t.Group, grp.statePath(), why))
}

// unseen is the outcome of an apply of whose end nothing is known.
func (grp *group) unseen(p engine.PlannedGroup) engine.GroupOutcome {
	out := notStarted(p, fmt.Sprintf("group %s: the outcome of the apply is unknown; plan again", grp.t.Group))
	out.Unknown = true
	for i := range out.Members {
		if out.Members[i].Status == report.OutcomeNotStarted {
			out.Members[i].Status, out.Members[i].Error = report.OutcomePartial, "its outcome is unknown"
			out.Members[i].Progress = tfoutput.UnseenProgress(grp.t.RunDir, grp.members[i].addressPrefix())
		}
	}
	return out
}

func (grp *group) ended(end ending) ended {
	if end.res == nil {
		return ended{Said: "the outcome of the apply is unknown"}
	}
	// Killed, it may have made what it did not write down: tofu writes a state every
	// 20 seconds only.
	e := ended{Seen: end.res.ExitCode < tfoutput.KilledCode, ExitCode: end.res.ExitCode}
	if e.ExitCode != 0 {
		e.Said = grp.root.TF.Failure(sandbox.Call{Args: []string{"apply"}}, end.res.Result).Error()
		if end.interrupted != nil {
			e.Said = fmt.Sprintf("interrupted (%v): %s", end.interrupted, e.Said)
		}
	}
	return e
}

func (m *member) addressPrefix() string { return "module." + m.id + "." }

func (grp *group) progress(end ending) map[string]run.Progress {
	all := map[string]run.Progress{}
	for _, m := range grp.members {
		if end.res == nil {
			all[m.id] = tfoutput.UnseenProgress(grp.t.RunDir, m.addressPrefix())
		} else {
			all[m.id] = end.res.Progress(m.addressPrefix(), end.res.ExitCode >= tfoutput.KilledCode)
		}
	}
	return all
}

// readState is the joined state as the tool left it.
func (grp *group) readState() (digest.Value, error) {
	dir, err := os.OpenRoot(grp.stateDir())
	if err != nil {
		return digest.Value{}, fmt.Errorf("reading the joined state: %w", err)
	}
	defer func() { _ = dir.Close() }()
	rel, err := filepath.Rel(grp.stateDir(), grp.statePath())
	if err != nil {
		return digest.Value{}, fmt.Errorf("reading the joined state: %w", err)
	}
	f, err := safefile.OpenRegular(dir, rel)
	if err != nil {
		return digest.Value{}, fmt.Errorf("reading the joined state: %w", err)
	}
	defer func() { _ = f.Close() }()
	text, err := safefile.ReadAtMost(f, tfjson.MaxState)
	if err != nil {
		return digest.Value{}, fmt.Errorf("reading the joined state: %w", err)
	}
	return digest.Decode(text)
}

// split pushes the parts, one member after the other. anyKept: a part is in a file.
func (grp *group) split(ctx context.Context, p engine.PlannedGroup, j journaled) (out engine.GroupOutcome, anyKept bool, err error) {
	parts, err := states.Split(j.Joined, j.joinable())
	if err != nil {
		return engine.GroupOutcome{}, false, grp.unreadable(err)
	}
	said := grp.readable(j.Ended.Said)
	out = engine.GroupOutcome{Unknown: !j.Ended.Seen, Error: said}
	for i, m := range grp.members {
		part := parts[m.id]
		one := engine.MemberOutcome{
			Member: m.Target.Member, Status: memberStatus(p.Members[i], j.Ended, m.id, j.Members[i].State, part),
			Outputs: outputsOf(part), Progress: j.Ended.Progress[m.id],
		}
		if one.Status == report.OutcomeFailed || one.Status == report.OutcomePartial {
			one.Error = said
		}
		kept, err := grp.store(ctx, m, &j.Members[i], part)
		if err != nil {
			return engine.GroupOutcome{}, false, err
		}
		if kept != "" {
			anyKept = true
			one.Status, one.Error, one.Outputs = report.OutcomePartial, kept, nil
			out.Error = strings.TrimPrefix(out.Error+"\n"+kept, "\n")
		}
		out.Members = append(out.Members, one)
		grp.g.Passed(StepPushed)
	}
	return out, anyKept, nil
}

// memberStatus is how a member ended, by what became of its changes.
func memberStatus(p engine.PlannedMember, e ended, id string, before, after digest.Value) report.OutcomeStatus {
	if p.NoChanges {
		return report.OutcomeNoChanges
	}
	if e.Seen && e.ExitCode == 0 {
		return report.OutcomeApplied
	}
	progress := states.NewProgress(before, after)
	finished, touched := 0, false
	for _, c := range p.Changes {
		switch progress.Of(c.Address) {
		case states.Finished:
			finished++
			touched = true
		case states.Unfinished:
			touched = true
		case states.Untouched:
		}
	}
	switch {
	case finished == len(p.Changes) && finished > 0:
		return report.OutcomeApplied
	case touched || !states.Same(before, after):
		return report.OutcomePartial
	case strings.Contains(e.Said, "module."+id+".") || !e.Seen:
		return report.OutcomeFailed
	}
	return report.OutcomeNotStarted
}

// outputsOf are the outputs in a state.
func outputsOf(state digest.Value) map[string]engine.Output {
	outputs := map[string]engine.Output{}
	own := state.Get("outputs")
	for i, name := range own.Keys() {
		sensitive, _ := own.At(i).Get("sensitive").Bool()
		outputs[name] = engine.Output{Value: own.At(i).Get("value"), Sensitive: sensitive}
	}
	secrets.MarkRepeats(outputs, secrets.InState(state))
	return outputs
}

// store gives a member its part, unless it has that already. If someone else has written the state, or the
// backend refuses, the part is kept in a file and told.
func (grp *group) store(ctx context.Context, m *member, own *journaledMember, part digest.Value) (kept string, err error) {
	if own.isUntouched(part) {
		return "", nil
	}
	now, err := m.w.Backend.Pull(ctx)
	// A remote backend gives a first state a lineage of its own.
	if err == nil && (states.Same(now, part) || own.State.IsAbsent() && states.SameContent(now, part)) {
		return "", nil // pushed as a checkpoint, or before a crash
	}
	if err == nil && !own.mayHave(now) {
		return grp.keep(m, own.following(digest.Value{}, part), errChangedMeanwhile)
	}
	part = own.following(now, part)
	if err == nil {
		err = m.w.Backend.Push(ctx, part.String())
	}
	if err == nil {
		return "", nil
	}
	return grp.keep(m, part, err)
}

// outcomeFile holds how a group ended once every part is stored or kept.
const outcomeFile = "outcome.json"

// finish notes the outcome, without its outputs, and ends the journal, or what of it has
// to wait: whoever the caller can't tell yet that every member has its state, which is
// the outcome's fault, and a state in a file.
func (grp *group) finish(p engine.PlannedGroup, j journaled, out *engine.GroupOutcome, kept bool) error {
	text, err := json.Marshal(out)
	if err == nil {
		err = safefile.WriteDurably(filepath.Join(grp.t.RunDir, outcomeFile), text)
	}
	if err == nil {
		rest := journaled{Group: j.Group, RunDir: j.RunDir, Memo: j.Memo, Given: !kept, Kept: kept}
		err = errors.Join(grp.g.journal(p.Target).write(rest), os.RemoveAll(grp.stateDir()), os.RemoveAll(filepath.Join(grp.t.RunDir, layout.ErroredFile)))
	}
	if err == nil && !kept {
		grp.g.Passed(StepGiven)
		if fault := grp.settled(); fault != nil {
			out.Fault = errors.Join(out.Fault, fault)
			return nil
		}
		err = grp.g.journal(p.Target).remove()
	}
	if err != nil {
		return fmt.Errorf("finishing the apply of the group %s: %w", grp.t.Group, err)
	}
	grp.g.Passed(StepDone)
	return nil
}

// endRest does what was left to do once every member had its state, or a file holds it.
func (grp *group) endRest(ctx context.Context, p engine.PlannedGroup, j journaled) error {
	if j.Kept {
		if err := grp.each(func(m *member) error {
			if err := m.w.Backend.Init(ctx, nil); err != nil {
				return err
			}
			return m.w.Guard().Check(ctx)
		}); err != nil {
			return err
		}
	}
	if err := grp.settled(); err != nil {
		return err
	}
	return grp.g.journal(p.Target).remove()
}

// RecoverGroup implements engine.Grouper. It waits for an apply that still runs;
// when ctx ends first that is left alone. Where the files of the run are gone and with
// them the joined state, the journal stays for a person: what applied is written down
// nowhere.
func (g *Grouper) RecoverGroup(ctx context.Context, p engine.PlannedGroup) (engine.GroupOutcome, bool, error) {
	j, begun, err := g.journal(p.Target).read()
	if err != nil {
		return engine.GroupOutcome{}, true, err
	}
	st, err := exec.AwaitRecovered(ctx, filepath.Join(p.Target.RunDir, layout.ApplyDir))
	notStarted := errors.Is(err, exec.ErrNotStarted) || err == nil && st.State == exec.None
	if err != nil && !notStarted {
		return engine.GroupOutcome{}, true, fmt.Errorf("recovering the apply of the group %s: %w", p.Target.Group, err)
	}
	rest := j.Given || j.Kept
	gone := notStarted && begun && !rest && !j.Unstarted && safefile.IsGone(p.File)
	if gone && j.Joined.IsAbsent() {
		return engine.GroupOutcome{}, true, engine.Tell(fmt.Errorf("the files of an apply of the group %s are missing, so its outcome is unknown; the states before it are in the journal %s", p.Target.Group, g.journal(p.Target).path))
	}
	var end ending
	if !rest && j.Joined.IsAbsent() {
		if end.errored, err = unpushed.ErroredOfGroup(p.Target.RunDir); err != nil {
			return engine.GroupOutcome{}, true, err
		}
	}
	p.Engine = g.Opener.Host.IfInstalled(ctx, p.Engine)
	grp, err := g.reopen(ctx, p, nil)
	if err != nil {
		return engine.GroupOutcome{}, true, err
	}
	defer grp.close()
	switch {
	case rest:
		if err := grp.endRest(ctx, p, j); err != nil {
			return engine.GroupOutcome{}, true, err
		}
		out, err := grp.noted(ctx, p)
		return out, true, err
	case notStarted && !gone:
		err := grp.each(func(m *member) error { return statelock.ReleaseAll(ctx, m.w.TF.Target) })
		if begun && err == nil {
			err = grp.drop(g.journal(p.Target), j)
		}
		return engine.GroupOutcome{}, false, err
	case !begun:
		out, err := grp.noted(ctx, p)
		return out, true, err
	}
	if held, err := grp.takeHolds(ctx, p); err != nil || held != nil {
		return engine.GroupOutcome{}, true, errors.Join(err, unheld(held))
	}
	if st.State == exec.Exited {
		end.res = &tfoutput.ApplyResult{Result: st.Result}
		if st.Result.ExitCode != 0 && grp.restoreRoot() == nil && grp.root.Handover.InitAsPlanned(ctx, nil) == nil {
			end.res.State = grp.root.TF.LearnAppliedSecrets(ctx)
		}
	}
	out, err := grp.settle(ctx, p, j, end)
	return out, true, errors.Join(err, grp.release(ctx))
}

// unheld is a member whose lock can't be had now: the journal stays, and the
// recovery is to be tried again.
func unheld(out *engine.GroupOutcome) error {
	if out == nil {
		return nil
	}
	return engine.Tell(errors.New(out.Error))
}

// noted is the outcome of an apply that ended, with the outputs that stand.
func (grp *group) noted(ctx context.Context, p engine.PlannedGroup) (engine.GroupOutcome, error) {
	text, err := os.ReadFile(filepath.Join(grp.t.RunDir, outcomeFile))
	if errors.Is(err, fs.ErrNotExist) {
		return grp.unseen(p), grp.each(func(m *member) error { return statelock.ReleaseAll(ctx, m.w.TF.Target) })
	}
	var out engine.GroupOutcome
	if err == nil {
		err = json.Unmarshal(text, &out)
	}
	if err != nil {
		return engine.GroupOutcome{}, fmt.Errorf("reading the outcome of the group %s: %w", grp.t.Group, err)
	}
	return out, grp.each(func(m *member) error {
		if err := statelock.ReleaseAll(ctx, m.w.TF.Target); err != nil {
			return err
		}
		if err := m.w.Backend.Init(ctx, nil); err != nil {
			return err
		}
		state, err := m.w.Backend.Pull(ctx)
		if i := m.at; i < len(out.Members) {
			out.Members[i].Outputs = outputsOf(state)
		}
		return err
	})
}

// keep saves a member's part that can't be pushed, and says so.
func (grp *group) keep(m *member, part digest.Value, why error) (string, error) {
	store := grp.g.Opener.Store()
	place, err := m.w.Backend.Place()
	if err != nil {
		return "", err
	}
	path, err := store.KeepState(m.Target, place, "", part)
	if err != nil {
		return "", err
	}
	text := why.Error()
	if _, ok := errors.AsType[*engine.Told](why); !ok {
		text = "its backend could not be reached"
	}
	return report.WithAdvice(m.Target.Member+" was applied, but its state can't be stored: "+text, store.IsKept(m.Target.Member, path)), nil
}

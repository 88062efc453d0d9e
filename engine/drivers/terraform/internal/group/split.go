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

// ending is what this process knows about the end of an apply.
type ending struct {
	// res is nil if the exit was not observed.
	res *tfoutput.ApplyResult
	// interrupted is why the apply was stopped, or nil.
	interrupted error
	// errored is the joined state, if Terraform could not write it to the backend's file. unread is the error of
	// looking for it.
	errored digest.Value
	unread  error
}

// settle gives every member its part of the joined state, and returns the outcome. It continues after ctx has
// ended, because the changes are already made.
func (grp *group) settle(ctx context.Context, p engine.PlannedGroup, j record, end ending) (engine.GroupOutcome, error) {
	ctx = context.WithoutCancel(ctx)
	grp.g.AfterStep(StepApplied)
	if j.Joined.IsAbsent() {
		var err error
		j.Joined, err = grp.finalState(end)
		if err != nil {
			return engine.GroupOutcome{}, grp.unreadable(err)
		}
		j.Ended = grp.exitRecord(end)
		j.Ended.Progress = grp.progress(end)
		for _, secret := range secrets.InStateOutputs(j.Joined) { // a secret that the apply generated is not masked yet
			j.Ended.Message = strings.ReplaceAll(j.Ended.Message, secret, "***")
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

// finalState returns the joined state after the apply.
func (grp *group) finalState(end ending) (digest.Value, error) {
	if end.unread != nil || !end.errored.IsAbsent() {
		return end.errored, end.unread
	}
	return grp.readState()
}

// unreadable returns the error for a damaged joined state, as after a power loss. That file is the only record
// of what was created since the last checkpoint.
func (grp *group) unreadable(why error) error {
	return engine.Tell(fmt.Errorf("the state of the group %s, in %s on the machine that applied, can't be used (%w); the members' states may lack the end of the apply, so check that file for resources created since", grp.t.Group, grp.statePath(), why))
}

// unknownOutcome returns the outcome of an apply whose end is not known.
func (grp *group) unknownOutcome(p engine.PlannedGroup) engine.GroupOutcome {
	out := notStarted(p, fmt.Sprintf("group %s: the outcome of the apply is unknown; plan again", grp.t.Group))
	out.Unknown = true
	for i := range out.Members {
		if out.Members[i].Status == report.OutcomeNotStarted {
			out.Members[i].Status = report.OutcomePartial
			out.Members[i].Error = "its outcome is unknown"
			out.Members[i].Progress = tfoutput.UnseenProgress(grp.t.RunDir, grp.members[i].addressPrefix())
		}
	}
	return out
}

func (grp *group) exitRecord(end ending) exitRecord {
	if end.res == nil {
		return exitRecord{Message: "the outcome of the apply is unknown"}
	}
	// A killed apply may have created resources that are not in the state, which OpenTofu writes only
	// every 20 seconds.
	e := exitRecord{Seen: end.res.ExitCode < tfoutput.KilledCode, ExitCode: end.res.ExitCode}
	if e.ExitCode != 0 {
		e.Message = grp.root.TF.Failure(sandbox.Call{Args: []string{"apply"}}, end.res.Result).Error()
		if end.interrupted != nil {
			e.Message = fmt.Sprintf("interrupted (%v): %s", end.interrupted, e.Message)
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

// readState reads the joined state from its file.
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

// split pushes each member's part of the joined state, in order. anyKept reports that a part could only be saved
// in a file.
func (grp *group) split(ctx context.Context, p engine.PlannedGroup, j record) (out engine.GroupOutcome, anyKept bool, err error) {
	parts, err := states.Split(j.Joined, j.joinable())
	if err != nil {
		return engine.GroupOutcome{}, false, grp.unreadable(err)
	}
	said := grp.withMemberNames(j.Ended.Message)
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
			one.Status = report.OutcomePartial
			one.Error = kept
			one.Outputs = nil
			out.Error = strings.TrimPrefix(out.Error+"\n"+kept, "\n")
		}
		out.Members = append(out.Members, one)
		grp.g.AfterStep(StepPushed)
	}
	return out, anyKept, nil
}

// memberStatus returns a member's status, by which of its planned changes reached the state.
func memberStatus(p engine.PlannedMember, e exitRecord, id string, before, after digest.Value) report.OutcomeStatus {
	if p.NoChanges {
		return report.OutcomeNoChanges
	}
	if e.Seen && e.ExitCode == 0 {
		return report.OutcomeApplied
	}
	progress := states.NewProgress(before, after)
	finished := 0
	touched := false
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
	case strings.Contains(e.Message, "module."+id+".") || !e.Seen:
		return report.OutcomeFailed
	}
	return report.OutcomeNotStarted
}

// outputsOf returns the outputs in a state.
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

// store pushes a member's part, unless the backend already has it. If another writer has changed the state, or
// the push fails, it saves the part in a file and returns a message for the user.
func (grp *group) store(ctx context.Context, m *member, own *memberRecord, part digest.Value) (kept string, err error) {
	if own.isUntouched(part) {
		return "", nil
	}
	now, err := m.w.Backend.Pull(ctx)
	if err == nil && own.isStored(now, part) {
		return "", nil // pushed as a checkpoint, or before a crash
	}
	if err == nil && !own.mayHave(now) {
		return grp.saveUnpushed(m, own.following(digest.Value{}, part), errChangedMeanwhile)
	}
	part = own.following(now, part)
	if err == nil {
		err = m.w.Backend.Push(ctx, part.String())
	}
	if err == nil {
		return "", nil
	}
	return grp.saveUnpushed(m, part, err)
}

// outcomeFile holds a group's outcome once every member's state is pushed or saved in a file.
const outcomeFile = "outcome.json"

// finish saves the outcome, without its outputs, and removes the journal. A short journal stays if a state is only in a
// file, or if the Settled callback fails. That failure becomes the outcome's Fault.
func (grp *group) finish(p engine.PlannedGroup, j record, out *engine.GroupOutcome, kept bool) error {
	text, err := json.Marshal(out)
	if err == nil {
		err = safefile.WriteDurably(filepath.Join(grp.t.RunDir, outcomeFile), text)
	}
	if err == nil {
		rest := record{Group: j.Group, RunDir: j.RunDir, Memo: j.Memo, AllPushed: !kept, SomeUnpushed: kept}
		err = errors.Join(grp.g.journal(p.Target).write(rest), os.RemoveAll(grp.stateDir()), os.RemoveAll(filepath.Join(grp.t.RunDir, layout.ErroredFile)))
	}
	if err == nil && !kept {
		grp.g.AfterStep(StepGiven)
		if fault := grp.notifySettled(); fault != nil {
			out.Fault = errors.Join(out.Fault, fault)
			return nil
		}
		err = grp.g.journal(p.Target).remove()
	}
	if err != nil {
		return fmt.Errorf("finishing the apply of the group %s: %w", grp.t.Group, err)
	}
	grp.g.AfterStep(StepDone)
	return nil
}

// finishLater removes the short journal that finish left, once no state is unpushed and the Settled callback has
// succeeded.
func (grp *group) finishLater(ctx context.Context, p engine.PlannedGroup, j record) error {
	if j.SomeUnpushed {
		if err := grp.each(func(m *member) error {
			if err := m.w.Backend.Init(ctx, nil); err != nil {
				return err
			}
			return m.w.Guard().Check(ctx)
		}); err != nil {
			return err
		}
	}
	if err := grp.notifySettled(); err != nil {
		return err
	}
	return grp.g.journal(p.Target).remove()
}

// RecoverGroup implements engine.Grouper. It waits for an apply that is still running, and leaves it running if
// ctx ends first. If the run's files are gone and the journal has no joined state, it keeps the journal for the
// user, because nothing records what was applied.
func (g *Grouper) RecoverGroup(ctx context.Context, p engine.PlannedGroup) (engine.GroupOutcome, bool, error) {
	j, begun, err := g.journal(p.Target).read()
	if err != nil {
		return engine.GroupOutcome{}, true, err
	}
	st, err := exec.AwaitRecovered(ctx, filepath.Join(p.Target.RunDir, layout.ApplyDir))
	noSupervisor := err == nil && st.State == exec.None
	notStarted := noSupervisor || errors.Is(err, exec.ErrNotStarted)
	if err != nil && !notStarted {
		return engine.GroupOutcome{}, true, fmt.Errorf("recovering the apply of the group %s: %w", p.Target.Group, err)
	}
	statesHandled := j.AllPushed || j.SomeUnpushed
	mayHaveApplied := begun && !statesHandled && !j.Unstarted
	// Without the run's files, an apply that ran looks like one that never started.
	gone := notStarted && mayHaveApplied && safefile.IsMissing(p.File)
	if gone && j.Joined.IsAbsent() {
		return engine.GroupOutcome{}, true, engine.Tell(fmt.Errorf("the files of an apply of the group %s are missing, so its outcome is unknown; the states before it are in the journal %s", p.Target.Group, g.journal(p.Target).path))
	}
	var end ending
	if !statesHandled && j.Joined.IsAbsent() {
		end.errored, err = unpushed.ErroredOfGroup(p.Target.RunDir)
		if err != nil {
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
	case statesHandled:
		if err := grp.finishLater(ctx, p, j); err != nil {
			return engine.GroupOutcome{}, true, err
		}
		out, err := grp.savedOutcome(ctx, p)
		return out, true, err
	case notStarted && !gone:
		err := grp.each(func(m *member) error { return statelock.ReleaseAll(ctx, m.w.TF.Target) })
		if begun && err == nil {
			err = grp.drop(g.journal(p.Target), j)
		}
		return engine.GroupOutcome{}, false, err
	case !begun:
		out, err := grp.savedOutcome(ctx, p)
		return out, true, err
	}
	if held, err := grp.takeHolds(ctx, p); err != nil || held != nil {
		return engine.GroupOutcome{}, true, errors.Join(err, lockError(held))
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

// lockError returns the error of a recovery that could not lock a member. The journal stays, so it can be tried
// again.
func lockError(out *engine.GroupOutcome) error {
	if out == nil {
		return nil
	}
	return engine.Tell(errors.New(out.Error))
}

// savedOutcome returns the outcome that finish saved, with the members' current outputs.
func (grp *group) savedOutcome(ctx context.Context, p engine.PlannedGroup) (engine.GroupOutcome, error) {
	text, err := os.ReadFile(filepath.Join(grp.t.RunDir, outcomeFile))
	if errors.Is(err, fs.ErrNotExist) {
		return grp.unknownOutcome(p), grp.each(func(m *member) error { return statelock.ReleaseAll(ctx, m.w.TF.Target) })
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
		if i := m.index; i < len(out.Members) {
			out.Members[i].Outputs = outputsOf(state)
		}
		return err
	})
}

// saveUnpushed saves a member's part that cannot be pushed, and returns the message for the user.
func (grp *group) saveUnpushed(m *member, part digest.Value, why error) (string, error) {
	store := grp.g.Opener.Store()
	place, err := m.w.Backend.Location()
	if err != nil {
		return "", err
	}
	path, err := store.Save(m.Target, place, "", part)
	if err != nil {
		return "", err
	}
	text := why.Error()
	if _, ok := errors.AsType[*engine.Told](why); !ok {
		text = "its backend could not be reached"
	}
	return report.WithAdvice(m.Target.Member+" was applied, but its state can't be stored: "+text, store.Advice(m.Target.Member, path)), nil
}

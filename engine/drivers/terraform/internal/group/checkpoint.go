package group

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/drivers/exec"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/tfjson"
	"github.com/chant-bot/chant/engine/plans/terraform/states"
)

// checkpointInterval is less than the 20 seconds after which Terraform stores a root's state during an apply.
const checkpointInterval = 15 * time.Second

// checkpoints records the states that were pushed to a member's backend during an apply.
type checkpoints struct {
	Count int64 `json:"count"`
	// Contents are the hashes of the states that the backend may have now.
	Contents []string `json:"contents"`
}

// keepCheckpoints stores the members' states while the apply runs, so that they survive the loss of this machine.
// It changes j until stop has returned.
func (grp *group) keepCheckpoints(ctx context.Context, j *record) (stop func()) {
	// Checkpoints do not wait for a slot of the pool, because applies may hold every slot for hours.
	ctx = exec.Unlimited(context.WithoutCancel(ctx))
	ending := make(chan struct{})
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		sent := map[string]string{}
		for {
			select {
			case <-ending:
				return
			case <-time.After(grp.g.CheckpointEvery):
				grp.checkpoint(ctx, j, sent)
			}
		}
	}()
	return func() {
		close(ending)
		<-ended
	}
}

// checkpoint pushes each member's part of the joined state that has changed. sent has, by member, the hash of the last
// part that was pushed.
func (grp *group) checkpoint(ctx context.Context, j *record, sent map[string]string) {
	joined, err := grp.readState()
	if err != nil { // Terraform may be writing it
		return
	}
	parts, err := states.Split(joined, j.joinable())
	if err != nil { // the end of the apply reports this
		return
	}
	for i, m := range grp.members {
		own := &j.Members[i]
		part := parts[m.id]
		hash := states.ContentHash(part)
		if hash == sent[m.id] || own.isUntouched(part) {
			continue
		}
		if err := grp.sendCheckpoint(ctx, m, j, part); err != nil {
			m.w.TF.Secrets.Log(grp.sink, fmt.Sprintf("The state of %s could not be stored yet. The apply continues.", m.Target.Member))
			continue
		}
		sent[m.id] = hash
		grp.g.AfterStep(StepCheckpoint)
	}
}

// sendCheckpoint pushes a member's part. It records the push in the journal first, so that recovery does not
// mistake it for another writer's.
func (grp *group) sendCheckpoint(ctx context.Context, m *member, j *record, part digest.Value) error {
	own := &j.Members[m.index]
	now, err := m.w.Backend.Pull(ctx)
	if err != nil {
		return err
	}
	if !own.mayHave(now) {
		return errChangedMeanwhile
	}
	part = own.following(now, part)
	own.Sent.Count++
	own.Sent.Contents = []string{states.ContentHash(now), states.ContentHash(part)}
	if err := grp.g.journal(grp.t).write(*j); err != nil {
		return err
	}
	if err := m.w.Backend.Push(ctx, part.String()); err != nil {
		return err
	}
	stored, err := m.w.Backend.Pull(ctx) // Terraform may have rewritten it
	if err != nil {
		return err
	}
	own.Sent.Contents = []string{states.ContentHash(stored)}
	return grp.g.journal(grp.t).write(*j)
}

var errChangedMeanwhile = engine.Tell(errors.New("its state changed during the apply, though it was locked"))

// isUntouched reports whether there is nothing to push: no checkpoint was sent, and part equals the state before
// the apply.
func (m *memberRecord) isUntouched(part digest.Value) bool {
	return m.Sent.Count == 0 && states.Same(m.State, part)
}

// mayHave reports whether a state in the backend is the one from before the apply, or a checkpoint.
func (m *memberRecord) mayHave(now digest.Value) bool {
	if m.Sent.Count > 0 {
		return slices.Contains(m.Sent.Contents, states.ContentHash(now))
	}
	before, _ := tfjson.StateDigest(m.State) // pullAll has hashed it
	after, err := tfjson.StateDigest(now)
	return err == nil && digest.Same(before, after)
}

// following returns a member's part of the state with a lineage and a serial that let it replace a checkpoint. now is the
// state in the backend, and is absent if that could not be read.
func (m *memberRecord) following(now, part digest.Value) digest.Value {
	if m.Sent.Count == 0 {
		return part
	}
	lineage := part.Get("lineage")
	if m.State.IsAbsent() && !now.IsAbsent() { // a remote backend gives a first state a lineage of its own
		lineage = now.Get("lineage")
	}
	// A backend may add one to the serial of each push.
	return states.Advance(part, lineage, 2*m.Sent.Count)
}

// isStored reports whether the state in the backend already equals a part.
func (m *memberRecord) isStored(now, part digest.Value) bool {
	if states.Same(now, part) {
		return true
	}
	// A remote backend replaces the lineage of a root's first state.
	return m.State.IsAbsent() && states.SameContent(now, part)
}

package remotestate

import (
	"context"
	"slices"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/origins"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/review"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/secrets"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/tfjson"
)

// A root's files say which of the project's outputs are secret. For any other, only the states can tell.

// pastRead is an instance of terraform_remote_state in a state file. It has the outputs as they were at the last
// apply.
type pastRead struct {
	block string
	// values has the same form as in a plan.
	values digest.Value
}

func pastReads(state digest.Value) (reads []pastRead) {
	for _, r := range tfjson.Items(state.Get("resources")) {
		if tfjson.TextAt(r, "type") != "terraform_remote_state" {
			continue
		}
		for _, instance := range tfjson.Items(r.Get("instances")) {
			stored := instance.Get("attributes")
			values := digest.ObjectOf(map[string]digest.Value{
				"backend": stored.Get("backend"), "workspace": stored.Get("workspace"),
				"config": stored.Get("config").Get("value"), "outputs": stored.Get("outputs").Get("value"),
			})
			reads = append(reads, pastRead{tfjson.StoredAddress(r), values})
		}
	}
	return reads
}

func isMarked(state digest.Value, output string) bool {
	return tfjson.AnyTrue(state.Get("outputs").Get(output).Get("sensitive"))
}

// PastSecrets returns the sensitive outputs that a root read at its last apply. Its resources may still have
// these values after a rotation, or after the data source was removed.
func (rr *Reader) PastSecrets(ctx context.Context, own digest.Value) (found []secrets.Secret) {
	for _, read := range pastReads(own) {
		outputs := read.values.Get("outputs")
		if !secrets.MayRepeat(digest.ArrayOf(tfjson.Items(outputs)...)) {
			continue
		}
		state := rr.remoteState(ctx, read.values)
		for i, name := range outputs.Keys() {
			if isMarked(state, name) {
				found = append(found, secrets.FromTexts(read.block, secrets.Texts(secrets.AllIn(outputs.At(i))))...)
			}
		}
	}
	return found
}

// maxHops bounds the states through which a value is followed. Beyond that, it counts as secret.
const maxHops = 8

// isSecretOutput reports whether an output is sensitive, or repeats one that is. If its state cannot be read, it
// counts as secret.
func (rr *Reader) isSecretOutput(ctx context.Context, read digest.Value, output string, hops int) bool {
	state := rr.remoteState(ctx, read)
	if state.IsAbsent() || isMarked(state, output) || hops == maxHops {
		return true
	}
	return rr.passesOnSecret(ctx, state, read.Get("outputs").Get(output), hops)
}

// passesOnSecret reports whether a value of a state repeats a secret that its root has read from another one.
func (rr *Reader) passesOnSecret(ctx context.Context, state, value digest.Value, hops int) bool {
	for _, earlier := range pastReads(state) {
		outputs := earlier.values.Get("outputs")
		for i, name := range outputs.Keys() {
			repeats := len(secrets.Copies(secrets.AllIn(outputs.At(i)))(value)) > 0
			if repeats && rr.isSecretOutput(ctx, earlier.values, name, hops+1) {
				return true
			}
		}
	}
	return false
}

// WithStateSecrets reads the remote states of a root to learn which of their outputs are secret, and adds that to f.
// reads reports that the root uses such a secret, or may have in a block that was removed. own is the root's state.
func (rr *Reader) WithStateSecrets(ctx context.Context, f review.Inflow, own digest.Value) (_ review.Inflow, reads bool) {
	found := map[origins.Input]bool{}
	project := f
	f.Outputs = slices.Clone(f.Outputs)
	classify := func(block string, read digest.Value) (hasSecret bool) {
		for _, output := range read.Get("outputs").Keys() {
			secret := rr.isSecretIn(ctx, project, block, read, output)
			f.Outputs = withSecrecy(f.Outputs, block, output, secret)
			if secret {
				hasSecret = true
				found[origins.Input{State: block, Output: output}] = true
				found[origins.Input{State: block}] = true
			}
		}
		return hasSecret
	}
	for block, instances := range f.Reads {
		for _, read := range instances {
			classify(block, read)
		}
	}
	for _, read := range pastReads(own) {
		if f.Reads[read.block] == nil && classify(read.block, read.values) {
			reads = true
		}
	}
	if reads || len(found) == 0 {
		return f, reads
	}
	return f, f.Config() == nil || f.Config().Derived(func(in origins.Input) bool { return found[in] }).Any()
}

// isSecretIn reports whether a state shows an output to be secret. It reads no state if the project's
// configuration already decides that.
func (rr *Reader) isSecretIn(ctx context.Context, project review.Inflow, block string, read digest.Value, output string) bool {
	secrecy, known := project.SecrecyOf(block, output)
	value := read.Get("outputs").Get(output)
	switch {
	case !known:
		return rr.isSecretOutput(ctx, read, output, 0)
	case secrecy == engine.MaybeSecret && secrets.MayRepeat(value):
		return rr.passesOnSecret(ctx, rr.remoteState(ctx, read), value, 0)
	}
	return false
}

// withSecrecy adds an output of a remote state to all if it is missing, and marks it if secret is set. It never removes
// that mark.
func withSecrecy(all []engine.Received, block, output string, secret bool) []engine.Received {
	i := slices.IndexFunc(all, func(r engine.Received) bool { return r.State == block && r.Output == output })
	if i < 0 {
		i = len(all)
		all = append(all, engine.Received{State: block, Output: output})
	}
	if secret {
		all[i].Secrecy = engine.Secret
	}
	return all
}

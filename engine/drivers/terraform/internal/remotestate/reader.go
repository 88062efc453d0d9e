// Package remotestate reads the states behind a root's terraform_remote_state data sources. They show which
// outputs are sensitive, and whether one has changed since the plan.
package remotestate

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"

	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/safefile"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/sandbox"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/secrets"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/tfjson"
)

// Reader reads the states behind one root's terraform_remote_state data sources.
type Reader struct {
	tf *sandbox.Runner
	// states are cached by sourceOf, because several modules may read one.
	states map[string]digest.Value
}

// NewReader returns a reader that runs commands with a root's credentials.
func NewReader(tf *sandbox.Runner) *Reader {
	return &Reader{tf: tf, states: map[string]digest.Value{}}
}

// RemoteSecrets returns the secrets in the outputs that a plan has read through terraform_remote_state. The data
// source drops their sensitive marks, so it reads the states themselves.
func (rr *Reader) RemoteSecrets(ctx context.Context, plan digest.Value) (found []secrets.Secret) {
	bySource := map[string][]string{}
	for _, r := range secrets.Resources(plan.Get("prior_state").Get("values").Get("root_module")) {
		read := r.Get("values")
		if kind, _ := r.Get("type").Text(); kind != "terraform_remote_state" || !secrets.MayRepeat(digest.ArrayOf(tfjson.Items(read.Get("outputs"))...)) {
			continue
		}
		address, _ := r.Get("address").Text()
		source := sourceOf(read)
		if _, known := bySource[source]; !known {
			state := rr.remoteState(ctx, read)
			if state.IsAbsent() {
				rr.tf.Warnings = append(rr.tf.Warnings, sandbox.Warning{Address: address, Text: "chant could not read which outputs of " + address + " are sensitive. Let the plan credentials read that state."})
			}
			bySource[source] = secrets.Copies(secrets.InState(state))(read.Get("outputs"))
		}
		found = append(found, secrets.FromTexts(address, bySource[source])...)
	}
	return found
}

func sourceOf(read digest.Value) string {
	return digest.ArrayOf(read.Get("backend"), read.Get("config"), read.Get("workspace")).String()
}

// remoteState returns the state behind a data source, or an absent value if it cannot be read.
func (rr *Reader) remoteState(ctx context.Context, read digest.Value) digest.Value {
	source := sourceOf(read)
	if _, pulled := rr.states[source]; !pulled {
		rr.states[source], _ = rr.pullRemote(ctx, read)
	}
	return rr.states[source]
}

// IsPlainOutput reports whether a remote state proves that an output is not secret. It does not if that state
// reads others, because the output may repeat one of their secrets.
func (rr *Reader) IsPlainOutput(ctx context.Context, read digest.Value, output string) bool {
	state := rr.remoteState(ctx, read)
	readsOthers := slices.ContainsFunc(tfjson.Items(state.Get("resources")), func(r digest.Value) bool { return tfjson.TextAt(r, "type") == "terraform_remote_state" })
	stored := state.Get("outputs").Get(output)
	isDefault := stored.IsAbsent() && !read.Get("outputs").Get(output).IsNull()
	if state.IsAbsent() || readsOthers || isDefault || tfjson.AnyTrue(stored.Get("sensitive")) {
		return false
	}
	return len(secrets.Copies(secrets.InState(state))(read.Get("outputs").Get(output))) == 0
}

// pullRemote reads the state behind a terraform_remote_state data source, in a directory that has only its backend.
func (rr *Reader) pullRemote(ctx context.Context, read digest.Value) (digest.Value, error) {
	const dir = "remote-state"
	backend, _ := read.Get("backend").Text()
	workspace, _ := read.Get("workspace").Text()
	config := rr.withAbsoluteFiles(read.Get("config"))
	for _, key := range []string{backend, "backend", "terraform"} {
		config = digest.ObjectOf(map[string]digest.Value{key: config})
	}
	file := filepath.Join(dir, "backend.tf.json")
	if err := errors.Join(rr.tf.Private.RemoveAll(dir), rr.tf.Private.Mkdir(dir, 0o755), rr.tf.Private.WriteFile(file, []byte(config.String()), 0o644), safefile.InheritOwner(rr.tf.Private, dir, file)); err != nil {
		return digest.Value{}, err
	}
	at := filepath.Join(rr.tf.Scratch, dir)
	c := sandbox.Call{Unmasked: true, Env: []string{"TF_WORKSPACE=" + cmp.Or(workspace, "default")}}
	// This init may fail, because it cannot install the state's providers. It has set up the backend by then, which is
	// all that the pull needs.
	c.Args = []string{"-chdir=" + at, "init", "-input=false", "-no-color", "-lock=false", "-plugin-dir=" + at}
	if _, err := rr.tf.Run(ctx, c); err != nil {
		return digest.Value{}, err
	}
	c.Args = []string{"-chdir=" + at, "state", "pull"}
	res, err := rr.tf.Run(ctx, c)
	if err == nil && res.ExitCode != 0 {
		err = fmt.Errorf("state pull exited with %d", res.ExitCode)
	}
	if err != nil {
		return digest.Value{}, err
	}
	return digest.Decode(res.Stdout)
}

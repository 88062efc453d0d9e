package terraform

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"path/filepath"
	"slices"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/secrets"
)

// An output loses its marks on the way to another root, so only its own state says which parts are secret.

// markRepeatsOfState is markRepeats with the secrets of the stored state, which it reads only if it has to.
func (w *workdir) markRepeatsOfState(ctx context.Context, outputs map[string]engine.Output) {
	mayRepeat := func(o engine.Output) bool { return !o.Sensitive && secrets.MayRepeat(o.Value) }
	if w.tf.live() || !slices.ContainsFunc(slices.Collect(maps.Values(outputs)), mayRepeat) {
		return
	}
	state, _ := w.backend.pull(ctx) // some credentials can read only the outputs
	markRepeats(outputs, secrets.InState(state))
}

// markRepeats sets the Repeats of some outputs.
func markRepeats(outputs map[string]engine.Output, known []secrets.Secret) {
	copies := secrets.Copies(known)
	for name, o := range outputs {
		if o.Sensitive {
			continue
		}
		if texts := copies(o.Value); len(texts) > 0 {
			o.Repeats = arrayOfTexts(texts)
			outputs[name] = o
		}
	}
}

func arrayOfTexts(texts []string) digest.Value {
	items := make([]digest.Value, len(texts))
	for i, text := range texts {
		items[i] = digest.StringOf(text)
	}
	return digest.ArrayOf(items...)
}

// repeatsFor returns the secrets in the unmarked outputs that chant passes to a root.
func repeatsFor(t engine.Target) (repeats []string) {
	arrays := slices.Clone(t.Repeats)
	for _, outputs := range t.Upstream {
		for _, o := range outputs {
			arrays = append(arrays, o.Repeats)
		}
	}
	for _, array := range arrays {
		for _, item := range itemsOf(array) {
			text, _ := item.Text()
			repeats = append(repeats, text)
		}
	}
	return repeats
}

func asSecrets(address string, texts []string) []secrets.Secret {
	all := make([]secrets.Secret, len(texts))
	for i, text := range texts {
		all[i] = secrets.Secret{Address: address, Text: text}
	}
	return all
}

// remoteSecrets returns the secrets in the outputs that a plan has read through terraform_remote_state.
func (rr *remoteReader) remoteSecrets(ctx context.Context, plan digest.Value) (found []secrets.Secret) {
	bySource := map[string][]string{}
	for _, r := range secrets.Resources(plan.Get("prior_state").Get("values").Get("root_module")) {
		read := r.Get("values")
		if kind, _ := r.Get("type").Text(); kind != "terraform_remote_state" || !secrets.MayRepeat(digest.ArrayOf(itemsOf(read.Get("outputs"))...)) {
			continue
		}
		address, _ := r.Get("address").Text()
		source := sourceOf(read)
		if _, known := bySource[source]; !known {
			state := rr.remoteState(ctx, read)
			if state.IsAbsent() {
				rr.tf.warnings = append(rr.tf.warnings, warning{address: address, text: "chant could not read which outputs of " + address + " are sensitive. Let the plan credentials read that state."})
			}
			bySource[source] = secrets.Copies(secrets.InState(state))(read.Get("outputs"))
		}
		found = append(found, asSecrets(address, bySource[source])...)
	}
	return found
}

// remoteReader reads the states behind one root's terraform_remote_state data sources.
type remoteReader struct {
	tf *runner
	// states are cached by sourceOf, because several modules may read one.
	states map[string]digest.Value
}

func newRemoteReader(tf *runner) *remoteReader {
	return &remoteReader{tf: tf, states: map[string]digest.Value{}}
}

func sourceOf(read digest.Value) string {
	return digest.ArrayOf(read.Get("backend"), read.Get("config"), read.Get("workspace")).String()
}

// remoteState returns an absent value if the state cannot be read.
func (rr *remoteReader) remoteState(ctx context.Context, read digest.Value) digest.Value {
	source := sourceOf(read)
	if _, pulled := rr.states[source]; !pulled {
		rr.states[source], _ = rr.pullRemote(ctx, read)
	}
	return rr.states[source]
}

// isPlainOutput reports whether a remote state shows that an output is no secret. If its root reads other states,
// one may have lost its mark on the way.
func (rr *remoteReader) isPlainOutput(ctx context.Context, read digest.Value, output string) bool {
	state := rr.remoteState(ctx, read)
	readsOthers := slices.ContainsFunc(itemsOf(state.Get("resources")), func(r digest.Value) bool { return textAt(r, "type") == "terraform_remote_state" })
	stored := state.Get("outputs").Get(output)
	isDefault := stored.IsAbsent() && !read.Get("outputs").Get(output).IsNull()
	if state.IsAbsent() || readsOthers || isDefault || anyTrue(stored.Get("sensitive")) {
		return false
	}
	return len(secrets.Copies(secrets.InState(state))(read.Get("outputs").Get(output))) == 0
}

// pullRemote reads the state behind a terraform_remote_state data source, in a directory that has only its backend.
func (rr *remoteReader) pullRemote(ctx context.Context, read digest.Value) (digest.Value, error) {
	const dir = "remote-state"
	backend, _ := read.Get("backend").Text()
	workspace, _ := read.Get("workspace").Text()
	config := rr.withAbsoluteFiles(read.Get("config"))
	for _, key := range []string{backend, "backend", "terraform"} {
		config = digest.ObjectOf(map[string]digest.Value{key: config})
	}
	file := filepath.Join(dir, "backend.tf.json")
	if err := errors.Join(rr.tf.private.RemoveAll(dir), rr.tf.private.Mkdir(dir, 0o755), rr.tf.private.WriteFile(file, []byte(config.String()), 0o644), ownAsAround(rr.tf.private, dir, file)); err != nil {
		return digest.Value{}, err
	}
	at := filepath.Join(rr.tf.scratch, dir)
	c := call{exact: true, env: []string{"TF_WORKSPACE=" + cmp.Or(workspace, "default")}}
	// init fails once it has set up the backend, because it may not install the state's providers.
	c.args = []string{"-chdir=" + at, "init", "-input=false", "-no-color", "-lock=false", "-plugin-dir=" + at}
	if _, err := rr.tf.run(ctx, c); err != nil {
		return digest.Value{}, err
	}
	c.args = []string{"-chdir=" + at, "state", "pull"}
	res, err := rr.tf.run(ctx, c)
	if err == nil && res.ExitCode != 0 {
		err = fmt.Errorf("state pull exited with %d", res.ExitCode)
	}
	if err != nil {
		return digest.Value{}, err
	}
	return digest.Decode(res.Stdout)
}

package terraform

import (
	"archive/zip"
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/drivers/exec"
	"github.com/chant-bot/chant/engine/drivers/terraform/composed"
	"github.com/chant-bot/chant/engine/plans/terraform/states"
)

var _ engine.StateChecker = (*Driver)(nil)

// remoteRead is one instance of a terraform_remote_state data source, as a state records it.
type remoteRead struct {
	address    string
	attributes digest.Value
}

// dynamic returns an attribute that the state stores together with its type.
func (r remoteRead) dynamic(name string) digest.Value { return r.attributes.Get(name).Get("value") }

const remoteStateAddress = "data.terraform_remote_state."

// StaleOutputs implements engine.StateChecker. It cannot check a root that uses OpenTofu's
// encryption, and reports nothing for one.
func (d *Driver) StaleOutputs(ctx context.Context, c engine.StateCheck) ([]engine.StaleOutput, error) {
	prefix := ""
	if c.Position > 0 {
		prefix = fmt.Sprintf("module.m%d.", c.Position)
	}
	planned, err := plannedReads(c.Plan.File, prefix)
	if err != nil || len(planned) == 0 {
		return nil, err
	}
	t, err := c.Target()
	if err != nil {
		return nil, err
	}
	w, err := d.opener.open(ctx, t)
	if err != nil {
		return nil, err
	}
	defer w.close()
	config, _ := composed.ReadConfig(w.tf.base.FS(), []composed.Module{{Path: filepath.ToSlash(w.tf.rel), Root: true}}, w.tf.planner)
	if config.Encryption {
		return nil, nil
	}
	current, err := w.remotes.readAgain(ctx, planned)
	if err != nil {
		return nil, fmt.Errorf("checking the remote states that root %s reads: %w", t.Root.Name, err)
	}
	var stale []engine.StaleOutput
	for i, read := range planned {
		then, now := read.dynamic("outputs"), current[remoteStateAddress+"s"+strconv.Itoa(i)]
		for _, name := range slices.Concat(then.Keys(), now.Keys()) {
			output := engine.StaleOutput{Address: read.address, Output: name}
			if then.Get(name).String() != now.Get(name).String() && !slices.Contains(stale, output) {
				stale = append(stale, output)
			}
		}
	}
	return stale, nil
}

// plannedReads uses the state inside the saved plan, because the plan's JSON is not stored
// and has its credentials masked.
func plannedReads(file, prefix string) ([]remoteRead, error) {
	plan, err := zip.OpenReader(file)
	if errors.Is(err, zip.ErrFormat) { // encrypted
		return nil, nil
	}
	if err != nil {
		return nil, fmt.Errorf("opening the saved plan: %w", err)
	}
	defer func() { _ = plan.Close() }()
	state, err := plan.Open("tfstate")
	if err != nil {
		return nil, errors.New("the saved plan contains no state")
	}
	defer state.Close()
	return remoteReads(state, prefix)
}

// remoteReads returns the reads whose address starts with prefix, without it.
func remoteReads(state io.Reader, prefix string) ([]remoteRead, error) {
	text, err := readAtMost(state, maxState)
	if err != nil {
		return nil, err
	}
	v, err := digest.Decode(text)
	if err != nil {
		return nil, err
	}
	var reads []remoteRead
	resources := v.Get("resources")
	for i := range resources.Len() {
		r, instances := plainTexts(resources.At(i)), resources.At(i).Get("instances")
		module, within := strings.CutPrefix(strings.TrimPrefix(states.WithoutKeys(r["module"])+".", "."), prefix)
		if !within || r["mode"]+"."+r["type"]+"." != remoteStateAddress {
			continue
		}
		for k := range instances.Len() {
			reads = append(reads, remoteRead{module + remoteStateAddress + r["name"], instances.At(k).Get("attributes")})
		}
	}
	return reads, nil
}

// readAgain applies a scratch configuration that has only these data sources, named s0, s1
// and so on. It needs no init and no provider. The result is their outputs by address.
func (rr *remoteReader) readAgain(ctx context.Context, reads []remoteRead) (map[string]digest.Value, error) {
	var config strings.Builder
	values := make([]digest.Value, len(reads))
	config.WriteString("locals {\n  reads = jsondecode(file(\"reads.json\"))\n}\n")
	for i, read := range reads {
		values[i] = digest.ObjectOf(map[string]digest.Value{
			"backend": read.attributes.Get("backend"), "workspace": read.attributes.Get("workspace"),
			"config": rr.withAbsoluteFiles(read.dynamic("config")), "defaults": read.dynamic("defaults"),
		})
		fmt.Fprintf(&config, "data \"terraform_remote_state\" \"s%d\" {\n", i)
		for _, name := range values[i].Keys() {
			fmt.Fprintf(&config, "  %s = local.reads[%d].%[1]s\n", name, i)
		}
		config.WriteString("}\n")
	}
	if err := errors.Join(
		rr.tf.private.WriteFile("main.tf", []byte(config.String()), 0o644),
		rr.tf.private.WriteFile("reads.json", []byte(digest.ArrayOf(values...).String()), 0o644),
	); err != nil {
		return nil, err
	}
	// The state is pulled because TF_ENCRYPTION may encrypt its file.
	var res exec.Result
	var err error
	for _, args := range [][]string{{"apply", "-auto-approve", "-input=false", "-no-color"}, {"state", "pull"}} {
		if res, err = rr.tf.run(ctx, call{args: append([]string{"-chdir=" + rr.tf.scratch}, args...), noWorkspace: true, exact: true}); err != nil {
			return nil, err
		}
		if res.ExitCode != 0 {
			return nil, rr.tf.failure(call{args: []string{"refresh"}}, exec.Result{ExitCode: res.ExitCode, Stderr: res.Stderr})
		}
	}
	again, err := remoteReads(bytes.NewReader(res.Stdout), "")
	outputs := map[string]digest.Value{}
	for _, read := range again {
		outputs[read.address] = read.dynamic("outputs")
	}
	return outputs, err
}

// fileSetting matches the backend settings that can name a file relative to the root.
var fileSetting = regexp.MustCompile(`(credentials|files?|paths?|bundle|workspace_dir)$`)

func (rr *remoteReader) withAbsoluteFiles(config digest.Value) digest.Value {
	settings := map[string]digest.Value{}
	for _, key := range config.Keys() {
		if settings[key] = config.Get(key); fileSetting.MatchString(key) {
			settings[key] = rr.absoluteFiles(settings[key])
		}
	}
	return digest.ObjectOf(settings)
}

func (rr *remoteReader) absoluteFiles(v digest.Value) digest.Value {
	if v.Kind() == digest.Array {
		items := make([]digest.Value, v.Len())
		for i := range items {
			items[i] = rr.absoluteFiles(v.At(i))
		}
		return digest.ArrayOf(items...)
	}
	name, _ := v.Text()
	if _, err := rr.tf.base.Stat(filepath.Join(rr.tf.rel, name)); err != nil || name == "" || filepath.IsAbs(name) {
		return v
	}
	if rr.tf.cfg.Wall.Mounts() {
		return digest.StringOf(filepath.Join(rr.tf.top(), rr.tf.rel, name))
	}
	return digest.StringOf(filepath.Join(rr.tf.dir, name))
}

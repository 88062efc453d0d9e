package remotestate

import (
	"archive/zip"
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"regexp"
	"strings"

	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/drivers/exec"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/safefile"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/sandbox"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/tfjson"
	"github.com/chant-bot/chant/engine/plans/terraform/states"
)

// Read is one instance of a terraform_remote_state data source, as a state records it.
type Read struct {
	Address    string
	Attributes digest.Value
}

// Dynamic returns an attribute that the state stores together with its type.
func (r Read) Dynamic(name string) digest.Value { return r.Attributes.Get(name).Get("value") }

// PlannedReads returns the remote states that a saved plan has read. It uses the state inside the plan file,
// because the plan's JSON is not stored and has its credentials masked.
func PlannedReads(file, prefix string) ([]Read, error) {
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

// remoteReads returns the terraform_remote_state instances in a state whose address starts with prefix, and removes the
// prefix from their addresses.
func remoteReads(state io.Reader, prefix string) ([]Read, error) {
	text, err := safefile.ReadAtMost(state, tfjson.MaxState)
	if err != nil {
		return nil, err
	}
	v, err := digest.Decode(text)
	if err != nil {
		return nil, err
	}
	var reads []Read
	resources := v.Get("resources")
	for i := range resources.Len() {
		r := tfjson.PlainTexts(resources.At(i))
		instances := resources.At(i).Get("instances")
		module, within := strings.CutPrefix(strings.TrimPrefix(states.WithoutKeys(r["module"])+".", "."), prefix)
		if !within || r["mode"]+"."+r["type"]+"." != tfjson.RemoteStateAddress {
			continue
		}
		for k := range instances.Len() {
			reads = append(reads, Read{module + tfjson.RemoteStateAddress + r["name"], instances.At(k).Get("attributes")})
		}
	}
	return reads, nil
}

// ReadAgain applies a scratch configuration that has only these data sources, named s0, s1
// and so on. It needs no init and no provider. The result is their outputs by address.
func (rr *Reader) ReadAgain(ctx context.Context, reads []Read) (map[string]digest.Value, error) {
	var config strings.Builder
	values := make([]digest.Value, len(reads))
	config.WriteString("locals {\n  reads = jsondecode(file(\"reads.json\"))\n}\n")
	for i, read := range reads {
		values[i] = digest.ObjectOf(map[string]digest.Value{
			"backend": read.Attributes.Get("backend"), "workspace": read.Attributes.Get("workspace"),
			"config": rr.withAbsoluteFiles(read.Dynamic("config")), "defaults": read.Dynamic("defaults"),
		})
		fmt.Fprintf(&config, "data \"terraform_remote_state\" \"s%d\" {\n", i)
		for _, name := range values[i].Keys() {
			fmt.Fprintf(&config, "  %s = local.reads[%d].%[1]s\n", name, i)
		}
		config.WriteString("}\n")
	}
	if err := errors.Join(
		rr.tf.Private.WriteFile("main.tf", []byte(config.String()), 0o644),
		rr.tf.Private.WriteFile("reads.json", []byte(digest.ArrayOf(values...).String()), 0o644),
	); err != nil {
		return nil, err
	}
	// The state is pulled because TF_ENCRYPTION may encrypt its file.
	var res exec.Result
	var err error
	for _, args := range [][]string{{"apply", "-auto-approve", "-input=false", "-no-color"}, {"state", "pull"}} {
		if res, err = rr.tf.Run(ctx, sandbox.Call{Args: append([]string{"-chdir=" + rr.tf.Scratch}, args...), NoWorkspace: true, Unmasked: true}); err != nil {
			return nil, err
		}
		if res.ExitCode != 0 {
			return nil, rr.tf.Failure(sandbox.Call{Args: []string{"refresh"}}, exec.Result{ExitCode: res.ExitCode, Stderr: res.Stderr})
		}
	}
	again, err := remoteReads(bytes.NewReader(res.Stdout), "")
	outputs := map[string]digest.Value{}
	for _, read := range again {
		outputs[read.Address] = read.Dynamic("outputs")
	}
	return outputs, err
}

// fileSetting matches the backend settings that can name a file relative to the root.
var fileSetting = regexp.MustCompile(`(credentials|files?|paths?|bundle|workspace_dir)$`)

func (rr *Reader) withAbsoluteFiles(config digest.Value) digest.Value {
	settings := map[string]digest.Value{}
	for _, key := range config.Keys() {
		if settings[key] = config.Get(key); fileSetting.MatchString(key) {
			settings[key] = rr.absoluteFiles(settings[key])
		}
	}
	return digest.ObjectOf(settings)
}

func (rr *Reader) absoluteFiles(v digest.Value) digest.Value {
	if v.Kind() == digest.Array {
		items := make([]digest.Value, v.Len())
		for i := range items {
			items[i] = rr.absoluteFiles(v.At(i))
		}
		return digest.ArrayOf(items...)
	}
	name, _ := v.Text()
	if _, err := rr.tf.Base.Stat(filepath.Join(rr.tf.Rel, name)); err != nil || name == "" || filepath.IsAbs(name) {
		return v
	}
	if rr.tf.Config.Wall.Mounts() {
		return digest.StringOf(filepath.Join(rr.tf.Top(), rr.tf.Rel, name))
	}
	return digest.StringOf(filepath.Join(rr.tf.Dir, name))
}

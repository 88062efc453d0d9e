package kindtest

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/chant-bot/chant/app/internal/kinds"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/digest"
)

// FileKind returns the test-only kind "file-put". A step writes the trimmed text of the file
// "source" (relative to the project), followed by the optional "value", to dir/[instance/]member.
// That text is its output "content". Applying fails while dir/fail-MEMBER exists.
func FileKind(dir string) kinds.Kind {
	return kinds.Kind{
		Name: "file-put", Planner: "chant", Lexicon: "file", Instances: true,
		Inputs: func(_ fs.FS, projectDir string, input map[string]digest.Value) ([]string, error) {
			source, err := sourceOf(input)
			if source == "" {
				return nil, err
			}
			return []string{path.Join(projectDir, source)}, nil
		},
		Open: func(kinds.Runtime) (kinds.Driver, error) { return fileDriver(dir), nil },
	}
}

func sourceOf(input map[string]digest.Value) (string, error) {
	for name := range input {
		if !slices.Contains([]string{"kind", "stack", "source", "value", "delete"}, name) {
			return "", engine.Tell(fmt.Errorf("file-put has no field %q", name))
		}
	}
	source, _ := input["source"].Text()
	return source, nil
}

type fileDriver string

func (d fileDriver) path(t engine.Target) string {
	return filepath.Join(string(d), t.Instance, t.Member)
}

func (d fileDriver) read(t engine.Target) (digest.Value, error) {
	data, err := os.ReadFile(d.path(t))
	if errors.Is(err, fs.ErrNotExist) {
		return digest.Value{}, nil
	}
	return digest.StringOf(string(data)), err
}

func desired(t engine.Target) (digest.Value, error) {
	source, err := sourceOf(t.Input)
	if err != nil || t.Destroy {
		return digest.Value{}, err
	}
	data, err := os.ReadFile(filepath.Join(t.ProjectDir, source))
	if err != nil {
		return digest.Value{}, engine.Tell(fmt.Errorf("cannot read the source %q", source))
	}
	value, ok := t.Input["value"].Text()
	if !ok {
		value = t.Input["value"].String()
	}
	return digest.StringOf(strings.TrimSpace(string(data)) + value), nil
}

// Plan implements kinds.Driver.
func (d fileDriver) Plan(ctx context.Context, t engine.Target, sink engine.Sink) (engine.Planned, error) {
	after, err := desired(t)
	if err != nil {
		return engine.Planned{}, err
	}
	before, readErr := d.read(t)
	if t.Destroy {
		claims, err := kinds.Claims(ctx, t)
		if err != nil {
			return engine.Planned{}, err
		}
		if claims[d.path(t)] != "" {
			after = before
		}
	}
	sum, err := digest.Of("file-put", digest.ArrayOf(before, after))
	if err := errors.Join(readErr, err, ctx.Err()); err != nil {
		return engine.Planned{}, err
	}
	change := changeset.Attribute{Path: "content", Before: before, After: after, Sensitive: len(t.Secrets) > 0}
	e := changeset.Entry{
		Member: t.Member, Planner: "chant", Lexicon: "file", Address: "file/" + t.Member, Type: "file",
		Action: changeset.Update, Attributes: []changeset.Attribute{change},
	}
	if change.Sensitive {
		e.Attributes[0] = changeset.Attribute{Path: "content", Sensitive: true}
	}
	p := engine.Planned{Target: t, Engine: "file-put 1", State: d.path(t), Moves: []string{"content"}}
	switch {
	case before.Equal(after):
		e.Action, e.Attributes, p.NoChanges, p.Moves = changeset.NoOp, nil, true, nil
	case before.IsAbsent():
		e.Action = changeset.Create
	case after.IsAbsent():
		e.Action = changeset.Delete
	}
	p.Part = changeset.Part{
		Member:  changeset.Member{Member: t.Member, Planner: e.Planner, Lexicon: e.Lexicon, Status: changeset.Planned, PlanDigest: &sum},
		Entries: []changeset.Entry{e},
	}
	kinds.BindHidden(&p, e, []changeset.Attribute{change})
	if sink != nil {
		sink(string(e.Action) + " " + e.Address)
	}
	err = kinds.SavePlan(&p, change)
	return p, err
}

// Declared implements kinds.Lister.
func (d fileDriver) Declared(_ context.Context, t engine.Target) ([]kinds.Resource, error) {
	return []kinds.Resource{{ID: d.path(t), Address: "file/" + t.Member}}, nil
}

// Apply implements kinds.Driver.
func (d fileDriver) Apply(ctx context.Context, p engine.Planned, sink engine.Sink) (engine.Outcome, error) {
	change, err := kinds.LoadPlan[changeset.Attribute](p)
	if err != nil {
		return engine.Outcome{}, err
	}
	t := p.Target
	now, err := d.read(t)
	if err != nil {
		return engine.Outcome{}, err
	}
	if !now.Equal(change.Before) {
		return engine.Outcome{Moved: true, Error: "the file of " + t.Member + " changed after the plan"}, nil
	}
	return kinds.ApplyPlan(p, func() engine.Outcome {
		if sink != nil {
			sink("writing file/" + t.Member)
		}
		if err := d.write(ctx, t, change.After); err != nil {
			return engine.Outcome{Error: err.Error()}
		}
		return engine.Outcome{Outputs: outputs(change.After, change.Sensitive)}
	})
}

func (d fileDriver) write(ctx context.Context, t engine.Target, content digest.Value) error {
	if err := context.Cause(ctx); err != nil {
		return err
	}
	if _, err := os.Stat(filepath.Join(string(d), "fail-"+t.Member)); err == nil {
		return fmt.Errorf("fail-%s exists", t.Member)
	}
	text, ok := content.Text()
	if !ok {
		return os.RemoveAll(d.path(t))
	}
	return errors.Join(os.MkdirAll(filepath.Dir(d.path(t)), 0o700), os.WriteFile(d.path(t), []byte(text), 0o600))
}

// Recover implements kinds.Driver.
func (fileDriver) Recover(_ context.Context, p engine.Planned) (engine.Outcome, bool, error) {
	return kinds.RecoverApply(p)
}

// Outputs implements kinds.Driver.
func (d fileDriver) Outputs(_ context.Context, t engine.Target) (map[string]engine.Output, error) {
	content, err := d.read(t)
	return outputs(content, false), err
}

func outputs(content digest.Value, sensitive bool) map[string]engine.Output {
	if content.IsAbsent() {
		return map[string]engine.Output{}
	}
	return map[string]engine.Output{"content": {Value: content, Sensitive: sensitive}}
}

// Package rest is the driver of the step kinds that read and write one resource at a time through a REST API.
package rest

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/chant-bot/chant/app/internal/kinds"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/drivers/declare"
)

// Spec describes a kind.
type Spec struct {
	Name, Lexicon string
	// AlsoDeployedBy is as in kinds.Kind.
	AlsoDeployedBy []string
	// Required and Optional are the step's fields, all strings. Those in Files name a file or a directory.
	Required, Optional, Files []string
	// Open parses a source. It calls no API.
	Open func(ctx context.Context, s Source, credentials Vars) (Deployment, error)
	// List names a source's resources. Its result has the secrets even after an error.
	List func(ctx context.Context, s Source, credentials Vars) (Inventory, error)
	// Check refuses a file that no fields or credentials could make usable. It may be nil.
	Check func(File) error
}

// Deployment is a step's resources. All its errors are for users.
type Deployment interface {
	// Plan reads each resource, and returns the changes in the order to make them.
	Plan(ctx context.Context) (Plan, error)
	// Outputs returns those that have a value now.
	Outputs(ctx context.Context) (map[string]engine.Output, error)
	// Secrets returns the secret texts found so far.
	Secrets() []string
}

// Plan is the state of every resource.
type Plan struct {
	Target          string // such as the endpoint and project
	Changes         []Change
	Moves, Warnings []string
	// Private says that the changes may hold a secret from the credentials.
	Private bool
	// Denied is passed to the apply as Source.Denied.
	Denied map[string]bool
}

// Change is the plan of one resource. Its attributes have their secret values.
type Change struct {
	Address, Type string
	Exists        bool
	Attributes    []changeset.Attribute
	// Declared has all fields that the source sets, changed or not.
	Declared []changeset.Attribute
	// Concealed has the paths under which any old value may be a secret.
	Concealed []string
	// Unmanaged has the paths of the fields that stay although the source does not set them.
	Unmanaged []string
	// Staying has the paths of the fields that have left the source and cannot be removed.
	Staying []string
	// Write returns when the service has finished.
	Write func(ctx context.Context) error

	deletes  bool
	identity string // of what is deleted
}

// Action returns what the change does.
func (c Change) Action() changeset.Action {
	switch {
	case c.deletes:
		return changeset.Delete
	case !c.Exists:
		return changeset.Create
	case len(c.Attributes) > 0:
		return changeset.Update
	}
	return changeset.NoOp
}

// Source is a step's fields, and the files that each names.
type Source struct {
	Fields map[string]string `json:"fields"`
	Files  map[string][]File `json:"files"`
	// Denied has what the plan credentials could not read. The apply does not read it either, or
	// its plan would differ.
	Denied map[string]bool `json:"denied,omitempty"`
	// Past is set for a plan.
	Past Past `json:"-"`
}

// File is a file of the repository, as UTF-8.
type File struct {
	Name string `json:"name"`
	Data []byte `json:"data"`
}

// Vars are the variables of a credential set.
type Vars map[string]string

// Endpoint returns the operator's endpoint. A step may only repeat it, so that a pull request
// cannot send a token elsewhere.
func (s Source) Endpoint(credentials Vars, variable, standard string) (string, error) {
	allowed := strings.TrimRight(cmp.Or(credentials[variable], standard), "/")
	if named := s.Fields["endpoint"]; named != "" && strings.TrimRight(named, "/") != allowed {
		return "", fmt.Errorf(`"endpoint" is not allowed; remove it, or have the operator set %s to it in the credentials`, variable)
	}
	return allowed, nil
}

// Kind returns the step kind.
func (s Spec) Kind() kinds.Kind {
	return kinds.Kind{
		Name: s.Name, Planner: "chant", Lexicon: s.Lexicon, AlsoDeployedBy: s.AlsoDeployedBy,
		Open:   func(kinds.Runtime) (kinds.Driver, error) { return driver{s}, nil },
		Inputs: s.inputs,
	}
}

func (s Spec) inputs(repo fs.FS, projectDir string, input map[string]digest.Value) (paths []string, err error) {
	fields, err := s.fields(projectDir, input)
	for _, field := range s.Files {
		if name := fields[field]; name != "" {
			paths = append(paths, name)
			err = cmp.Or(err, s.check(repo, name))
		}
	}
	return paths, err
}

func (s Spec) check(repo fs.FS, name string) error {
	if s.Check == nil {
		return nil
	}
	files, _ := readFiles(repo, name) // the plan reports a missing file
	for _, f := range files {
		if err := s.Check(f); err != nil {
			return err
		}
	}
	return nil
}

// fields checks the fields that are present, and makes paths relative to the repository.
func (s Spec) fields(projectDir string, input map[string]digest.Value) (map[string]string, error) {
	known, fields := slices.Concat(s.Required, s.Optional, []string{"delete", "endpoint", "stack"}), map[string]string{}
	for _, name := range slices.Sorted(maps.Keys(input)) {
		text := Text(input[name])
		switch fields[name] = text; {
		case !slices.Contains(known, name):
			return nil, fmt.Errorf("%s has no field %q; use %s", s.Name, name, strings.Join(known, ", "))
		case text == "":
			return nil, fmt.Errorf("%q must be a string that is not empty", name)
		case slices.Contains(s.Files, name):
			if fields[name] = path.Join(projectDir, text); path.IsAbs(text) || !fs.ValidPath(fields[name]) {
				return nil, fmt.Errorf("%q is outside the repository; use a path relative to the project", name)
			}
		}
	}
	_, err := kinds.Prunes(input)
	return fields, err
}

func (s Spec) source(t engine.Target) (src Source, err error) {
	projectDir, _ := filepath.Rel(t.Worktree, t.ProjectDir) // both are absolute
	src.Fields, err = s.fields(filepath.ToSlash(projectDir), t.Input)
	if err != nil {
		return src, err
	}
	for _, name := range s.Required {
		if src.Fields[name] == "" {
			return src, fmt.Errorf("%q is required; add it to the step", name)
		}
	}
	root, err := os.OpenRoot(t.Worktree)
	if err != nil {
		return src, errors.New("the checkout cannot be read; plan again")
	}
	defer root.Close()
	src.Files = map[string][]File{}
	for _, field := range s.Files {
		if name := src.Fields[field]; name != "" {
			src.Files[field], err = readFiles(root.FS(), name)
			if err != nil {
				return src, fmt.Errorf("%q: %w; commit the file, or correct the path", field, err)
			}
		}
	}
	return src, nil
}

func readFiles(repo fs.FS, top string) (files []File, err error) {
	err = fs.WalkDir(repo, top, func(name string, e fs.DirEntry, err error) error {
		if err != nil || e.IsDir() || name != top && !slices.Contains([]string{".json", ".yaml", ".yml"}, strings.ToLower(path.Ext(name))) {
			return err
		}
		data, err := declare.ReadFile(repo, name)
		files = append(files, File{name, declare.UTF8(data)})
		return err
	})
	return files, err
}

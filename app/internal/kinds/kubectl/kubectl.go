// Package kubectl is the step kind kubectl-apply. It plans Kubernetes manifests with a
// server-side dry run and applies them with server-side apply. See docs/reference/kubernetes.md.
package kubectl

import (
	"cmp"
	"context"
	"io/fs"
	"maps"
	"path"
	"regexp"
	"slices"
	"time"

	"github.com/chant-bot/chant/app/internal/kinds"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/drivers/declare"
	"github.com/chant-bot/chant/engine/project"
)

const (
	kindName = "kubectl-apply"
	planner  = "chant"
	lexicon  = "k8s"
)

// Kind returns the step kind.
func Kind() kinds.Kind {
	return kinds.Kind{
		Name: kindName, Planner: planner, Lexicon: lexicon, Inputs: inputs, Open: open,
		OwnVariables: []string{"KUBECONFIG"}, // Kubernetes authorizes a dry run as a write
	}
}

func open(rt kinds.Runtime) (kinds.Driver, error) {
	if rt.Sandbox == nil {
		return nil, userError("kubectl-apply needs a sandbox, and this program configured none; use the chant command or server")
	}
	return driver{rt}, nil
}

type driver struct{ rt kinds.Runtime }

// Outputs implements kinds.Driver. The kind has none.
func (driver) Outputs(context.Context, engine.Target) (map[string]engine.Output, error) {
	return map[string]engine.Output{}, nil
}

func inputs(repo fs.FS, projectDir string, input map[string]digest.Value) ([]string, error) {
	s, err := parseStep(input)
	if err != nil {
		return nil, err
	}
	if s.Manifest == "" { // it waits for an upstream output
		return []string{path.Clean(projectDir)}, nil
	}
	src, err := readSource(repo, projectDir, s.Manifest)
	if err != nil {
		return nil, err
	}
	if src.kustomize {
		return src.names(), nil
	}
	return []string{src.path}, nil
}

// step holds the fields of a step.
type step struct {
	Manifest string `json:"manifest"`
	Stack    string `json:"stack"`
	Context  string `json:"context"`
	Delete   string `json:"delete"`
	// TakeOver names the field managers whose fields become the step's.
	TakeOver []string `json:"takeOver,omitempty"`
	// Wait is nil if the environment decides.
	Wait    *bool  `json:"wait,omitempty"`
	Timeout string `json:"timeout,omitempty"`
}

func (s step) manager() string { return stackManager + s.Stack }

func (s step) waits(followed bool) bool {
	if s.Wait == nil {
		return followed
	}
	return *s.Wait
}

// timeout returns the step's "timeout", ten minutes by default. It is zero if the field is invalid.
func (s step) timeout() time.Duration {
	limit, _ := project.ParseDuration(cmp.Or(s.Timeout, "10m"))
	return limit
}

func parseStep(input map[string]digest.Value) (step, error) {
	s := step{Delete: "never"}
	fields := map[string]*string{"manifest": &s.Manifest, "stack": &s.Stack, "context": &s.Context, "delete": &s.Delete, "timeout": &s.Timeout}
	for _, name := range slices.Sorted(maps.Keys(input)) {
		switch field, value := fields[name], input[name]; {
		case name == "kind" || name == "noRollback":
		case name == "takeOver":
			s.TakeOver = scalars(value)
			if !value.IsAbsent() && (value.Kind() != digest.Array || len(s.TakeOver) != value.Len()) {
				return s, userError(`the field "takeOver" of kubectl-apply must be a list of field managers, such as [helm]`)
			}
		case name == "wait" && value.Kind() == digest.Bool:
			s.Wait = new(value.Equal(digest.BoolOf(true)))
		case name == "wait":
			if !value.IsAbsent() {
				return s, userError(`the field "wait" of kubectl-apply must be true or false, without quotes`)
			}
		case name == "timeout" && !value.IsAbsent() && (text(value) == "" || step{Timeout: text(value)}.timeout() == 0):
			return s, userError(`the field "timeout" of kubectl-apply must be a duration above zero, such as "90s" or "15m"`)
		case field == nil:
			return s, userError("kubectl-apply has no field %q; use manifest, stack, context, delete, takeOver, wait or timeout", name)
		case text(value) != "":
			*field = text(value)
		case !value.IsAbsent():
			return s, userError("the field %q of kubectl-apply must be a non-empty string", name)
		}
	}
	_, err := kinds.Prunes(input)
	return s, err
}

var labelValue = regexp.MustCompile(`^[A-Za-z0-9]([\w.-]{0,61}[A-Za-z0-9])?$`)

// stepOf returns the complete step of a target.
func stepOf(t engine.Target, repo fs.FS, projectDir string) (step, error) {
	s, err := parseStep(t.Input)
	if err != nil {
		return s, err
	}
	if err := refuseDefaults(s, repo, projectDir); err != nil {
		return s, err
	}
	if s.Stack == "" {
		s.Stack = t.Member
	}
	switch {
	case t.Instance != "":
		return s, userError("kubectl-apply does not support pull request environments")
	case s.Manifest == "":
		return s, userError(`kubectl-apply needs "manifest": a file, a directory or a kustomization`)
	case !labelValue.MatchString(s.Stack):
		return s, userError(`%q is not a valid Kubernetes label value; set "stack" to at most 63 letters, digits and inner dashes`, s.Stack)
	}
	return s, nil
}

// refuseDefaults rejects project-wide defaults. Ignoring them could select the wrong cluster.
func refuseDefaults(s step, repo fs.FS, projectDir string) error {
	for _, ext := range extensions {
		name := path.Join(projectDir, "chant.config"+ext)
		data, _ := declare.ReadFile(repo, name) // loading the project reports errors in this file
		docs, _ := parseDocuments(name, data)
		for _, doc := range docs {
			if s.Context == "" && doc.Get("k8s").Get("profiles").Len() > 0 {
				return userError(`%s: k8s.profiles is not supported; set "context" on the step`, name)
			}
			if s.Stack == "" && !doc.Get("ownership").Get("stack").IsNull() {
				return userError(`%s: ownership.stack is not supported; set "stack" on the step`, name)
			}
		}
	}
	return nil
}

// Package cfn is the step kind cfn-deploy, which deploys a CloudFormation stack through change
// sets. See docs/reference/cloudformation.md.
package cfn

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/chant-bot/chant/app/internal/kinds"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/drivers/declare"
)

const (
	kindName = "cfn-deploy"
	planner  = "chant"
	lexicon  = "aws"
)

// Kind returns the step kind.
func Kind() kinds.Kind {
	return kinds.Kind{
		Name: kindName, Planner: planner, Lexicon: lexicon, Inputs: inputs, Links: links,
		Open: func(kinds.Runtime) (kinds.Driver, error) { return driver{}, nil },
	}
}

type driver struct{}

// step holds the fields of a step.
type step struct {
	Stack     string `json:"stack"`
	Template  string `json:"template"`
	Region    string `json:"region"`
	Bucket    string `json:"bucket"`
	OnReplace string `json:"onReplace"`
	Role      string `json:"roleArn,omitempty"`
	Inputs    fields `json:"inputs"`
	// SecretInputs maps parameters to the names of credential variables.
	SecretInputs fields `json:"secretInputs,omitempty"`
}

func parseStep(input fields) (step, error) {
	s := step{Inputs: fieldsOf(input["inputs"])}
	texts := map[string]*string{"stack": &s.Stack, "template": &s.Template, "region": &s.Region, "templateBucket": &s.Bucket, "onReplace": &s.OnReplace, "roleArn": &s.Role}
	for _, name := range slices.Sorted(maps.Keys(input)) {
		switch v := input[name]; name {
		case "kind", "noRollback", "delete":
		case "inputs":
			if v.Kind() != digest.Object {
				return s, userError(`"inputs" must map parameter names to values`)
			}
		case "secretInputs":
			if err := s.parseSecretInputs(v); err != nil {
				return s, err
			}
		case "imageRef":
			s.Inputs["ImageRef"] = v
		case "previewChangeset", "stageGsi":
			if !v.Equal(digest.BoolOf(name == "previewChangeset")) {
				return s, userError("cfn-deploy always deploys through one change set; remove %q", name)
			}
		case "endpoint":
			return s, userError(`a step cannot set "endpoint"; ask the operator to set AWS_ENDPOINT_URL in the credentials`)
		default:
			if texts[name] == nil {
				return s, userError("cfn-deploy has no field %q; use template, stack, inputs, secretInputs, imageRef, region, templateBucket, roleArn, onReplace or delete", name)
			}
			if *texts[name] = text(v); text(v) == "" {
				return s, userError("the field %q of cfn-deploy must be a non-empty string", name)
			}
		}
	}
	if !slices.Contains([]string{"", "allow", "block"}, s.OnReplace) {
		return s, userError(`onReplace %q is not supported; use "allow" or "block", and UpdateReplacePolicy in the template for a snapshot`, s.OnReplace)
	}
	if s.Role != "" && !roleARN.MatchString(s.Role) {
		return s, userError(`"roleArn" must be the ARN of an IAM role, such as arn:aws:iam::123456789012:role/deploy`)
	}
	_, err := kinds.Prunes(input)
	return s, err
}

var stackName = regexp.MustCompile(`^[A-Za-z][A-Za-z0-9-]{0,127}$`)

func stepOf(t engine.Target) (step, error) {
	s, err := parseStep(t.Input)
	s.Stack = cmp.Or(s.Stack, t.Member)
	switch {
	case err != nil:
		return s, err
	case slices.ContainsFunc(t.Secrets, digest.StringOf(s.Stack).Equal) && !t.Input["stack"].IsAbsent():
		return s, userError(`a plan shows the stack's name; set "stack" to a value that is not sensitive`)
	case !stackName.MatchString(s.Stack) || strings.HasPrefix(s.Stack, planPrefix):
		return s, userError(`%q is not a valid stack name; set "stack" to letters, digits and dashes, starting with a letter and not with %s`, s.Stack, planPrefix)
	}
	return s, nil
}

// read returns the template's path in the repository, and its content.
func (s step) read(repo fs.FS, projectDir string) (string, []byte, error) {
	name := path.Join(projectDir, s.Template)
	data, err := declare.ReadFile(repo, name)
	if errors.As(err, new(*engine.Told)) {
		return "", nil, err
	}
	if err != nil || path.IsAbs(s.Template) {
		return "", nil, userError(`cannot read the template %q; set "template" to a committed file, relative to the project`, s.Template)
	}
	return name, data, nil
}

func inputs(repo fs.FS, projectDir string, input fields) ([]string, error) {
	s, err := parseStep(input)
	if err != nil || s.Template == "" { // it may wait for an upstream output
		return []string{path.Clean(projectDir)}, err
	}
	name, data, err := s.read(repo, projectDir)
	if err != nil {
		return nil, err
	}
	b := newBundle(repo, map[string]string{})
	if _, err := b.load(name, string(data)); errors.Is(err, errUnreadable) { // the plan reports an error inside a file
		return nil, err
	}
	return append([]string{name}, keysOf(b.files, nil)...), nil
}

func links(repo fs.FS, projectDir, member string, input fields) kinds.Links {
	known := maps.Clone(input)
	maps.DeleteFunc(known, func(name string, v value) bool { return v.IsNull() && name != "imageRef" })
	s, _ := parseStep(known)
	name, data, _ := s.read(repo, projectDir)
	t, err := newBundle(repo, map[string]string{}).load(name, string(data))
	if err != nil {
		return kinds.Links{}
	}
	s.Stack = cmp.Or(s.Stack, member)
	e := s.offline(t, t.parameterValues(s.Inputs))
	for _, name := range t.parameters().Keys() {
		if s.Inputs[name].Kind() == digest.Null || input["inputs"].Kind() == digest.Null {
			delete(e.refs, name)
		}
	}
	if input["stack"].Kind() == digest.Null {
		delete(e.refs, refStackName)
	}
	l := kinds.Links{Scope: s.Region, Exports: map[string]string{}, Sensitive: secrecyOf(t).outputs()}
	for output := range e.section(outputsKey) {
		l.Exports[s.Stack+linkSeparator+output] = output
	}
	s.visitOffline(e, "", func(prefix string, e *evaluator) {
		for _, name := range e.reads() {
			if !slices.Contains(l.Imports, name) {
				l.Imports = append(l.Imports, name)
			}
		}
		for output, v := range e.section(outputsKey) {
			if name := text(exportOf(v)); name != "" {
				l.Exports[name] = prefix + output
			}
		}
	})
	return l
}

func userError(format string, args ...any) error { return engine.Tell(fmt.Errorf(format, args...)) }

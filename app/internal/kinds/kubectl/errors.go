package kubectl

import (
	"errors"
	"fmt"
	"regexp"
	"slices"

	"github.com/chant-bot/chant/app/internal/kinds"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/drivers/exec"
)

func userError(format string, args ...any) error { return engine.Tell(fmt.Errorf(format, args...)) }

// commandError is a failure of kubectl. Its message is masked and shortened, and stderr is not.
type commandError struct {
	error
	stderr string
}

func (e commandError) Unwrap() error { return e.error }

func stderrOf(err error) string {
	failure, _ := errors.AsType[commandError](err)
	return failure.stderr
}

func (p *plan) masked(err error) error {
	if told := new(engine.Told); errors.As(err, &told) && exec.Mask(err.Error(), p.Upstream) != err.Error() {
		return kinds.Masked(exec.Mask(err.Error(), p.Upstream), err)
	}
	return err
}

var (
	missingObject = regexp.MustCompile(`\b(namespaces|serviceaccount|(cluster)?role(binding)?s?\.rbac\.authorization\.k8s\.io) "[^"]+" not found`)
	// These two capture a kind and its API version.
	missingVersion = regexp.MustCompile(`no matches for kind "(\w+)" in version "([^"]+)"`)
	missingField   = regexp.MustCompile(`; /?(\S+), Kind=(\w+)\): (?:errors:\s+)?.*field not declared in schema`)
	builtInType    = regexp.MustCompile(`^\w+(\.\w+|\.(\w+|rbac\.authorization|flowcontrol\.apiserver)\.k8s\.io)?$`)
)

// blameUpstream marks an error that says that the cluster lacks something which another step could create.
func blameUpstream(err error, types map[string]resource) error {
	stderr := withoutNoise(stderrOf(err))
	var outdated []string
	for _, match := range missingVersion.FindAllStringSubmatch(stderr, -1) {
		outdated = append(outdated, qualify(match[1], match[2]))
	}
	for _, match := range missingField.FindAllStringSubmatch(stderr, -1) {
		outdated = append(outdated, qualify(match[2], match[1]))
	}
	definedElsewhere := func(typ string) bool { return !builtInType.MatchString(typ) && types[typ].crd == "" }
	if missingObject.MatchString(stderr) || slices.ContainsFunc(outdated, definedElsewhere) {
		return userError("%w; if the name is right, %w", err, kinds.ErrNeedsUpstream)
	}
	return err
}

package kinds

import (
	"cmp"
	"context"
	"errors"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/digest"
)

// Lister is a Driver that can tell which resources a step declares. Every kind that deploys resources is one. It is
// optional, because artifacts and commands deploy none, and Terraform has a state.
//
// If a step prunes, its Plan deletes the resources that Target.Earlier declares for the same destination, and that
// neither the step nor Claims has now. With Target.Destroy, that includes all of the step's own. [StepToPlan.Plan]
// names whatever stays.
type Lister interface {
	// Declared reads the files, and asks the service only what it needs to name their resources. It ignores
	// t.Destroy and writes nothing to t.RunDir. Fields of t.Input that wait for an upstream output are absent.
	Declared(ctx context.Context, t engine.Target) ([]Resource, error)
}

// Resource is something that a step declares.
type Resource struct {
	// ID includes the destination, and is equal for every spelling of one resource. It is never shown.
	ID string
	// Address is that of its entry in a plan, with secrets masked.
	Address string
	// Exact says that the files name the destination, so that it is the same with any credentials.
	Exact bool
	// Inline says that it is a field of its parent. It is claimed, but the driver shows its removal.
	Inline bool
	// Alias is equal for one resource in two kinds. It has no destination, which they cannot compare.
	Alias string
}

// Claimant returns the step that declares the resource, from the result of Claims, or "".
func (r Resource) Claimant(claims map[string]string) string {
	return cmp.Or(claims[r.ID], claims[r.Alias])
}

// ConnectorAlias is the Alias of a Google resource, which Config Connector deploys from a Kubernetes object.
func ConnectorAlias(kind, name string) string { return "config-connector " + kind + "/" + name }

// ErrUnavailable marks an error of Declared that a later call may not have, such as a failed request.
// Any other *engine.Told means that the files or the fields are unusable.
var ErrUnavailable = errors.New("the service could not be read")

// ErrNeedsUpstream marks an error of Plan that another step's apply may fix, such as a missing namespace. If one of its
// upstreams has changes, the step is planned after they have applied.
var ErrNeedsUpstream = errors.New("create it in this step, or in a component that this one depends on")

// Prunes reads a step's field "delete", which every Lister accepts.
func Prunes(input map[string]digest.Value) (bool, error) {
	value := input["delete"]
	switch text, _ := value.Text(); {
	case value.IsAbsent(), text == "never":
		return false, nil
	case text == "owned-only":
		return true, nil
	}
	return false, engine.Tell(errors.New(`the field "delete" must be "never" or "owned-only"`))
}

// Claims maps the ID of each resource that another step declares to that step's member name. A resource of another step
// kind is under its Alias.
func Claims(ctx context.Context, t engine.Target) (map[string]string, error) {
	if t.Claimed == nil {
		return map[string]string{}, nil
	}
	return t.Claimed(ctx)
}

package terraform

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/report"
)

// The default hosts in provider addresses.
const (
	terraformHost = "registry.terraform.io/"
	tofuHost      = "registry.opentofu.org/"
)

// refuseMigration stops OpenTofu from taking over a state of Terraform, unless the repository asks for OpenTofu.
// Its first apply rewrites the providers' addresses, and Terraform then fails to install them.
func (b *stateBackend) refuseMigration(ctx context.Context) error {
	onTofu := func(address string) bool { return strings.HasPrefix(address, tofuHost) }
	selected, committed := slices.Collect(maps.Keys(b.providers.pins)), slices.Collect(maps.Keys(b.providers.committed))
	if !b.tf.defaultTofu || b.newWorkspace || !slices.ContainsFunc(selected, onTofu) || slices.ContainsFunc(committed, onTofu) {
		return nil
	}
	state, err := b.pull(ctx)
	if err != nil {
		return err
	}
	resources := state.Get("resources")
	for i := range resources.Len() {
		provider, _ := resources.At(i).Get("provider").Text()
		_, name, _ := strings.Cut(provider, `provider["`+terraformHost)
		if name, _, _ = strings.Cut(name, `"`); slices.Contains(selected, tofuHost+name) {
			root := b.tf.target.Root
			return engine.Tell(fmt.Errorf("%s:%d: %s", root.File, root.Line, report.WithAdvice(
				fmt.Sprintf("Terraform wrote the state of root %s, and an apply with the default binary, tofu, would move it to OpenTofu", root.Name),
				`To stay on Terraform, install it as the default, or install it and give the root "binary": "terraform". To move, set "binary": "tofu".`)))
		}
	}
	return nil
}

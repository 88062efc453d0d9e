package backends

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
	TofuHost      = "registry.opentofu.org/"
)

// RefuseMigration stops OpenTofu from taking over a state of Terraform, unless the repository asks for OpenTofu.
// Its first apply rewrites the providers' addresses, and Terraform then fails to install them.
func (b *Backend) RefuseMigration(ctx context.Context) error {
	onTofu := func(address string) bool { return strings.HasPrefix(address, TofuHost) }
	selected := slices.Collect(maps.Keys(b.providers.Pins))
	committed := slices.Collect(maps.Keys(b.providers.Committed))
	choseTofu := !b.tf.DefaultTofu || slices.ContainsFunc(committed, onTofu)
	if choseTofu || b.NewWorkspace || !slices.ContainsFunc(selected, onTofu) {
		return nil
	}
	state, err := b.Pull(ctx)
	if err != nil {
		return err
	}
	resources := state.Get("resources")
	for i := range resources.Len() {
		provider, _ := resources.At(i).Get("provider").Text()
		_, name, _ := strings.Cut(provider, `provider["`+terraformHost)
		name, _, _ = strings.Cut(name, `"`)
		if slices.Contains(selected, TofuHost+name) {
			root := b.tf.Target.Root
			return engine.Tell(fmt.Errorf("%s:%d: %s", root.File, root.Line, report.WithAdvice(
				fmt.Sprintf("Terraform wrote the state of root %s, and an apply with the default binary, tofu, would move it to OpenTofu", root.Name),
				`To stay on Terraform, install it as the default, or install it and give the root "binary": "terraform". To move, set "binary": "tofu".`)))
		}
	}
	return nil
}

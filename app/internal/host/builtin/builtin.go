// Package builtin lists the step kinds of the server and the command line.
package builtin

import (
	"github.com/chant-bot/chant/app/internal/kinds"
	"github.com/chant-bot/chant/app/internal/kinds/arm"
	"github.com/chant-bot/chant/app/internal/kinds/artifact"
	"github.com/chant-bot/chant/app/internal/kinds/cfn"
	"github.com/chant-bot/chant/app/internal/kinds/gcp"
	"github.com/chant-bot/chant/app/internal/kinds/kubectl"
)

// Kinds returns every step kind that ships.
func Kinds() kinds.Registry {
	return kinds.Registry{
		kinds.Terraform(),
		cfn.Kind(),
		kubectl.Kind(),
		arm.Kind(),
		gcp.Kind(),
		artifact.Zip(),
		artifact.Publish(),
		kinds.Command(),
	}
}

// Package builtin lists the step kinds of the server and the command line.
package builtin

import (
	"github.com/chant-bot/chant/app/internal/kinds"
	"github.com/chant-bot/chant/app/internal/kinds/arm"
	"github.com/chant-bot/chant/app/internal/kinds/artifact"
	"github.com/chant-bot/chant/app/internal/kinds/cfn"
	"github.com/chant-bot/chant/app/internal/kinds/gcp"
	"github.com/chant-bot/chant/app/internal/kinds/kubectl"
	"github.com/chant-bot/chant/engine/project"
)

// Kinds returns every step kind that ships.
func Kinds() kinds.Registry {
	return kinds.Registry{
		terraform(),
		cfn.Kind(),
		kubectl.Kind(),
		arm.Kind(),
		gcp.Kind(),
		artifact.Zip(),
		artifact.Publish(),
		{Name: project.CommandKind, Instances: true}, // package command runs it, without a driver
	}
}

// terraform has no Inputs: its steps name declared roots, which package tfscan reads.
func terraform() kinds.Kind {
	return kinds.Kind{
		Name: project.TerraformApply, Planner: "terraform", Lexicon: "terraform", Instances: true,
		Open: func(r kinds.Runtime) (kinds.Driver, error) { return r.Terraform, nil },
	}
}

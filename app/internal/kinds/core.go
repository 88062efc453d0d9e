package kinds

import "github.com/chant-bot/chant/engine/project"

// Terraform returns the step kind of Terraform roots. It has no Inputs, because package tfscan finds those of a root.
func Terraform() Kind {
	return Kind{
		Name: project.TerraformApply, Planner: "terraform", Lexicon: "terraform", Instances: true,
		Open: func(r Runtime) (Driver, error) { return r.Terraform, nil },
	}
}

// Command returns the step kind that runs a command. It has no driver; see RunCommand.
func Command() Kind { return Kind{Name: project.CommandKind, Instances: true} }

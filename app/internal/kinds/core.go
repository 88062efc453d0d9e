package kinds

import "github.com/chant-bot/chant/engine/project"

// Terraform has no Inputs: its steps name declared roots, which package tfscan reads.
func Terraform() Kind {
	return Kind{
		Name: project.TerraformApply, Planner: "terraform", Lexicon: "terraform", Instances: true,
		Open: func(r Runtime) (Driver, error) { return r.Terraform, nil },
	}
}

// Command has no driver: package command runs it.
func Command() Kind { return Kind{Name: project.CommandKind, Instances: true} }

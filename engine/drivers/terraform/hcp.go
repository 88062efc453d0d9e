package terraform

import (
	"fmt"
	"slices"

	"github.com/chant-bot/chant/engine/report"
)

// remoteRunErrors are the errors that only a workspace with remote or agent execution gives.
var remoteRunErrors = []string{
	"custom parallelism values are currently not supported",
	"saving a generated plan is currently not supported",
	"saved plans not allowed for workspaces with a vcs connection",
	"insufficient rights to generate a plan",
}

// explainHCP rewrites the failures of a root whose state is in HCP Terraform or Terraform Enterprise.
func (r *runner) explainHCP(text string) string {
	switch {
	case r.config.Backend != "cloud" && r.config.Backend != "remote":
	case slices.ContainsFunc(remoteRunErrors, func(phrase string) bool { return says(text, phrase) }):
		return report.WithAdvice(fmt.Sprintf("root %s: its workspace uses remote execution, which chant does not support; no run was started", r.target.Root.Name),
			"Set the workspace's execution mode to Local, and move its variables to the repository and the credentials. See docs/guides/hcp-terraform.md.")
	case says(text, "error creating workspace"):
		return report.WithAdvice(text, "Create the workspace with the execution mode Local, and plan again.")
	case says(text, missingSelection), says(text, "no existing workspaces"):
		return report.WithAdvice(text, `Set the root's "workspace" to one that exists and matches the tags or prefix in its configuration.`)
	}
	return text
}

// Package layout names the files in the directories that the Terraform driver works in.
package layout

import "regexp"

// DataDir is where the tool keeps a working directory's own state.
const DataDir = ".terraform"

const LockFileName = ".terraform.lock.hcl"

// ErroredFile is where the tool writes a state that the backend did not take, in the
// directory that it runs in. What the apply made is then known to that file alone, and
// goes with the checkout unless it is taken out of it.
const ErroredFile = "errored.tfstate"

// ComposeDir is where generated roots are, in the project's directory.
const ComposeDir = ".chant-compose"

// The files of a run directory.
const (
	PlanFile  = "plan.tfplan"
	LocksFile = "terraform.lock.hcl" // the provider selections the plan was made with
	ApplyDir  = "apply"
)

// SavedPlan is the plan's name in a scratch directory.
const SavedPlan = "saved.tfplan"

// LoadedFile matches the names that Terraform loads from a module's directory.
var LoadedFile = regexp.MustCompile(`\.(tf|tofu|tfvars)(\.json)?$|^terraform-provi(der|sioner)-|^\.terraform\.lock\.hcl$`)

// HooksField also names the hooks' configuration among a plan's downloads.
const HooksField = "hooks.beforeInit"

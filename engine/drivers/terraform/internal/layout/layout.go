// Package layout names the files in the directories that the Terraform driver works in.
package layout

import "regexp"

// DataDir is where Terraform keeps a working directory's backend settings, modules and providers.
const DataDir = ".terraform"

// LockFileName is the dependency lock file.
const LockFileName = ".terraform.lock.hcl"

// ErroredFile is where Terraform writes a state that the backend rejected. It is then the only record of what
// the apply created, and would be lost with the checkout.
const ErroredFile = "errored.tfstate"

// ComposeDir holds the generated roots of groups, in the project's directory.
const ComposeDir = ".chant-compose"

// The files of a run directory.
const (
	PlanFile  = "plan.tfplan"
	LocksFile = "terraform.lock.hcl" // the provider selections the plan was made with
	ApplyDir  = "apply"
)

// SavedPlan is the plan's name in a command's scratch directory.
const SavedPlan = "saved.tfplan"

// LoadedFile matches the names that Terraform loads from a module's directory.
var LoadedFile = regexp.MustCompile(`\.(tf|tofu|tfvars)(\.json)?$|^terraform-provi(der|sioner)-|^\.terraform\.lock\.hcl$`)

// HooksField is the setting that declares hooks. It is also the name of their output among a plan's downloads.
const HooksField = "hooks.beforeInit"

package main

const (
	conformance = "app/internal/e2e/conformance"
	gitea       = "app/internal/e2e/gitea"
	histories   = "app/internal/e2e/histories"
	pipelines   = "app/internal/e2e/pipelines"
	scenarios   = "app/internal/e2e/scenarios"
	soundness   = "app/internal/e2e/soundness"
	stages      = "app/internal/e2e/stages"
)

// These lists hold patterns of package directories.
var (
	// integration packages start git, Terraform or a server in most tests, so make test leaves them out.
	integration = []string{"app", "app/cli", "app/internal/e2e/*", "cmd/chant", "engine/drivers/terraform"}
	// unraced packages spend their time in other processes. The race detector takes all others that start goroutines.
	unraced = []string{"app/demo", "app/internal/dev/testrun"}
	// hosts run whole under the race detector in the soak.
	hosts = []string{"app", "app/cli", stages, scenarios}
	// matrices repeat their cases on more hosts and forges in the soak.
	matrices = []string{conformance, gitea, scenarios, soundness}
	// approvals have the rules of approvals and the executor.
	approvals = []string{stages, scenarios, "engine/cover", "engine/gate"}
	judge     = []string{histories}
	mutants   = []string{"app/internal/dev/mutants"}
	driver    = []string{"engine/drivers/terraform"}
)

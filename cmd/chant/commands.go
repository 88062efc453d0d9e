package main

import "github.com/alecthomas/kong"

const description = "A self-hosted forge bot: what was approved is what applies. To see it work, run chant demo.\n\n" +
	"Results go to standard output, progress to standard error. " +
	"Exit codes: 0 done, 1 failed, 2 usage error, 3 refused or waiting."

var commandGroups = []kong.Group{
	{Key: "everyday", Title: "Everyday commands"},
	{Key: "server", Title: "Run the server"},
	{Key: "serverless", Title: "Plan and apply without a server"},
	{Key: "recover", Title: "Recover from a failure"},
	{Key: "other", Title: "Other commands"},
}

// commands is the command line, in the order of the help. Every Run may take a context.Context, which
// ends with the first signal, and a *cli.Host.
type commands struct {
	Init     initCmd     `cmd:"" group:"everyday" help:"Scan this repository and write its declaration."`
	Roots    rootsCmd    `cmd:"" group:"everyday" help:"List the declared roots, what a change selects, and what their states hold."`
	Gates    gatesCmd    `cmd:"" group:"everyday" help:"List waiting gates. Open pull requests show theirs in their notes."`
	Approve  approveCmd  `cmd:"" group:"everyday" help:"Approve exactly one plan at a gate."`
	Waive    waiveCmd    `cmd:"" group:"everyday" help:"Waive one denial of a policy, for exactly one plan."`
	Revoke   revokeCmd   `cmd:"" group:"everyday" help:"Revoke all existing approvals at a gate."`
	Freeze   freezeCmd   `cmd:"" group:"everyday" help:"Stop the applies of an environment or some of its roots."`
	Unfreeze unfreezeCmd `cmd:"" group:"everyday" help:"End a freeze."`
	Drift    driftCmd    `cmd:"" group:"everyday" help:"Plan the last applied commit to find changes made outside chant."`
	Why      whyCmd      `cmd:"" group:"everyday" help:"List the applied changes to a resource, with their pull requests and approvers, offline."`
	Audit    auditCmd    `cmd:"" group:"everyday" help:"Trace every applied commit to its approvals and verify their signatures, offline."`

	Serve   Serve      `cmd:"" group:"server" help:"Serve webhooks and pages. Without a forge, print a link to the setup page."`
	Setup   setupCmd   `cmd:"" group:"server" help:"Print a new link to the setup page, to add a repository or change the forge."`
	Doctor  doctorCmd  `cmd:"" group:"server" help:"Check the server's installation and name each fix."`
	Cancel  cancelCmd  `cmd:"" group:"server" help:"Cancel a queued or running plan or apply on the server."`
	Config  configCmd  `cmd:"" group:"server" help:"Inspect the server's configuration."`
	Rules   rulesCmd   `cmd:"" group:"server" help:"Try rules that hold beside those of each repository."`
	OIDC    oidcCmd    `cmd:"" group:"server" name:"oidc" help:"Manage the tokens with which runs log in to clouds."`
	Migrate migrateCmd `cmd:"" group:"server" help:"Migrate the server's database, or move it to PostgreSQL."`

	Build      buildCmd      `cmd:"" group:"serverless" help:"Generate a CI pipeline that plans, records and applies."`
	CI         ciCmd         `cmd:"" group:"serverless" name:"ci" help:"Run CI stages and tag green commits."`
	Components componentsCmd `cmd:"" group:"serverless" help:"Plan and apply the components of this checkout."`
	Run        runCmd        `cmd:"" group:"serverless" help:"Run an Op, or components of this checkout, without a pull request."`
	Lifecycle  lifecycleCmd  `cmd:"" group:"serverless" help:"Compare declared stacks and manifests with what is deployed."`

	Unlock unlockCmd `cmd:"" group:"recover" help:"Unlock roots after an interrupted apply whose state cannot be recovered."`
	Ledger ledgerCmd `cmd:"" group:"recover" help:"Repair the branch that stores approvals and records."`
	Replay replayCmd `cmd:"" group:"recover" help:"Reprocess a stored webhook."`

	Demo       Demo          `cmd:"" group:"other" help:"Run a local demo with init's defaults, from pull request to apply."`
	Workspace  workspaceCmd  `cmd:"" group:"other" help:"Check the workspace and its generated files, or list its members."`
	ChangeSet  changeSetCmd  `cmd:"" group:"other" name:"change-set" help:"Build and verify change-set documents."`
	Schema     schemaCmd     `cmd:"" group:"other" help:"Print the JSON Schema of a file, for editors."`
	Completion completionCmd `cmd:"" group:"other" help:"Print the completion script for bash, zsh or fish."`
	Version    versionCmd    `cmd:"" group:"other" help:"Print the version. Also: chant --version."`
	Complete   completeCmd   `cmd:"" group:"other" name:"__complete" hidden:"" help:"List completions for a shell."`
}

//go:build e2e || soak

package mutants

const cfnTests = "./app/internal/kinds/cfn"

// stacks break the checks of cfn-deploy.
var stacks = []mutant{
	{
		name: "stack: a different change set is executed", function: "recheck",
		old: "err == nil && !digest.Same(now, c.Digest)", new: "err == nil && !digest.Same(now, now)", killers: cfnTests,
	},
	{
		name: "stack: an update since the plan is overwritten", function: "recheck",
		old: "err != nil || live.version() != c.Version", new: "err != nil", killers: cfnTests,
	},
	{
		name: "stack: an imported export may change", function: "guardExports",
		old: "e.likelihood == certainly", new: "e.likelihood == never", killers: cfnTests,
	},
	{
		name: "stack: onReplace does not block", function: "guardReplacements",
		old: "c.OnReplace != \"block\"", new: "c.OnReplace != \"other\"", killers: cfnTests,
	},
	{
		name: "stack: cleanup deletes a deployed stack", function: "deleteIfEmpty",
		old: "s.StackStatus == types.StackStatusReviewInProgress", new: "s.StackId != nil", killers: cfnTests,
	},
	{
		name: "stack: a running plan's change set is swept", function: "abandoned",
		old: "> 30*time.Minute", new: "> 0", killers: cfnTests,
	},
	{
		name: "stack: a plan leaves its change set", function: "makePlan",
		old: "c.sets.release(ctx, set)", new: "", killers: cfnTests,
	},
	{
		name: "stack: a stand-in decides a condition", function: "standIns",
		old: "use != \"\"", new: "use == \"other\"", killers: cfnTests,
	},
	{
		name: "stack: an output shows a NoEcho value", function: "compareOutputs",
		old: "After: next, Sensitive: secret", new: "After: next", killers: cfnTests,
	},
	{
		name: "stack: a rollback counts as applied", function: "follow",
		old: "case !complete || ", new: "case !complete && ", killers: cfnTests,
	},
	{
		name: "stack: a nested stack is deployed unseen", function: "checkResource",
		old: "isNested(resource) && t.children[id] == nil", new: "false", killers: cfnTests,
	},
	{
		name: "stack: an apply's children are where plans write", function: "childKey",
		old: "set.temporary()", new: "true", killers: cfnTests,
	},
	{
		name: "stack: a child that changed since the plan is deleted", function: "recheckDestroy",
		old: "live.versions() != c.Versions", new: "false", killers: cfnTests,
	},
	{
		name: "stack: a deployed stack is created again", function: "creationFailed",
		old: "\"ROLLBACK_\"", new: "\"\"", killers: cfnTests,
	},
	{
		name: "stack: Parameter Store is not part of the source", function: "save",
		old: " + c.ssmHash(d)", new: "", killers: cfnTests,
	},
}

//go:build e2e || soak

package mutants

const tffilesPackage = "./engine/drivers/terraform/tffiles"

// limits break what keeps one repository or job from stopping the others.
var limits = []mutant{
	{name: "deep HCL is parsed", function: "checkNative", old: "n.depth > maxDepth", new: "false", killers: tffilesPackage},
	{name: "a long file with errors is parsed whole", function: "checkRuns", old: "len(cuts) == 0", new: "true", killers: tffilesPackage},
	{name: "a template in JSON is not measured", function: "checkString", old: "len(quoted) <= maxDepth", new: "true", killers: tffilesPackage},
	{name: "a file over a limit is planned", function: "refuseRoot", old: `problem != ""`, new: "false", killers: "./app", run: "TestADeepFileFailsOnlyItsPlan"},
	{name: "suspects of a crash run side by side", function: "Work", old: "if !isApply {", new: "if false {", killers: "./app/internal/server/jobs", run: "TestWhatRunsBesideASuspect"},
	{name: "a job that is set aside runs", function: "Work", old: "case left > 0:", new: "case left > longestAside:", killers: "./app/internal/server/jobs", run: "TestWhatRunsBesideASuspect"},
	{name: "a merge waits in a full pool", function: "next", old: "urgent < size || a.running == 0", new: "urgent < size", killers: "./engine/drivers/exec", run: "TestUrgentShares"},
}

//go:build e2e || soak

package mutants

const proxyPackage = "./engine/drivers/terraform/internal/proxy"

// cached break the rules that keep a cache from changing a result.
var cached = []mutant{
	{name: "a scan is reused after a module changed", function: "scanInto", old: "e.fingerprint == t.fingerprint(e.reads)", new: "e.root != nil", killers: "./engine/drivers/tfscan"},
	{name: "a changed backend counts as the same state", function: "HadState", old: "!bytes.Equal(then, now)", new: "!bytes.Equal(then[:0], now[:0])", killers: "./engine/drivers/tfscan"},
	{name: "a spare checkout keeps a changed file", function: "entries", old: "want == e ||", new: "want.mode == e.mode ||", killers: "./engine/drivers/git", run: "TestBorrowedEquals"},
	{name: "a provider is never asked for its schema", function: "newServer", old: "!schema.optional()", new: "false", killers: proxyPackage},
	{name: "a schema with a required setting is cached", function: "Stable", old: "f.value.isTrue(requiredField)", new: "false", killers: proxyPackage},
	{name: "the proxy lacks the types of the state", function: "possibleTypes", old: `words[tfjson.TextAt(r, "type")] = true`, new: "_ = r", killers: "./engine/drivers/terraform", run: "TestTheProxyChangesNoPlanOfAGroup"},
	{name: "an apply uses the proxy that failed its plan", function: "PlanFully", old: "p.Providers.Types = nil", new: "", killers: "./engine/drivers/terraform", run: "TestTheProxyIsLeftOut"},
}

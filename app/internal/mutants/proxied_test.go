//go:build e2e || soak

package mutants

const proxyPackage = "./engine/drivers/terraform/internal/proxy"

// proxied break the rules that keep the provider proxy from changing a result.
var proxied = []mutant{
	{name: "a provider is never asked for its schema", function: "newServer", old: "!schema.optional()", new: "false", killers: proxyPackage},
	{name: "a schema with a required setting is cached", function: "Stable", old: "f.value.isTrue(requiredField)", new: "false", killers: proxyPackage},
	{name: "the proxy lacks the types of the state", function: "possibleTypes", old: `words[textIn(r, "type")] = true`, new: "_ = r", killers: "./engine/drivers/terraform", run: "TestTheProxyChangesNoPlanOfAGroup", slow: true},
	{name: "an apply uses the proxy that failed its plan", function: "plan", old: "w.warnings, w.types = warnings, nil", new: "w.warnings = warnings", killers: "./engine/drivers/terraform", run: "TestTheProxyIsLeftOut", slow: true},
}

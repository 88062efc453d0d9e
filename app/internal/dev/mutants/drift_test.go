//go:build e2e || soak

package mutants

// corrections break what authorises a drift correction.
func corrections() []mutant {
	return []mutant{
		{
			name: "drift: an approval is used again", function: "target",
			old: "Number: len(done) + 1,", new: "Number: min(len(done), 0) + 1,", killers: "./cmd/chant", run: "TestScripts/drift$",
		},
		{
			name: "drift: the green gate's approval counts", function: "rename",
			old: "c.gate(p.Env.Gate)", new: "p.Env.Gate", killers: "./cmd/chant", run: "TestScripts/drift$",
		},
	}
}

//go:build e2e || soak

package mutants

// previews break the checks of previews and artifacts.
var previews = []mutant{
	{
		name: "preview: a plan need not match its preview", function: "nextPass",
		old: "covered = a.uncoverReshaped(covered, set)", new: "", killers: "./app/cli",
	},
	{
		name: "artifact: a modified file is uploaded", function: "write",
		old: "hex.EncodeToString(sum.Sum(nil)) != p.After", new: `hex.EncodeToString(sum.Sum(nil)) == ""`, killers: "./app/internal/kinds/artifact",
	},
}

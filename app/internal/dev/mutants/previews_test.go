//go:build e2e || soak

package mutants

// previews break the checks of previews, artifacts and the REST kinds.
var previews = []mutant{
	{
		name: "preview: a plan need not match its preview", function: "nextPass",
		old: "covered = uncoverReshaped(a, covered, set)", new: "", killers: "./app/cli",
	},
	{
		name: "rest: a moved target is applied", function: "Apply",
		old: "!digest.Same(sum, saved.Digest)", new: "sum.IsZero()", killers: "./app/internal/kinds/arm",
	},
	{
		name: "rest: a step may name any endpoint", function: "Endpoint",
		old: `strings.TrimRight(named, "/") != allowed`, new: "false", killers: "./app/internal/kinds/gcp",
	},
	{
		name: "artifact: a modified file is uploaded", function: "write",
		old: "hex.EncodeToString(sum.Sum(nil)) != p.After", new: `hex.EncodeToString(sum.Sum(nil)) == ""`, killers: "./app/internal/kinds/artifact",
	},
}

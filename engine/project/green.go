package project

import (
	"cmp"
	"slices"
	"time"
)

func isTrue(n *Node) bool { return n != nil && n.Kind == Bool && n.Bool }

// greenOnMerge reads x-bot.greenOnMerge early, because ci.green is validated before x-bot.
func greenOnMerge(declaration *Node) bool {
	return isTrue(declaration.Get("x-bot").Get("greenOnMerge"))
}

// rejectChecks reports the fields of ci.green that greenOnMerge would ignore.
func rejectChecks(green object) {
	for _, field := range []string{"phases", "require"} {
		if green.has(field) {
			green.fail(field, "remove it, or remove x-bot.greenOnMerge", "contradicts x-bot.greenOnMerge, which reads no checks")
		}
	}
}

// impliedGreen returns the ci.green that x-bot.greenOnMerge implies if none is declared. Its branch is that of the first
// environment that applies on merge, or else the only branch that environments name.
func (r *reader) impliedGreen(bot *Node) *Green {
	g := &Green{Window: 24 * time.Hour, OnMerge: true}
	var envs []*Node
	if list := bot.Get("envs"); list != nil {
		envs = list.Items
	}
	setting := func(env *Node, name string) *Node { return cmp.Or(env.Get(name), bot.Get("defaults").Get(name)) }
	if i := slices.IndexFunc(envs, func(env *Node) bool { return isTrue(setting(env, "applyOnMerge")) }); i >= 0 {
		envs = envs[i : i+1]
	}
	branches := make([]string, len(envs))
	for i, env := range envs {
		if branch := setting(env, "branch"); branch != nil {
			branches[i] = branch.Text
		}
	}
	if branches = slices.Compact(branches); len(branches) == 1 {
		g.Branch = branches[0]
	}
	if g.Branch == "" {
		r.fail(bot.Get("greenOnMerge").Line, "x-bot.greenOnMerge",
			add(r.file, `{"ci":{"green":{"branch":"BRANCH"}}}`), "needs the one branch whose merges are green")
	}
	return g
}

// TagPipelines reports whether chant's ci/ tags should start pipelines on GitLab. By default a server's tags do not,
// because the server starts the apply itself.
func (d *Declaration) TagPipelines(server bool) bool {
	if d.Bot != nil && d.Bot.GitLabTagPipelines != nil {
		return *d.Bot.GitLabTagPipelines
	}
	return !server
}

// tagRetention reads x-bot.greenTagRetention. It must exceed the window of ci.green, within which a deleted tag would
// be created again.
func tagRetention(bot object, g *Green) time.Duration {
	const field = "greenTagRetention"
	if !bot.has(field) {
		return 0
	}
	text := bot.text(field)
	retention, fine := parseWindow(text)
	switch {
	case !fine:
		bot.fail(field, "write a number and m, h or d, such as 90d", "%q is not allowed", text)
	case g == nil:
		bot.fail(field, "remove it; or, "+needsGreen(bot.node.File, ""), "has no green tags to prune")
	case retention < g.Window:
		bot.fail(field, "make it at least as long as the window", "is shorter than ci.green.window")
	}
	return retention
}

// GreenTagRetention returns how long green tags stay, or zero if they are never pruned.
func (d *Declaration) GreenTagRetention() time.Duration {
	if d.Bot == nil || d.Green == nil {
		return 0
	}
	return d.Bot.GreenTagRetention
}

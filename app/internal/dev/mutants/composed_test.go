//go:build e2e || soak

package mutants

// composed break what is planned together, and what a preview's shape is held to.
var composed = []mutant{
	{
		name: "compose: a component with more than one step joins", function: "groupKind",
		old: "if len(kinds) != 1 || refused ||", new: "if len(kinds) == 0 || refused ||", killers: "./engine/compose",
	},
	{
		name: "compose: what a driver refuses joins", function: "groupKind",
		old: "if len(kinds) != 1 || refused ||", new: "if len(kinds) != 1 || refused && false ||", killers: "./engine/compose",
	},
	{
		name: "compose: a live component joins", function: "groupKind",
		old: "g.in.Live[c.Name] ||", new: "", killers: "./engine/compose",
	},
	{
		name: "compose: what choudoufu applies is never live", function: "ComposeInput",
		old: "Live: s.in.live(),", new: "", killers: "./app/internal/stages/deploying", run: "TestFanOutGroupMembership",
	},
	{
		name: "compose: a canary joins", function: "groupKind",
		old: "slices.Contains(g.in.Canary, c.Name) ||", new: "", killers: "./engine/compose",
	},
	{
		name: "compose: what only follows connects", function: "connect",
		old: "for _, j := range g.reads[i] {", new: "for _, j := range g.deps[i] {", killers: "./engine/compose",
	},
	{
		name: "compose: kinds are mixed", function: "settle",
		old: "return g.kind[i] == g.kind[j] &&", new: "return i >= j &&", killers: "./engine/compose",
	},
	{
		name: "compose: a path through what is outside splits nothing", function: "settle",
		old: "if g.refine() || g.dropUnknown() {", new: "if g.dropUnknown() {", killers: "./engine/compose",
	},
	{
		name: "compose: a member waits for a value from outside", function: "settle",
		old: "if g.refine() || g.dropUnknown() {", new: "if g.refine() {", killers: "./engine/compose",
	},
	{
		name: "compose: what a plan moves is known", function: "Moved",
		old: "|| movesOutput(moves[read.Component], read.Output) {", new: "{", killers: "./engine/compose",
	},
	{
		name: "compose: the outputs of a hole stand", function: "Moved",
		old: "hole[read.Component] ||", new: "", killers: "./engine/compose",
	},
	{
		name: "compose: a part that moves leaves the whole", function: "movesOutput",
		old: `strings.HasPrefix(m, read+".") ||`, new: "", killers: "./engine/compose",
	},
	{
		name: "compose: an output known after the apply does not move", function: "movedPaths",
		old: "if stays && !hasTrue(unknown) {", new: "if stays {", killers: "./engine/plans/terraform",
	},
	{
		name: "compose: a reader keeps the plan with the value that moves", function: "followOutputs",
		old: "p.makeHoles(ctx, readers, c.moved)", new: "", killers: "./app/internal/stages/planning", run: "TestReaderOfChangingOutputIsAHole",
	},
	{
		name: "compose: a group that reads what moves stays", function: "planSelection",
		old: "if len(in.Unknown) > known {", new: "if len(in.Unknown) > known && false {", killers: "./app/internal/stages/planning", run: "TestReaderOfChangingOutputIsAHole",
	},
	{
		name: "compose: a wave gate leaves groups", function: "disabled",
		old: "case g.in.WaveGates:", new: "case false:", killers: "./engine/compose",
	},
	{
		name: "compose: switched off, groups form", function: "disabled",
		old: `case off != "":`, new: "case false:", killers: "./engine/compose",
	},
	{
		name: "compose: a step without its value is plain", function: "ways",
		old: "of[read.step] = g.withoutValue(g.stepKinds[i][read.step])", new: "_ = g.withoutValue(g.stepKinds[i][read.step])", killers: "./engine/compose",
	},
	{
		name: "compose: what cannot preview does", function: "withoutValue",
		old: "if g.in.Kinds[kind].Previews {", new: "if true {", killers: "./engine/compose",
	},
	{
		name: "compose: a group starts before what it follows", function: "waves",
		old: "if g.one(dep) != g.one(i) && !canary[dep] {", new: "if g.one(i) == i && g.one(dep) != i && !canary[dep] {", killers: "./engine/compose",
	},
	{
		name: "shape: a stand-in stays known", function: "NewShape",
		old: "if hasStandIn(a.After, standIns) {", new: "if false {", killers: "./engine/cover",
	},
	{
		name: "shape: what the stand-in made is kept", function: "NewShape",
		old: "a.After = digest.Value{}", new: "", killers: "./engine/cover",
	},
	{
		name: "shape: an address may follow from the stand-in", function: "NewShape",
		old: `if at := partWithStandIn(e, standIns); at != "" {`, new: `if at := partWithStandIn(e, standIns); at == "?" {`, killers: "./engine/cover",
	},
	{
		name: "shape: the path of an attribute may follow from the stand-in", function: "partWithStandIn",
		old: "textHasStandIn(standIns, a.Path) || ", new: "", killers: "./engine/cover",
	},
	{
		name: "shape: a stand-in in a key stays known", function: "hasStandIn",
		old: " || textHasStandIn(standIns, v.Keys()...)", new: "", killers: "./engine/cover",
	},
	{
		name: "shape: the planner's digest is kept", function: "setDigest",
		old: "s.Member.PlanDigest = &d", new: "_ = d", killers: "./engine/cover ./engine/drivers/drivertest",
	},
	{
		name: "shape: the value moved a change away", function: "Covers",
		old: "if changes(e) && !planned[key{e.Address, e.Deposed}] {", new: "if false {", killers: "./engine/cover",
	},
	{
		name: "shape: the plan waits for a value itself", function: "Covers",
		old: "if reason := notComparable(s.Member, plan.Member); reason != \"\" {", new: "if false {\n\t\tvar reason string", killers: "./engine/cover",
	},
	{
		name: "shape: what the plan does is not compared", function: "Covers",
		old: "memberPlan{Part: plan}, nil); reason != \"\"", new: "memberPlan{Part: plan}, nil); false", killers: "./engine/cover",
	},
	{
		name: "shape: of another member", function: "Covers",
		old: "if s.Member.Member != plan.Member.Member {", new: "if false {", killers: "./engine/cover",
	},
}

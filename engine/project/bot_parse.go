package project

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/chant-bot/chant/engine/digest"
)

// DefaultGate is the gate of an env that names none.
const DefaultGate = "pr-apply"

// defaultComponents returns a new slice of the globs that find component files if x-bot.components is absent.
func defaultComponents() []string {
	return []string{"**/*.component.json", "**/*.component.jsonc", "**/*.component.yaml", "**/*.component.yml"}
}

// bot reads the x-bot block, and refuses unknown fields.
func (r *reader) bot(n *Node, green *Green) *Bot {
	if n == nil {
		return nil
	}
	o, ok := r.object(n, "x-bot", false, "defaults", "envs", "tick", "plan", "components", "greenOnMerge", "gitlabTagPipelines", "greenTagRetention", "owners", "policies", "authors", "note")
	if !ok {
		return nil
	}
	b := &Bot{Tick: o.boolean("tick", true), Plan: r.planPolicy(o), Components: defaultComponents()}
	b.GreenOnMerge = o.boolean("greenOnMerge", false)
	if o.has("gitlabTagPipelines") {
		b.GitLabTagPipelines = new(o.boolean("gitlabTagPipelines", false))
	}
	b.GreenTagRetention = tagRetention(o, green)
	if o.has("components") {
		o.nonEmpty("components", "list the globs of component files or leave the field out")
		b.Components = o.words("components", badGlob)
	}
	b.CombinedNote = o.oneOf("note", "separate", "combined") == "combined"
	b.HasDefaults = o.has("defaults")
	b.Envs = r.envs(o, green)
	b.Rules = r.rules(o, b.Envs)
	b.Authors = r.authors(o)
	return b
}

func (r *reader) planPolicy(o object) PlanPolicy {
	p := PlanPolicy{Forks: "never"}
	if !o.has("plan") {
		return p
	}
	plan, ok := r.object(o.node.Get("plan"), "x-bot.plan", false, "drafts", "forks", "paths", "trustedBots")
	if !ok {
		return p
	}
	p.Drafts = plan.boolean("drafts", false)
	p.Forks = plan.oneOf("forks", "never", "on-command")
	plan.nonEmpty("paths", "list globs or leave the field out")
	p.Paths = plan.words("paths", badGlob)
	plan.nonEmpty("trustedBots", "list logins or leave the field out")
	for _, login := range plan.words("trustedBots", badLogin) {
		p.TrustedBots = append(p.TrustedBots, strings.ToLower(login))
	}
	return p
}

func badLogin(login string) string {
	if loginPattern.MatchString(strings.ToLower(login)) {
		return ""
	}
	return "write one account's login without a prefix, such as renovate[bot]"
}

func (r *reader) envs(bot object, green *Green) (envs []Env) {
	defaults := r.defaults(bot, green)
	items := bot.fewer("envs", maxEnvs)
	for i, item := range items {
		field := fmt.Sprintf("x-bot.envs[%d]", i)
		e, ok := r.env(item, field, defaults, green)
		if !ok {
			continue
		}
		if bot.has("defaults") {
			e.derive(len(items) == 1)
		}
		e.Gate = cmp.Or(e.Gate, DefaultGate)
		r.distinct(envs, e, field)
		envs = append(envs, e)
	}
	r.checkOrder(envs)
	if bot.has("defaults") && len(envs) == len(items) {
		r.checkEarlierApply(envs, items)
	}
	return envs
}

func (r *reader) env(n *Node, field string, defaults Env, green *Green) (Env, bool) {
	o, ok := r.object(n, field, false, "name", "branch", "applyOnMerge", "waveGate", "gate", "requireReview",
		"execution", "blockMerge", "approveOnReview", "approvers", "minApprovals", "vars", "components", "applyBy", "after", "wait")
	if !ok {
		return Env{}, false
	}
	name := o.requiredName("name", envPattern, envWords)
	if preEnvPattern.MatchString(name) {
		o.fail("name", "choose another name", "%q is reserved for a pull request's own environment", name)
	}
	e := r.override(defaults, o)
	e.Name = name
	e.Line = n.Line
	e.WaveGate = o.name("waveGate", gatePattern, gateWords)
	e.Gate = o.name("gate", gatePattern, gateWords)
	o.order(&e)
	o.nonEmpty("components", "list component names or leave the field out")
	e.Components = o.words("components", badComponentGlob)
	r.judged(o, e, green)
	return e, true
}

// judged refuses applyOnMerge in an environment whose branch is not that of ci.green. No commit there would ever pass
// its checks, so no apply could start.
func (r *reader) judged(o object, e Env, green *Green) {
	switch {
	case !e.ApplyOnMerge:
	case green == nil:
		o.fail("applyOnMerge", needsGreen(r.file, e.Branch), "needs ci.green, since only green commits apply")
	case green.OnMerge && green.Branch != "" && e.Branch != green.Branch:
		o.fail("applyOnMerge", fmt.Sprintf("use branch %q or record only", green.Branch),
			"x-bot.greenOnMerge covers one branch, so branch %q never applies", e.Branch)
	case green.Branch != "" && e.Branch != green.Branch:
		o.fail("applyOnMerge", fmt.Sprintf("use branch %q or record only", green.Branch),
			"branch %q is not ci.green.branch, so it never applies", e.Branch)
	}
}

func (r *reader) principals(o object, field string) []string {
	var approvers []string
	for _, who := range o.words(field, func(s string) string { return badPrincipal(strings.ToLower(s)) }) {
		who = canonicalPrincipal(who)
		if !slices.Contains(approvers, who) {
			approvers = append(approvers, who)
		}
	}
	return approvers
}

func canonicalPrincipal(who string) string {
	who = strings.ToLower(who)
	if rest, gitea := strings.CutPrefix(who, "gitea@"); gitea {
		return "forgejo@" + rest // Gitea and Forgejo share one adapter and one prefix
	}
	return who
}

func (r *reader) vars(o object) map[string]digest.Value {
	n := o.node.Get("vars")
	if n == nil || !r.is(n, Object, o.field("vars")) {
		return nil
	}
	vars := make(map[string]digest.Value, len(n.Fields))
	for _, f := range n.Fields {
		field := join(o.field("vars"), f.Name)
		switch {
		case f.Name == "name":
			r.fail(f.Line, field, "choose another name", "$env.name is the environment's own name")
		case !variablePattern.MatchString(f.Name):
			r.fail(f.Line, field, "use letters, digits, dashes and underscores, starting with a letter", "variable name %q is not allowed", f.Name)
		}
		v, err := f.Value.ToValue()
		if err != nil {
			r.fail(f.Line, field, "", "%v", err)
			continue
		}
		vars[f.Name] = v
	}
	return vars
}

// distinct refuses two environments with one name, or with the same branch and gate, because an approval for one would
// count for the other. An empty branch matches any.
func (r *reader) distinct(before []Env, e Env, field string) {
	for _, other := range before {
		if other.Name == e.Name && e.Name != "" {
			r.fail(e.Line, field+".name", "rename one of them", "env %q is declared twice", e.Name)
			continue
		}
		if other.Branch != e.Branch && other.Branch != "" && e.Branch != "" {
			continue
		}
		if other.Gate == e.Gate {
			r.fail(e.Line, field+".gate", fmt.Sprintf("give env %q a gate of its own, such as %q", e.Name, DefaultGate+"-"+e.Name),
				"envs %q and %q have the same branch and gate %q", other.Name, e.Name, e.Gate)
		}
		if other.WaveGate == e.WaveGate && e.WaveGate != "" {
			r.fail(e.Line, field+".waveGate", fmt.Sprintf("give env %q a wave gate of its own", e.Name),
				"envs %q and %q have the same branch and wave gate %q", other.Name, e.Name, e.WaveGate)
		}
	}
}

// Globs are the globs that find component files, relative to the workspace.
func Globs(d *Declaration) []string {
	if d.Bot == nil {
		return defaultComponents()
	}
	return d.Bot.Components
}

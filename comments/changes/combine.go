package changes

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/report"
)

// Plan is the plan of one environment. Document may be nil.
type Plan struct {
	Env      string
	Document *changeset.Document
	Details  map[string]report.Details
	// Complete sets [Renderer.Complete] for this plan.
	Complete bool
}

// Part has the changes that exactly the environments in Envs make. Its Details have only outputs. With several
// environments, one member of Document stands for the matching root of each.
type Part struct {
	Envs []string
	// Differs reports that the values of each change are not the same in all of the environments.
	Differs  bool
	Document *changeset.Document
	Details  map[string]report.Details
	// Renderer shows a value once if it is the same in each environment, and otherwise for each.
	Renderer Renderer
}

// Combine splits the plans of several environments into parts, so that each change is in one part. Parts with more
// environments come first. For the same environments, the part whose values differ comes first.
func Combine(plans []Plan) []Part {
	renderers := make([]Renderer, len(plans))
	for i, p := range plans {
		renderers[i] = NewRenderer(p.Document, p.Details)
		renderers[i].Complete = p.Complete
	}
	var parts []*builder
	byEnvs := map[string]*builder{}
	for _, roots := range pairRoots(plans) {
		for _, c := range changesOf(roots, renderers) {
			differs := c.differs(roots, plans, renderers)
			id := fmt.Sprint(c.plans, differs)
			if byEnvs[id] == nil {
				byEnvs[id] = newBuilder(plans, renderers, c.plans)
				byEnvs[id].Differs = differs
				parts = append(parts, byEnvs[id])
			}
			byEnvs[id].add(roots, c)
		}
	}
	rank := map[bool]int{true: 0, false: 1}
	slices.SortStableFunc(parts, func(a, b *builder) int {
		return cmp.Or(len(b.plans)-len(a.plans), slices.Compare(a.plans, b.plans), rank[a.Differs]-rank[b.Differs])
	})
	all := make([]Part, len(parts))
	for i, b := range parts {
		all[i] = b.Part
	}
	return all
}

// root is a member of one plan, with what it changes.
type root struct {
	plan          int
	name, generic string
	entries       []changeset.Entry
	member        changeset.Member
	details       report.Details
}

// twins are the matching roots of several environments, such as dev-app and prod-app, in the order of the plans.
type twins []root

func (t twins) lack(plan int) bool { return t[len(t)-1].plan != plan }

// pairRoots pairs roots by their names apart from the environment's, and then by the resources that they change.
func pairRoots(plans []Plan) (all []twins) {
	for i, p := range plans {
		byName := map[string]int{}
		for j, t := range all {
			byName[t[0].generic] = j
		}
		var left []root
		for _, r := range rootsOf(i, p) {
			if j, found := byName[r.generic]; found && all[j].lack(i) {
				all[j] = append(all[j], r)
			} else {
				left = append(left, r)
			}
		}
		earlier := len(all)
		for _, r := range left {
			if j := mostAlike(all[:earlier], r); j >= 0 {
				all[j] = append(all[j], r)
			} else {
				all = append(all, twins{r})
			}
		}
	}
	return all
}

func rootsOf(index int, p Plan) (roots []root) {
	doc := cmp.Or(p.Document, &changeset.Document{})
	entries := map[string][]changeset.Entry{}
	for name, d := range p.Details {
		if len(d.Outputs) > 0 {
			entries[name] = nil
		}
	}
	for _, e := range doc.Entries {
		if Changing(e) {
			entries[e.Member] = append(entries[e.Member], e)
		}
	}
	members := map[string]changeset.Member{}
	for _, m := range doc.Members {
		members[m.Member] = m
	}
	for _, name := range slices.Sorted(maps.Keys(entries)) {
		roots = append(roots, root{plan: index, name: name, generic: withoutEnv(name, p.Env), entries: entries[name], member: members[name], details: p.Details[name]})
	}
	return roots
}

// withoutEnv returns "app" for "prod-app" and "app-prod", and "" for "prod".
func withoutEnv(name, env string) string {
	for _, sep := range []string{"-", "_", ".", "/"} {
		if rest := strings.Replace(sep+name+sep, sep+env+sep, sep, 1); len(rest) < len(name)+2 {
			return strings.Trim(rest, sep)
		}
	}
	return name
}

// mostAlike returns the index of the twins that change the most resources in common with r and have no root of r's plan
// yet, or -1.
func mostAlike(all []twins, r root) int {
	own := map[string]bool{}
	for _, e := range r.entries {
		own[e.Address] = true
	}
	best, most := -1, 0
	for i, t := range all {
		if !t.lack(r.plan) {
			continue
		}
		n := 0
		for _, e := range t[0].entries {
			if own[e.Address] {
				n++
			}
		}
		if n > most {
			best = i
			most = n
		}
	}
	return best
}

// change is a change to one resource or output, with the indexes of the plans that make it.
type change struct {
	plans   []int
	entries []changeset.Entry // one for each plan, or none for an output
	output  string
}

func (c *change) differs(roots twins, plans []Plan, renderers []Renderer) bool {
	if len(c.plans) == 1 {
		return false
	}
	var versions []version
	for i, plan := range c.plans {
		v := version{env: plans[plan].Env}
		if r := renderers[plan]; c.output == "" {
			v.items = r.values(c.entries[i], r.attributes(c.entries[i]))
		} else {
			own := roots[slices.IndexFunc(roots, func(r root) bool { return r.plan == plan })]
			v.items = r.output(own.name, c.output)
		}
		versions = append(versions, v)
	}
	return differ(versions)
}

// changesOf matches up the changes of twin roots. Two changes match if their address, action and remarks are the same.
func changesOf(roots twins, renderers []Renderer) (all []*change) {
	known := map[string]*change{}
	add := func(id string, plan int) *change {
		for known[id] != nil && slices.Contains(known[id].plans, plan) { // the plan has this change twice, from several runs
			id += "+"
		}
		if known[id] == nil {
			known[id] = &change{}
			all = append(all, known[id])
		}
		known[id].plans = append(known[id].plans, plan)
		return known[id]
	}
	for _, r := range roots {
		for _, e := range r.entries {
			c := add(fmt.Sprintf("%q %q %s %t %q", e.Address, e.Deposed, e.Action, e.Importing, renderers[r.plan].remarks(e)), r.plan)
			c.entries = append(c.entries, e)
		}
		for _, o := range r.details.Outputs {
			add(fmt.Sprintf("output %q %s", o.Name, o.Action), r.plan).output = o.Name
		}
	}
	return all
}

type builder struct {
	Part

	plans []int
	// labels maps the name of a root in the first plan to the name of the member that stands for it and its twins.
	labels map[string]string
}

func newBuilder(plans []Plan, renderers []Renderer, in []int) *builder {
	b := &builder{plans: in, labels: map[string]string{}}
	b.Document = &changeset.Document{}
	b.Details = map[string]report.Details{}
	for _, i := range in {
		b.Envs = append(b.Envs, plans[i].Env)
		b.Renderer.sides = append(b.Renderer.sides, side{env: plans[i].Env, Renderer: renderers[i], roots: map[string]string{}, changes: map[sideKey]changeset.Entry{}})
	}
	b.Renderer.Complete = renderers[in[0]].Complete
	if len(in) == 1 {
		b.Renderer = renderers[in[0]]
	}
	return b
}

func (b *builder) add(roots twins, c *change) {
	roots = slices.DeleteFunc(slices.Clone(roots), func(r root) bool { return !slices.Contains(b.plans, r.plan) })
	label := b.member(roots)
	if c.output != "" {
		d := b.Details[label]
		for _, o := range roots[0].details.Outputs {
			if o.Name == c.output {
				d.Outputs = append(d.Outputs, o)
			}
		}
		b.Details[label] = d
		return
	}
	shown := c.entries[0]
	shown.Member = label
	for i, s := range b.Renderer.sides {
		s.changes[keyOf(shown)] = c.entries[i]
		shown.Attributes = withOthers(shown.Attributes, c.entries[i].Attributes)
	}
	b.Document.Entries = append(b.Document.Entries, shown)
}

// withOthers adds to attributes those of others whose path it lacks, so that a title names the attributes of every
// environment.
func withOthers(attributes, others []changeset.Attribute) []changeset.Attribute {
	for _, other := range others {
		if !slices.ContainsFunc(attributes, func(a changeset.Attribute) bool { return a.Path == other.Path }) {
			attributes = append(slices.Clip(attributes), other)
		}
	}
	return attributes
}

// member returns the name under which twin roots are shown together, and adds a member of that name to the document.
func (b *builder) member(roots twins) string {
	if label, found := b.labels[roots[0].name]; found {
		return label
	}
	var names []string
	for _, r := range roots {
		names = append(names, r.name)
	}
	label := roots[0].generic
	differs := slices.ContainsFunc(roots, func(r root) bool { return r.generic != label })
	taken := slices.ContainsFunc(b.Document.Members, func(m changeset.Member) bool { return m.Member == label })
	if len(roots) == 1 || label == "" || differs || taken {
		label = strings.Join(slices.Compact(names), ", ")
	}
	b.labels[roots[0].name] = label
	member := roots[0].member
	member.Member = label
	b.Document.Members = append(b.Document.Members, member)
	for i, s := range b.Renderer.sides {
		s.roots[label] = roots[i].name
	}
	return label
}

package note

import (
	"fmt"
	"slices"
	"strings"

	"github.com/chant-bot/chant/comments/changes"
	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/report"
)

// named is one thing that an approver must see by name, such as a destroyed resource. Its texts are escaped.
type named struct {
	member, name, extra    string
	plainMember, plainName string // for pages
	// part identifies the change or, for code, the resource block that runs it. from names the merges that the change
	// comes from.
	part Part
	code bool
	from string
}

func changeNamed(e changeset.Entry, extra string) named {
	n := newNamed(e.Member, changes.Name(e), extra)
	n.part = report.PartOf(e)
	return n
}

func codeNamed(member, name, block, extra string) named {
	n := newNamed(member, name, extra)
	n.part.Name = report.BlockAddress(block)
	n.code = true
	return n
}

func newNamed(member, name, extra string) named {
	return named{member: Inline(member), name: Inline(name), extra: extra, plainMember: member, plainName: name, part: Part{Root: member}}
}

// namedKind has all names of one kind, such as destroys. noun is used to count those that do not fit.
type namedKind struct {
	verb, noun string
	items      []named
}

// nameSet is what the note never folds: destroys, replacements, forgets, and
// what runs code.
type nameSet []namedKind

// maxForcing limits how many attribute paths are listed as forcing one replacement, so that they leave room for the other
// changes.
const maxForcing = 50

func namesOf(r report.Report) nameSet { return slices.Concat(lossNames(r), codeNames(r), riskNames(r)) }

func lossNames(r report.Report) nameSet {
	destroy := namedKind{verb: "destroy", noun: "to destroy"}
	replace := namedKind{verb: "replace", noun: "to replace"}
	forget := namedKind{verb: "forget", noun: "to forget"}
	renderer := changes.NewRenderer(r.ChangeSet, r.Details)
	if r.ChangeSet != nil {
		for _, e := range r.ChangeSet.Entries {
			switch e.Action {
			case changeset.Delete:
				destroy.items = append(destroy.items, changeNamed(e, ""))
			case changeset.Forget:
				forget.items = append(forget.items, changeNamed(e, ""))
			case changeset.Replace:
				why := renderer.Reason(e)
				if why != "" {
					why = " (" + why + ")"
				}
				if paths := renderer.Forcing(e); len(paths) > 0 {
					why += " (" + nameList(paths, maxForcing) + " forces it)"
				}
				if e.Forgets() {
					why += "; the old object is not destroyed, and is no longer managed"
				}
				replace.items = append(replace.items, changeNamed(e, why))
			}
		}
	}
	return nameSet{destroy, replace, forget}
}

func codeNames(r report.Report) nameSet {
	runs := namedKind{verb: "runs code", noun: "that run code"}
	config := namedKind{verb: "changed", noun: "changed settings"}
	effects := namedKind{verb: "triggers", noun: "triggered actions"}
	members := make([]string, 0, len(r.RunsCode))
	for m := range r.RunsCode {
		members = append(members, m)
	}
	slices.Sort(members)
	for _, m := range members {
		c := r.RunsCode[m]
		for _, p := range provisionersOf(r, m) {
			runs.items = append(runs.items, codeNamed(m, p.Address, p.Address, " (provisioner "+Inline(p.Type)+")"))
		}
		for _, address := range c.External {
			runs.items = append(runs.items, newNamed(m, address, " (external data source)"))
		}
		if c.ProviderConfigChanged {
			config.items = append(config.items, newNamed(m, "provider configuration", ""))
		}
		if c.BackendChanged {
			config.items = append(config.items, newNamed(m, "backend", ""))
		}
	}
	if r.ChangeSet != nil {
		for _, s := range r.ChangeSet.SideEffects {
			n := codeNamed(s.Member, s.Address, s.Trigger, "")
			if s.Trigger != "" {
				n.extra = " (by " + Inline(s.Trigger) + ")"
			}
			effects.items = append(effects.items, n)
		}
	}
	return nameSet{runs, config, effects}
}

// provisionersOf omits the provisioners of resources that a complete plan only updates or leaves alone.
func provisionersOf(r report.Report, member string) []report.Provisioner {
	all := r.RunsCode[member].Provisioners
	if len(all) == 0 || r.ChangeSet == nil {
		return all
	}
	if m, _ := r.ChangeSet.Member(member); m.Lexicon != "terraform" || len(m.Holes) > 0 {
		return all
	}
	runs := map[string]bool{}
	for _, e := range r.ChangeSet.EntriesOf(member) {
		resource := report.BlockAddress(e.Address)
		runs[resource] = runs[resource] || e.Action != changeset.NoOp && e.Action != changeset.Update
	}
	return slices.DeleteFunc(slices.Clone(all), func(p report.Provisioner) bool {
		run, planned := runs[p.Address]
		return planned && !run
	})
}

// codeSummary is the short form for the counts line.
func codeSummary(r report.Report) string {
	var provisioners, external, provider, backend int
	for m, c := range r.RunsCode {
		provisioners += len(provisionersOf(r, m))
		external += len(c.External)
		provider += one(c.ProviderConfigChanged)
		backend += one(c.BackendChanged)
	}
	var parts []string
	if provisioners > 0 {
		parts = append(parts, plural(provisioners, "provisioner"))
	}
	if external > 0 {
		parts = append(parts, plural(external, "external data source"))
	}
	if provider > 0 {
		parts = append(parts, "provider configuration changed")
	}
	if backend > 0 {
		parts = append(parts, "backend changed")
	}
	if r.ChangeSet != nil && len(r.ChangeSet.SideEffects) > 0 {
		parts = append(parts, plural(len(r.ChangeSet.SideEffects), "triggered action"))
	}
	return strings.Join(parts, ", ")
}

func one(b bool) int {
	if b {
		return 1
	}
	return 0
}

// render lists every name: one a line if that fits, or else one line for each kind and member. If even that is too
// long, each kind gets a share of the room, and what is left out is counted.
func (set nameSet) render(budget int, runURL string) string {
	var full strings.Builder
	for _, k := range set {
		for _, n := range k.items {
			if n.from != "" {
				n.extra += ", " + n.from
			}
			fmt.Fprintf(&full, "- **%s** %s in %s%s\n", k.verb, n.name, n.member, n.extra)
		}
	}
	if s := full.String(); length(s) <= budget {
		return s + blankAfter(s)
	}
	shares := set.shares(budget - len(set)*200)
	var b strings.Builder
	for i, k := range set {
		b.WriteString(k.compact(shares[i], runURL))
	}
	return b.String() + "\n"
}

func blankAfter(s string) string {
	if s == "" {
		return ""
	}
	return "\n"
}

// shares divides the budget among the kinds of names. Kinds with fewer names go first, and each gets at most an even share
// of what is left.
func (set nameSet) shares(budget int) []int {
	order := make([]int, len(set))
	for i := range order {
		order[i] = i
	}
	slices.SortStableFunc(order, func(a, b int) int { return len(set[a].items) - len(set[b].items) })
	shares := make([]int, len(set))
	for n, i := range order {
		shares[i] = min(set[i].cost(), max(0, budget)/(len(order)-n))
		budget -= shares[i]
	}
	return shares
}

func (k namedKind) cost() int {
	total := 0
	for i, n := range k.items {
		total += k.itemCost(i, n)
	}
	return total
}

func (k namedKind) itemCost(i int, n named) int {
	c := length(n.name) + 2
	if i == 0 || k.items[i-1].member != n.member {
		c += length(n.member) + length(k.verb) + 16
	}
	return c
}

func (k namedKind) compact(share int, runURL string) string {
	var b strings.Builder
	shown := 0
	for i, n := range k.items {
		c := k.itemCost(i, n)
		if c > share {
			break
		}
		share -= c
		switch {
		case i == 0:
			fmt.Fprintf(&b, "- **%s** in %s: ", k.verb, n.member)
		case k.items[i-1].member != n.member:
			fmt.Fprintf(&b, "\n- **%s** in %s: ", k.verb, n.member)
		default:
			b.WriteString(", ")
		}
		b.WriteString(n.name)
		shown++
	}
	if shown > 0 {
		b.WriteString("\n")
	}
	if rest := len(k.items) - shown; rest > 0 {
		where := "in the plan"
		if l := link("web page", runURL); l != "" {
			where = "on the " + l
		}
		fmt.Fprintf(&b, "- **and %d more %s**, by name %s\n", rest, k.noun, where)
	}
	return b.String()
}

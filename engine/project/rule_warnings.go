package project

import (
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"
)

// RuleWarnings describes the owner rules and policies that select nothing, or that no plan could pass.
func RuleWarnings(w *Workspace, exists func(path string) bool) (warnings []string) {
	if w.Declaration == nil || w.Declaration.Bot == nil {
		return nil
	}
	for _, r := range w.Declaration.Bot.Rules {
		var names []string
		var owned []Rule
		for _, p := range w.Projects {
			members := Locations(p)
			names, owned = slices.AppendSeq(names, maps.Keys(members)), append(owned, RuleSet{Rules: []Rule{r}}.expand(members)...)
		}
		where := w.Declaration.File + ": rule " + r.Name + ": "
		for _, glob := range r.Roots {
			if !slices.ContainsFunc(names, Rule{Roots: []string{glob}}.Selects) {
				warnings = append(warnings, where+"roots: "+glob+" matches no root's name; correct or remove it")
			}
		}
		for _, name := range slices.DeleteFunc(r.Check.Paths(), exists) {
			warnings = append(warnings, where+name+" does not exist, so the plans that it checks fail; commit it or correct the path")
		}
		if problem := r.Check.Conftest.Problem; problem != "" {
			warnings = append(warnings, where+"the plans that it checks fail: "+problem)
		}
		if r.CodeOwners != nil {
			warnings = append(warnings, r.codeOwnersWarnings(owned, mainFiles(w))...)
		}
	}
	return warnings
}

func (r Rule) codeOwnersWarnings(owned []Rule, mains []string) (warnings []string) {
	const shown = 10
	for i, p := range slices.Concat(r.CodeOwners.unusable, r.CodeOwners.miscased(mains)) {
		if i == shown {
			warnings = append(warnings, r.CodeOwners.File+" has more such lines, which are listed as these are corrected")
			break
		}
		warnings = append(warnings, p.String())
	}
	if len(owned) == 0 {
		return append(warnings, r.CodeOwners.File+" gives no root an owner, so only changed files can have one; check its patterns, and the syntax of rule "+r.Name)
	}
	for _, o := range owned {
		if !slices.ContainsFunc(o.Approvers, func(owner string) bool { return strings.LastIndex(owner, "@") == 0 }) {
			warnings = append(warnings, r.CodeOwners.File+": nobody can approve for rule "+o.Name+"; write an owner as @user or @org/team")
		}
	}
	return warnings
}

// mainFiles returns the path of each root's main.tf, whose code owners are the root's.
func mainFiles(w *Workspace) (files []string) {
	for _, p := range w.Projects {
		for _, at := range Locations(p) {
			files = append(files, path.Join(at.Dir, "main.tf"))
		}
	}
	slices.Sort(files)
	return slices.Compact(files)
}

// miscased returns the globs that match a root only because case is ignored.
func (c *CodeOwners) miscased(mains []string) (ps Problems) {
	folded := make([]string, len(mains))
	for i, file := range mains {
		folded[i] = strings.ToLower(file)
	}
	exact, loose := indexPaths(mains), indexPaths(folded)
	for _, e := range c.entries {
		if c.Regexp || ps.Full() || exact.has(e.fixedNames(), func(file string) bool { return c.matches(e, file) }) {
			continue
		}
		lower := e
		lower.pattern = strings.ToLower(e.pattern)
		var meant string
		matches := func(file string) bool {
			meant = file
			return c.matches(lower, file)
		}
		if loose.has(lower.fixedNames(), matches) {
			dir := path.Dir(mains[slices.Index(folded, meant)])
			message := fmt.Sprintf("%q differs in case from the root in %s, so the forge may ignore this line, which chant enforces", e.pattern, dir)
			ps = append(ps, Problem{Code: CodeInvalid, File: c.File, Line: e.line, Message: message, Next: "write it as the directory is named"})
		}
	}
	return ps
}

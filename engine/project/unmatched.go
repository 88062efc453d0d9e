package project

import (
	"fmt"
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"
)

// Unmatched returns the paths, globs and names of a valid workspace that select nothing. files are those of its repository.
func Unmatched(w *Workspace, files []string) Problems {
	u := &unmatched{Workspace: w, files: indexPaths(files)}
	if bot := w.Declaration.Bot; bot != nil {
		u.bot(bot)
	}
	for _, p := range w.Projects {
		u.exclusions(p)
		u.roots(p)
		u.commands(p)
	}
	return u.problems
}

type unmatched struct {
	*Workspace

	files    *pathIndex
	problems Problems
}

func (u *unmatched) add(file string, line int, field, format string, args ...any) {
	u.problems = append(u.problems, Problem{Code: CodeInvalid, File: file, Line: line, Field: field, Message: fmt.Sprintf(format, args...), Next: "correct or remove it"})
}

const noFile = "%q matches no file"

func (u *unmatched) bot(bot *Bot) {
	globs := func(field string, globs []string) {
		for _, glob := range globs {
			if !u.files.hasGlob(glob) {
				u.add(u.Declaration.File, 0, field, noFile, glob)
			}
		}
	}
	globs("x-bot.plan.paths", bot.Plan.Paths)
	if !slices.Equal(bot.Components, defaultComponents()) {
		globs("x-bot.components", bot.Components)
	}
	var components []*Component
	for _, p := range u.Projects {
		components = append(components, p.Components...)
	}
	for i, env := range bot.Envs {
		u.members(fmt.Sprintf("x-bot.envs[%d].components", i), env, components)
	}
	read := map[string]bool{}
	for _, r := range bot.Rules {
		u.rule(r, components)
		if r.CodeOwners != nil && !read[r.CodeOwners.File] {
			read[r.CodeOwners.File] = true
			u.codeOwners(r.CodeOwners)
		}
	}
}

// members reports the entries of an environment's components that match nothing, unless the list is only the default.
func (u *unmatched) members(field string, env Env, components []*Component) {
	if u.Declaration.Bot.HasDefaults && slices.Equal(env.Components, []string{env.Name + "-*"}) {
		return
	}
	names := make([]string, len(components))
	for i, c := range components {
		names[i] = c.Name
	}
	index := indexPaths(names)
	for _, glob := range env.Components {
		if !index.hasGlob(glob) {
			u.add(u.Declaration.File, env.Line, field, "%q matches no component", glob)
		}
	}
}

// rule reports the roots of an owner rule or policy that exist only in other environments. RuleWarnings reports those
// that do not exist at all.
func (u *unmatched) rule(r Rule, components []*Component) {
	if r.Envs == nil || slices.Contains(r.Envs, "pr-*") {
		return
	}
	envs := slices.DeleteFunc(u.Declaration.Envs(""), func(e Env) bool { return !matchesAny(r.Envs, e.Name) })
	for _, glob := range r.Roots {
		selected := slices.DeleteFunc(slices.Clone(components), func(c *Component) bool {
			return !slices.ContainsFunc(c.Steps(), func(s Step) bool { return s.Gate == nil && matchesAny([]string{glob}, c.MemberOf(s)) })
		})
		inEnvs := func(c *Component) bool { return slices.ContainsFunc(envs, func(e Env) bool { return e.Deploys(c) }) }
		if len(selected) > 0 && !slices.ContainsFunc(selected, inEnvs) {
			u.add(u.Declaration.File, 0, "rule "+r.Name, "%q matches no root of the rule's environments", glob)
		}
	}
}

// codeOwners reports the CODEOWNERS lines that match no file. Each root counts as having a main.tf, because that file's
// owners are the root's.
func (u *unmatched) codeOwners(c *CodeOwners) {
	mains := indexPaths(mainFiles(u.Workspace))
	warned := map[int]bool{}
	for _, p := range slices.Concat(c.unusable, c.miscased(mains.all)) {
		warned[p.Line] = true
	}
	// The forge is not known here, so a path may also be meant as GitLab reads it.
	readings := []*CodeOwners{c, c.OnGitLab()}
	for _, e := range c.entries {
		matches := func(file string) bool {
			return slices.ContainsFunc(readings, func(reading *CodeOwners) bool { return reading.matches(e, file) })
		}
		names := e.fixedNames()
		if !warned[e.line] && !mains.has(names, matches) && !u.files.has(names, matches) && !u.files.leaves(strings.Trim(e.pattern, "/")) {
			u.add(c.File, e.line, "", noFile, e.pattern)
		}
	}
}

// exclusions reports the globs of terraform.exclude that match nothing. It skips a project with a Terragrunt stack,
// whose generated units are not among the files.
func (u *unmatched) exclusions(p Project) {
	if p.Config == nil || len(u.files.byName["terragrunt.stack.hcl"]) > 0 {
		return
	}
	check := func(line int, field string, globs []string) {
		for _, glob := range globs {
			if !u.files.hasBelow(path.Join(p.Dir, glob)) {
				u.add(p.Config.File, line, field, noFile, glob)
			}
		}
	}
	check(0, "terraform.exclude", p.terraform().Exclude)
	for _, r := range p.terraform().Rules {
		check(r.node.Line, r.field+".exclude", r.exclude)
	}
}

// hookScript matches a command that starts with a file of the repository.
var hookScript = regexp.MustCompile(`^\s*(\.\.?/[\w./-]+)(\s|$)`)

// roots reports the paths in the roots' settings that match no file. A path in a root rule is reported only if it
// matches nothing for any of the rule's roots.
func (u *unmatched) roots(p Project) {
	type item struct {
		field string
		index int
	}
	var order []item
	first, matched := map[item]Problem{}, map[item]bool{}
	note := func(root Root, at item, text, glob string) {
		if _, seen := first[at]; !seen {
			order = append(order, at)
			first[at] = Problem{File: root.File, Line: root.Line, Message: text}
		}
		matched[at] = matched[at] || u.files.hasBelow(glob)
	}
	for _, name := range slices.Sorted(maps.Keys(p.Roots)) {
		root := p.Roots[name]
		for i, glob := range root.Watch {
			note(root, item{root.Field() + ".watch", i}, glob, path.Join(p.Dir, glob))
		}
		if !root.Hooks.Any() {
			continue
		}
		if m := hookScript.FindStringSubmatch(root.Hooks.BeforeInit[0]); m != nil { // the first may write later scripts
			note(root, item{root.Field() + ".hooks.beforeInit", 0}, m[1], path.Join(p.Dir, root.Dir, m[1]))
		}
	}
	for _, at := range order {
		if !matched[at] {
			u.add(first[at].File, first[at].Line, at.field, noFile, first[at].Message)
		}
	}
}

func (u *unmatched) commands(p Project) {
	for _, c := range p.Components {
		for _, step := range slices.Concat(c.Steps(), c.FailureCommands()) {
			if !step.IsCommand() {
				continue
			}
			command, _ := step.Command() // an invalid one does not load
			for _, glob := range command.Watch {
				if !u.files.hasBelow(path.Join(p.Dir, glob)) {
					u.add(step.File, step.Line, "watch", noFile, glob)
				}
			}
		}
	}
}

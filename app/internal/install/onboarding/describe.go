package onboarding

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/chant-bot/chant/app/internal/install/scaffold"
	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/engine/snippet"
)

// description is the Markdown of the pull request. Text from the repository never starts a line, and is inert.
type description struct {
	strings.Builder

	scan *scaffold.Result
	most int // items of a list
}

// describe shortens the lists until the text has at most limit bytes.
func describe(scan *scaffold.Result, withCredentials []string, limit int) string {
	for most := 40; ; most /= 2 {
		d := &description{scan: scan, most: most}
		d.linef("This pull request declares what the repository deploys, so that chant plans pull requests and applies what was approved.")
		d.linef("\nchant plans it like any other. For existing infrastructure, the plans should show no changes. " +
			"**If a plan creates resources that exist already, do not approve it:** that root points to the wrong state.")
		d.appliers()
		d.credentials(withCredentials)
		d.roots()
		d.manifests()
		d.envs()
		d.warnings()
		d.findings("Roots that do not parse, and are not declared", scan.Unparsed)
		d.findings("Settings that are not carried over", scan.NotCarried)
		d.findings("Directories that are not roots", scan.Skipped)
		d.linef("\n---\n\nTo change anything, push to `%s`. chant does not update that branch or this description. "+
			"If you close this pull request, chant does not open another.", Branch)
		if d.Len() <= limit || most == 0 {
			return d.String()
		}
	}
}

func (d *description) linef(format string, args ...any) { fmt.Fprintf(d, format+"\n", args...) }

func (d *description) lines(all []string) {
	for _, line := range all[:min(len(all), d.most)] {
		d.linef("%s", line)
	}
	if len(all) > d.most {
		d.linef("\n%d more are not shown. `chant init --dry-run` lists them on the default branch.", len(all)-d.most)
	}
}

// block adds a fenced code block, whose values must have no line break or backtick. It does not use note.Fence, which
// would mask everything below the key "credentials".
func (d *description) block(language, text string) {
	d.linef("\n```%s\n%s\n```\n", language, note.Visible(text))
}

func (d *description) names(all []string) string {
	var shown []string
	for _, name := range all[:min(len(all), d.most)] {
		shown = append(shown, note.Inline(name))
	}
	if len(all) > d.most {
		shown = append(shown, fmt.Sprintf("%d more", len(all)-d.most))
	}
	return strings.Join(shown, ", ")
}

func (d *description) appliers() {
	var items []string
	for _, f := range d.scan.Appliers {
		items = append(items, "- "+note.Inline(f.What)+", in "+note.Inline(f.Why))
	}
	if len(items) == 0 {
		return
	}
	d.linef("\n### Another tool seems to apply today\n")
	d.lines(items)
	d.linef("\nSo chant only plans for now. To switch, turn that tool off, and set this in %s:", note.Inline(d.scan.WorkspaceFile))
	d.block("json", snippet.In(d.scan.WorkspaceFile, snippet.On("x-bot.defaults.applyOnMerge"), snippet.On("x-bot.defaults.blockMerge")).JSON())
	d.linef("If a branch rule requires `chant/plan`, a plan that fails blocks its merge even before the switch. An administrator can remove that status from the rule.")
}

func (d *description) credentials(given []string) {
	var missing, envs []string
	for _, env := range slices.Sorted(maps.Keys(d.scan.Credentials)) {
		if !slices.Contains(given, env) {
			envs = append(envs, env)
			missing = append(missing, strings.TrimSpace(env+" ("+strings.Join(d.scan.Credentials[env], ", ")+")"))
		}
	}
	if len(missing) == 0 {
		return
	}
	d.linef("\n### Missing credentials\n\nThe server has no credentials for %s, so these plans will probably fail.", d.names(missing))
	d.linef("Ask its operator to add them, and then comment `chant plan` here. They can use `chant setup`, or add this to the server's configuration file:")
	d.block("yaml", snippet.Server("").NewCredentials(d.scan.Repository, envs[:min(len(envs), max(d.most, 1))]).YAML())
}

func (d *description) manifests() {
	var rows []string
	for _, m := range d.scan.Manifests {
		rows = append(rows, fmt.Sprintf("| %s | %s | %s |", note.Inline(m.Name), note.Inline(m.Env), note.Inline(m.Dir)))
	}
	if len(rows) > 0 {
		d.linef("\n### Kubernetes manifests\n\n| Component | Environment | Directory |\n|---|---|---|")
		d.lines(rows)
	}
}

func (d *description) roots() {
	if len(d.scan.Roots) == 0 {
		return
	}
	var guessed, certain []string
	for _, r := range d.scan.Roots {
		row := fmt.Sprintf("| %s | %s | %s | %s | %s |", note.Inline(r.Name), note.Inline(r.Env), note.Inline(r.Dir), note.Inline(cmp.Or(r.Workspace, "default")), d.names(r.Guess))
		if len(r.Guess) > 0 {
			guessed = append(guessed, row)
		} else {
			certain = append(certain, row)
		}
	}
	d.linef("\n### Roots\n\n| Root | Environment | Directory | Workspace | Guessed |\n|---|---|---|---|---|")
	d.lines(slices.Concat(guessed, certain))
	if len(guessed) > 0 {
		d.linef("\nCheck each guessed setting in %s. Leave its `guess` there, unless the root is new: it stops a plan against an empty state.", note.Inline(d.scan.ConfigFile))
	}
}

func (d *description) envs() {
	var rows, names []string
	for _, env := range d.scan.Envs {
		names = append(names, env.Name)
		when := "after the merge"
		if !env.ApplyOnMerge {
			when = "not yet"
		} else if len(env.After) > 0 {
			when = "after " + d.names(env.After)
		}
		rows = append(rows, fmt.Sprintf("| %s | %s | %s |", note.Inline(env.Name), when, cmp.Or(d.names(env.Approvers), "anyone with write access")))
	}
	d.linef("\n### Environments\n\n| Environment | Applies | Who may approve |\n|---|---|---|")
	d.lines(rows)
	if file := d.scan.CodeOwners; file != "" {
		d.linef("\nThe owners in %s must approve too. If you do not want that, delete `owners` from %s before you merge.", note.Inline(file), note.Inline(d.scan.WorkspaceFile))
	}
	d.linef("\nTo limit who may approve, keep your settings and add this to %s:", note.Inline(d.scan.WorkspaceFile))
	d.block("json", d.scan.ApproversBlock(names[:min(len(names), max(d.most, 1))]...).JSON())
	if d.scan.ReviewRules {
		d.linef("Authors cannot approve their own changes.")
	}
	if len(d.scan.Required) == 0 {
		d.linef("A merge waits for no CI check.")
	} else {
		d.linef("A merge applies once these checks pass: %s.", d.names(d.scan.Required))
	}
}

func (d *description) warnings() {
	var items []string
	for _, w := range d.scan.Warnings {
		if w.Code != scaffold.CredentialsWarning { // it has its own section
			items = append(items, strings.TrimSpace("- [ ] "+note.Text(w.Message)+" "+d.names(w.About)))
		}
	}
	if len(items) > 0 {
		d.linef("\n### Before you merge\n")
		d.lines(items)
	}
}

// findings adds a list of what the scan left out, with one item for each reason.
func (d *description) findings(title string, all []scaffold.Finding) {
	things := map[string][]string{}
	for _, f := range all {
		things[f.Why] = append(things[f.Why], f.What)
	}
	var items []string
	for _, why := range slices.Sorted(maps.Keys(things)) {
		items = append(items, "- "+d.names(things[why])+": "+note.Text(why))
	}
	if len(items) > 0 {
		d.linef("\n### %s\n", title)
		d.lines(items)
	}
}

package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"text/tabwriter"

	"github.com/chant-bot/chant/app/internal/install/cifiles"
	"github.com/chant-bot/chant/app/internal/install/scaffold"
	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/engine/drivers/git"
)

// InitOptions are those of `chant init`.
type InitOptions struct {
	Branch  string   `placeholder:"NAME" help:"Branch to deploy. Default: the repository's default branch."`
	Forge   string   `placeholder:"NAME" help:"github, gitlab, forgejo or gitea. Default: told by the remote and the CI files."`
	Include []string `placeholder:"GLOB" help:"Also declare roots in these directories, such as examples/basic."`
	Exclude []string `placeholder:"GLOB" help:"Leave out these directories, in later runs too."`
	DryRun  bool     `help:"Print the result and write nothing."`
	Force   bool     `help:"Replace the existing declaration instead of adding to it."`
	JSON    bool     `name:"json" help:"Print the result as JSON."`

	AtlantisRepos string `placeholder:"FILE" help:"Import the policies in this repos.yaml of an Atlantis server. Default: repos.yaml at the top of the repository."`
}

// Init scans the checkout and writes its declaration, or adds new roots to it.
func Init(ctx context.Context, h *Host, o InitOptions) error {
	if !slices.Contains([]string{"", cifiles.GitHub, cifiles.GitLab, cifiles.Forgejo, cifiles.Gitea}, o.Forge) {
		return Misuse("--forge must be github, gitlab, forgejo or gitea, not %q", o.Forge)
	}
	for _, globs := range [][]string{o.Include, o.Exclude} {
		for i, glob := range globs {
			if globs[i] = path.Clean(filepath.ToSlash(glob)); glob == "" || !fs.ValidPath(globs[i]) {
				return Misuse("%q must be a directory or a glob, relative to the top of the repository", glob)
			}
		}
	}
	top, err := topOf(h.Dir)
	if err != nil {
		return err
	}
	survey, err := git.SurveyOf(ctx, top, h.Environ)
	if err != nil {
		return err
	}
	if o.AtlantisRepos != "" {
		o.AtlantisRepos = h.process().path(o.AtlantisRepos)
	}
	result, err := scaffold.Infer(scaffold.Options{Dir: top, Survey: survey, Branch: o.Branch, Forge: o.Forge, Include: o.Include, Exclude: o.Exclude, Force: o.Force, AtlantisRepos: o.AtlantisRepos})
	if err == nil && !o.DryRun {
		if err := result.Write(top); err != nil {
			return err
		}
	}
	switch {
	case result == nil:
		return err
	case o.JSON:
		err = errors.Join(err, h.out().json(result))
	case err != nil:
		h.out().sayLeftOut(result)
	default:
		h.out().sayInferred(result, o.DryRun)
	}
	if err == nil && len(result.Unparsed) > 0 {
		return errors.New("some roots do not parse and are not declared; correct them and run `chant init` again, or --exclude them")
	}
	return err
}

func (term printer) sayInferred(r *scaffold.Result, dryRun bool) {
	if len(r.Manifests) > 0 {
		term.sayManifests(r)
	} else {
		term.sayRoots(r)
	}
	term.sayEnvs(r)
	switch {
	case r.GreenOnMerge:
		term.sayf("\nChecks: none is required, so every commit on %s may apply (greenOnMerge).", r.Branch)
	case len(r.Required) > 0:
		term.sayf("\nChecks that a commit on %s must pass:\n  %s", r.Branch, strings.Join(r.Required, "\n  "))
	}
	if r.CodeOwners != "" {
		term.sayf(`The owners in %s must approve too. If you do not want that, delete "owners" from %s.`, r.CodeOwners, r.WorkspaceFile)
	}
	if r.ReviewRules {
		term.sayf("Review rules are on: an approver must have reviewed the pull request and must not be its author.")
	}
	var others []scaffold.Finding
	for _, c := range r.OtherChecks {
		others = append(others, scaffold.Finding{What: c.Name + " in " + c.File, Why: c.Unfit})
	}
	term.sayFindings("Checks that cannot be required", others, 5)
	term.sayLeftOut(r)
	if len(r.Warnings) > 0 {
		term.sayf("\nBefore the first apply:")
	}
	for _, w := range r.Warnings {
		if term.sayf("  - %s", w.Message); len(w.About) > 0 {
			term.sayf("    %s", someOf(w.About, 8))
		}
	}
	if block := r.CredentialsBlock(); !block.Empty() {
		term.sayf("\nEnter the credentials on the server's setup page, or add to %s:\n", block.File)
		fmt.Fprintln(*term.stdout, note.Visible(block.YAML())) // sayf would mask all of "credentials"
	}
	term.sayf("")
	for _, f := range r.Files {
		if dryRun {
			term.sayf("Would %s %s:\n%s", f.Action, f.Name, f.Content)
		} else {
			term.sayf("%sd %s.", strings.ToUpper(f.Action[:1])+f.Action[1:], f.Name)
		}
	}
	switch {
	case len(r.Files) == 0:
		term.sayf("Nothing to add.")
	case dryRun:
	case len(r.Manifests) > 0:
		term.sayf("Next: open a pull request into %s with these files. Their rules hold once it is merged.", r.Branch)
	default:
		term.sayf("Next: compare the roots with their backends (chant roots --check), and open a pull request into %s with these files. Their rules hold once it is merged.", r.Branch)
	}
}

func (term printer) sayManifests(r *scaffold.Result) {
	term.sayf("Kubernetes manifests: %d", len(r.Manifests))
	for _, m := range r.Manifests {
		term.sayf("  %s in %s: %s", m.Name, m.Env, m.Dir)
	}
}

func (term printer) sayRoots(r *scaffold.Result) {
	var table strings.Builder
	w, added := tabwriter.NewWriter(&table, 0, 0, 2, ' ', 0), 0
	for _, root := range r.Roots {
		if root.Declared {
			continue
		}
		added++
		var notes []string
		note := func(label string, values ...string) {
			if text := strings.Join(values, ", "); text != "" {
				notes = append(notes, label+text)
			}
		}
		if root.Terragrunt {
			note("", "Terragrunt")
		}
		note("", strings.TrimSpace(root.Binary+" "+root.Version))
		note("workspace ", root.Workspace)
		note("vars ", root.VarFiles...)
		note("backend ", root.BackendFiles...)
		if root.Hooks.Any() {
			note("", "hooks")
		}
		note("guessed: ", root.Guess...)
		note("after ", someOf(slices.Compact(slices.Sorted(slices.Values(slices.Concat(root.DependsOn, root.Follows)))), 5))
		_, _ = fmt.Fprintf(w, "  %s\t%s\t%s\t%s\n", root.Name, root.Env, root.Dir, strings.Join(notes, "; "))
	}
	_ = w.Flush()
	if term.sayf("Roots: %d new, %d already declared", added, len(r.Roots)-added); added == 0 {
		return
	}
	for line := range strings.Lines(table.String()) {
		term.sayf("%s", strings.TrimRight(line, " \n"))
	}
}

func (term printer) sayEnvs(r *scaffold.Result) {
	if len(r.Envs) > 0 {
		term.sayf("\n" + `Environments ("after" orders them, and "approvers" says who may approve):`)
	}
	for _, env := range r.Envs {
		when := "applies on merge"
		if !env.ApplyOnMerge {
			when = "only plans"
		}
		if len(env.After) > 0 {
			when += "; comes after " + strings.Join(env.After, ", ")
		}
		term.sayf("  %s: %s; %s may approve", env.Name, when, cmp.Or(strings.Join(env.Approvers, ", "), "anyone with write access"))
	}
	if len(r.Appliers) == 0 {
		return
	}
	var tools []string
	for _, f := range r.Appliers {
		tools = append(tools, f.What+" ("+f.Why+")")
	}
	term.sayf("\nThese seem to apply today: %s", someOf(tools, 8))
	if slices.ContainsFunc(r.Envs, func(env scaffold.Env) bool { return !env.ApplyOnMerge }) {
		term.sayf("To switch to chant, at once or earliest environment first, turn them off and %s", r.SwitchBlock().Add())
	}
}

func (term printer) sayLeftOut(r *scaffold.Result) {
	term.sayFindings("Not roots (--include DIR declares one)", r.Skipped, 5)
	term.sayFindings("Could not parse", r.Unparsed, len(r.Unparsed))
	term.sayFindings("Not carried over", r.NotCarried, len(r.NotCarried))
}

// sayFindings prints one line for each reason, with at most n of the things that have it.
func (term printer) sayFindings(title string, findings []scaffold.Finding, n int) {
	var reasons []string
	things := map[string][]string{}
	for _, f := range findings {
		if things[f.Why] == nil {
			reasons = append(reasons, f.Why)
		}
		things[f.Why] = append(things[f.Why], f.What)
	}
	if len(reasons) > 0 {
		term.sayf("\n%s:", title)
	}
	for _, why := range reasons {
		term.sayf("  - %s\n    %s", why, someOf(things[why], n))
	}
}

func someOf(names []string, n int) string {
	if len(names) <= n {
		return strings.Join(names, ", ")
	}
	return fmt.Sprintf("%s and %d more", strings.Join(names[:n], ", "), len(names)-n)
}

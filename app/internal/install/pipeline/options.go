package pipeline

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/snippet"
)

// Options are the flags of `chant build`.
type Options struct {
	Components    bool     `help:"Generate for the project's components. Required."`
	Generate      string   `placeholder:"FORGE" help:"Forge to generate for: github, github-enterprise, gitlab, forgejo or gitea. Required."`
	PRLoop        bool     `name:"pr-loop" help:"Plan pull requests and record their merges. Required."`
	ApplyOnMerge  bool     `help:"Also apply each green commit. Needs ci.green."`
	WaveGate      string   `placeholder:"GATE" help:"Apply in one job per wave. A wave whose plan changed waits at GATE-wave-N."`
	RequireReview bool     `help:"Count only approvals by reviewers who did not write the change."`
	Env           string   `placeholder:"ENV" help:"Environment. Default: the only one declared."`
	Gate          string   `placeholder:"GATE" help:"Gate of the pull requests. Default: the declared one, or pr-apply."`
	Branch        string   `placeholder:"BRANCH" help:"Target branch. Default: the declared one, or main (GitLab: the default branch)."`
	Image         string   `placeholder:"IMAGE" help:"Container image of the jobs. Default: none on GitHub or with --install, otherwise node:26."`
	Install       string   `placeholder:"COMMAND" help:"Shell command that puts chant and Terraform on PATH. Replaces the default download."`
	Runner        []string `placeholder:"LABEL" help:"Runner labels or tags. Default: ubuntu-latest on GitHub and Gitea, self-hosted on Enterprise Server, docker on Forgejo."`
	PassEnv       []string `placeholder:"NAME" help:"Variables that the jobs pass to Terraform, such as default,TF_VAR_*."`
	ReportURL     string   `name:"report-url" placeholder:"URL" help:"Post the progress of applies to this URL, with the secret CHANT_REPORT_TOKEN."`
	Stage         string   `placeholder:"STAGE" help:"GitLab stage of the jobs. Default: the last one in .gitlab-ci.yml."`
	JobPrefix     string   `placeholder:"TEXT" help:"Prefix for job names that would clash with your own."`
	Output        string   `short:"o" placeholder:"FILE" help:"File to write. Default: chant-pr-ENV.yml in the forge's directory."`
}

// UsageError is an error in the options.
type UsageError string

func (e UsageError) Error() string { return string(e) }

func usage(format string, args ...any) error { return UsageError(fmt.Sprintf(format, args...)) }

// syntax limits a value to text that no forge reads as an expression or a pattern.
type syntax struct {
	pattern *regexp.Regexp
	want    string
}

var (
	nameSyntax   = syntax{regexp.MustCompile(`^[A-Za-z0-9][\w.-]{0,99}$`), "letters, digits, dots, dashes and underscores"}
	jobSyntax    = syntax{regexp.MustCompile(`^[A-Za-z][\w-]*$`), "a letter, followed by letters, digits, dashes and underscores"}
	branchSyntax = syntax{regexp.MustCompile(`^[\pL\w][\pL\w./@-]*$`), "letters, digits and . / @ _ -"}
	pathSyntax   = syntax{regexp.MustCompile(`^[\pL\w./@][\pL\w./@+ -]*$`), "letters, digits, spaces and . / @ + _ -"}
	namesSyntax  = syntax{regexp.MustCompile(`^[\w*?]+(,[\w*?]+)*$`), "names or patterns separated by commas, without values"}
	urlSyntax    = syntax{regexp.MustCompile(`^https?://[\w.-]+(:\d+)?(/[\w./~%-]*)?$`), "an http or https address without a login or a query"}
	lineSyntax   = syntax{regexp.MustCompile(`^[^\pC\p{Zl}\p{Zp}]+$`), "a single line without tabs"}
)

func (s syntax) check(what, value string) error {
	if value == "" || s.pattern.MatchString(value) {
		return nil
	}
	return usage("%s cannot be used in a pipeline; use %s", what, s.want)
}

type textFlag struct {
	name, value string
	syntax      syntax
}

func (o Options) textFlags() []textFlag {
	return []textFlag{
		{"--wave-gate", o.WaveGate, nameSyntax},
		{"--env", o.Env, nameSyntax},
		{"--gate", o.Gate, nameSyntax},
		{"--branch", o.Branch, branchSyntax},
		{"--image", o.Image, lineSyntax},
		{"--install", o.Install, lineSyntax},
		{"--runner", strings.Join(o.Runner, ","), lineSyntax},
		{"--pass-env", strings.Join(o.PassEnv, ","), namesSyntax},
		{"--report-url", o.ReportURL, urlSyntax},
		{"--stage", o.Stage, lineSyntax},
		{"--job-prefix", o.JobPrefix, jobSyntax},
		{"--output", o.Output, pathSyntax},
	}
}

// Check reports the errors that do not depend on the workspace.
func (o Options) Check() error {
	switch {
	case !o.Components || !o.PRLoop || o.Generate == "":
		return usage("chant build generates only the pull request pipeline; pass --components --generate FORGE --pr-loop")
	case forges[o.Generate].kind == "":
		return usage("--generate %q is unknown; use github, github-enterprise, gitlab, forgejo or gitea", o.Generate)
	case o.ReportURL != "" && !o.ApplyOnMerge:
		return usage("--report-url needs --apply-on-merge: only applies report their progress")
	case o.Stage != "" && o.Generate != gitlab:
		return usage("--stage is only for --generate gitlab")
	}
	for _, f := range o.textFlags() {
		if err := f.syntax.check("the value of "+f.name, f.value); err != nil {
			return err
		}
	}
	return nil
}

// command returns the command line that gives these options.
func (o Options) command() string {
	line := "chant build --components --generate " + o.Generate + " --pr-loop" +
		when(o.ApplyOnMerge, " --apply-on-merge") + when(o.RequireReview, " --require-review")
	var flags strings.Builder
	for _, f := range o.textFlags() {
		flags.WriteString(flag(f.name, f.value))
	}
	return line + flags.String()
}

func (o Options) declaredEnv(d *project.Declaration) (project.Env, error) {
	envs := d.Envs(o.Env)
	var names []string
	for _, e := range envs {
		names = append(names, e.Name)
	}
	switch i := slices.Index(names, o.Env); {
	case names[0] == "":
		return project.Env{}, usage("%s declares no environment; name one with --env", d.File)
	case i >= 0:
		return envs[i], nil
	case o.Env == "" && len(envs) == 1:
		return envs[0], nil
	}
	return project.Env{}, usage("--env must be an environment that %s declares: %s", d.File, strings.Join(names, ", "))
}

// resolve adds the flags to the declared environment.
func (p *pipeline) resolve() error {
	o, d := p.Options, p.Workspace.Declaration
	e, err := o.declaredEnv(d)
	if err != nil {
		return err
	}
	for _, f := range []struct{ flag, given, declared string }{
		{"--branch", o.Branch, e.Branch},
		{"--wave-gate", o.WaveGate, e.WaveGate},
		{"--gate", o.Gate, when(p.declared(), e.Gate)},
	} {
		if f.given != "" && f.declared != "" && f.given != f.declared {
			return usage("%s %s contradicts %s, where environment %s has %s; change it there, or omit the flag", f.flag, f.given, d.File, e.Name, f.declared)
		}
	}
	p.Env = e
	p.Env.Branch = cmp.Or(e.Branch, o.Branch, when(o.Generate != gitlab, "main"))
	p.Env.Gate, p.Env.WaveGate = cmp.Or(o.Gate, e.Gate), cmp.Or(o.WaveGate, e.WaveGate)
	p.Env.ApplyOnMerge, p.Env.RequireReview = o.ApplyOnMerge, o.RequireReview || e.RequireReview
	return cmp.Or(p.checkApply(e),
		branchSyntax.check(fmt.Sprintf("branch %q", p.Env.Branch), p.Env.Branch),
		pathSyntax.check(fmt.Sprintf("directory %q", p.Project.Dir), p.Project.Dir))
}

func (p *pipeline) checkApply(declared project.Env) error {
	o, d, e := p.Options, p.Workspace.Declaration, p.Env
	switch {
	case o.WaveGate != "" && !e.ApplyOnMerge:
		return usage("--wave-gate needs --apply-on-merge: without it, the pipeline applies nothing")
	case p.Server() && (e.ApplyOnMerge != declared.ApplyOnMerge || e.WaveGate != declared.WaveGate || e.RequireReview != declared.RequireReview):
		return usage(`environment %s has "execution": "ci", and the server cannot see flags; make the flags agree with applyOnMerge, waveGate and requireReview in %s`, e.Name, d.File)
	case !e.ApplyOnMerge && declared.ApplyOnMerge:
		p.warn("%s sets applyOnMerge for %s, but this pipeline only records; to apply, add --apply-on-merge", d.File, e.Name)
	case !e.ApplyOnMerge:
	case d.Green == nil:
		return fmt.Errorf("%s declares no ci.green, which --apply-on-merge needs; %s", d.File, snippet.NeedsGreen(d.File, e.Branch))
	case d.Green.Branch != e.Branch:
		return usage("--apply-on-merge would apply nothing: environment %s is on branch %s, but ci.green.branch is %s", e.Name, e.Branch, d.Green.Branch)
	case o.Generate == gitlab && !p.Server() && !d.TagPipelines(false):
		return usage("--apply-on-merge needs tag pipelines on GitLab; remove x-bot.gitlabTagPipelines from %s", d.File)
	case p.declared() && !declared.ApplyOnMerge:
		p.warn("--apply-on-merge overrides %s, where environment %s does not apply on merge", d.File, e.Name)
	}
	return nil
}

func (p *pipeline) declared() bool {
	bot := p.Workspace.Declaration.Bot
	return bot != nil && len(bot.Envs) > 0
}

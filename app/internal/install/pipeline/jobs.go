package pipeline

import (
	"fmt"
	"maps"
	"slices"
	"strings"
)

// job is one job that runs chant.
type job struct {
	P *pipeline

	ID       string
	Stage    string // plan, record, comment, queue, apply or tick
	Command  string
	Settings settings
	Wave     string // "-wave-N", or empty
	After    string // the job of the previous wave
	// Scheduled marks the apply that follows the comment job on GitLab.
	Scheduled bool
}

// Terraform reports whether the job runs Terraform.
func (j job) Terraform() bool { return j.Stage == "plan" || j.Stage == "record" || j.Stage == "apply" }

// JobID names a job. On GitLab, all pipelines of a repository share one namespace.
func (p *pipeline) JobID(name string) string {
	if p.GitLab() {
		name = when(p.Project.ProjectName != "", p.Project.ProjectName+"-") + name + when(len(p.Workspace.Declaration.Envs("")) > 1, "-"+p.Env.Name)
	}
	return p.Options.JobPrefix + name
}

func (p *pipeline) newJob(stage, flags string) job {
	j := job{P: p, ID: p.JobID(stage), Stage: stage, Settings: p.settings[stage]}
	if stage == "record" && j.Settings.node == nil {
		j.Settings = p.settings["plan"]
	}
	approves := stage != "queue"
	j.Command = "chant ci run " + stage + flags + flag("--env", p.Env.Name) + flag("--forge", p.forge().kind) +
		flag("--branch", p.Env.Branch) + when(p.Env.Branch == "", ` --branch "$CI_DEFAULT_BRANCH"`) +
		when(approves, flag("--gate", p.Options.Gate)) + flag("--member", p.Project.ProjectName) + when(approves && p.Env.RequireReview, " --require-review") +
		when(len(p.Workspace.Projects) > 1 && (stage == "record" || stage == "apply"), " --only-project") +
		when(stage == "apply", flag("--report-url", p.Options.ReportURL))
	if j.Terraform() {
		j.Command += flag("--pass-env", strings.Join(p.Options.PassEnv, ",")) + when(p.Options.Install == "", " --terraform-download")
	}
	return j
}

func (p *pipeline) addJobs() error {
	p.Jobs = []job{p.newJob("plan", when(p.Env.ApplyOnMerge, " --apply-on-merge")), p.newJob("record", "")}
	if !p.Server() {
		p.Jobs = append(p.Jobs, p.newJob("comment", ""))
	}
	if p.GitHub() && !p.Server() { // on GitLab, the plan job handles merge trains
		p.Jobs = append(p.Jobs, p.newJob("queue", ` --commit "$GITHUB_SHA"`))
	}
	if !p.Env.ApplyOnMerge {
		return nil
	}
	if p.GitLab() && p.Ticks() {
		p.Jobs, p.Needs = append(p.Jobs, p.Tick()), p.tickNeeds()
	}
	if p.GitLab() && !p.Server() {
		// One job runs all waves, because a GitLab job cannot skip the jobs after it.
		j := p.newJob("apply", flag("--wave-gate", p.Env.WaveGate)+" --if-due")
		j.ID, j.Scheduled = p.JobID("scheduled-apply"), true
		p.Jobs = append(p.Jobs, j)
	}
	if p.Env.WaveGate != "" {
		return p.addWaves()
	}
	p.Jobs = append(p.Jobs, p.newJob("apply", ""))
	return nil
}

func (p *pipeline) addWaves() error {
	waves, err := p.CountWaves(p.Env)
	if err != nil {
		return err
	}
	previous := ""
	for k := 1; k <= max(waves, 1); k++ {
		j := p.newJob("apply", fmt.Sprintf(" --wave-gate %s --wave %d", p.Env.WaveGate, k)+when(k >= waves, " --last-wave"))
		j.Wave = fmt.Sprintf("-wave-%d", k)
		j.ID, j.After = p.JobID("apply"+j.Wave), previous
		p.Jobs, previous = append(p.Jobs, j), j.ID
	}
	return nil
}

// checkNames refuses job names that GitLab would merge with other jobs, or that ci.green would wait for.
func (p *pipeline) checkNames() error {
	checks := map[string]string{} // job -> workflow
	for _, j := range p.Jobs {
		checks[j.ID] = p.Name()
		for _, other := range p.others {
			if _, taken := other.jobs[j.ID]; taken && p.GitLab() && j.Stage != "tick" {
				return usage("%s already has a job named %s; rename it, or add --job-prefix %s-", other.Path, j.ID, p.Name())
			}
		}
	}
	if p.Ticks() {
		checks[p.Tick().ID] = tickName
	}
	for _, name := range slices.Sorted(maps.Keys(checks)) {
		if p.forge().kind == forgejo {
			name = checks[name] + " / " + name + " (push)"
		}
		if pattern := p.requiredAs(name); pattern != "" {
			return usage("ci.green requires %q, which matches chant's own job %q, so commits would not go green; narrow the pattern in %s, or use --job-prefix",
				pattern, name, p.Workspace.Declaration.File)
		}
	}
	return nil
}

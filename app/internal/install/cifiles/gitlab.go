package cifiles

import (
	"cmp"
	"errors"
	"io/fs"
	"slices"
	"strings"

	"github.com/chant-bot/chant/engine/drivers/declare/looseyaml"
	"github.com/chant-bot/chant/engine/project"
)

const gitLabFile = ".gitlab-ci.yml"

// pipeline is .gitlab-ci.yml merged with its local includes.
type pipeline struct {
	Workflow

	repo   fs.FS
	branch string // the default branch
	top    *project.Node
	seen   map[string]bool
}

func readGitLab(repo fs.FS, branch string) []Workflow {
	if _, err := fs.Stat(repo, gitLabFile); errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	p := &pipeline{Workflow: Workflow{File: gitLabFile}, repo: repo, branch: branch, top: &project.Node{Kind: project.Object}, seen: map[string]bool{}}
	if p.include(gitLabFile); p.Err == nil {
		p.judge()
	}
	return []Workflow{p.Workflow}
}

// include merges a file below what has been read, as later files override earlier ones.
func (p *pipeline) include(file string) {
	if p.seen[file] {
		return
	}
	p.seen[file] = true
	n, generated, err := parse(p.repo, file)
	p.Err = cmp.Or(p.Err, err)
	if err != nil || generated {
		return
	}
	for _, f := range n.Fields {
		if have := p.top.Get(f.Name); have != nil && have.Kind == project.Object {
			looseyaml.Inherit(have, f.Value)
		}
	}
	looseyaml.Inherit(p.top, n)
	for _, item := range slices.Backward(looseyaml.List(n.Get("include"))) {
		local := strings.TrimPrefix(cmp.Or(looseyaml.Text(item), looseyaml.Text(item.Get("local"))), "/")
		files, _ := fs.Glob(p.repo, local)
		if local == "" || len(files) == 0 || item.Get("rules") != nil || item.Get("inputs") != nil {
			name := cmp.Or(local, strings.Join(looseyaml.Texts(item), " "))
			p.Unread = append(p.Unread, name)
			if mayApply(name) {
				p.Applies = append(p.Applies, name)
			}
			continue
		}
		for _, included := range slices.Backward(files) {
			p.include(included)
		}
	}
}

// resolve applies extends. It reports false if a parent is not in the repository.
func (p *pipeline) resolve(name string, depth int) (*project.Node, bool) {
	own := p.top.Get(name)
	job, complete := &project.Node{Kind: project.Object}, own != nil && depth < 11 && p.spend(1)
	if !complete {
		return job, false
	}
	looseyaml.Inherit(job, own)
	for _, parent := range slices.Backward(looseyaml.Texts(own.Get("extends"))) {
		inherited, ok := p.resolve(parent, depth+1)
		looseyaml.Inherit(job, inherited)
		if !ok {
			return job, false
		}
	}
	return job, true
}

// items flattens a list and follows !reference. An item that cannot be found is nil.
func (p *pipeline) items(n *project.Node, depth int) (all []*project.Node) {
	switch {
	case n == nil || depth > 10 || !p.spend(1):
		return []*project.Node{nil}
	case n.Kind != project.Array:
		return []*project.Node{n}
	case n.Text == "!reference":
		target := p.top
		for _, key := range looseyaml.Texts(n) {
			target = target.Get(key)
		}
		return p.items(target, depth+1)
	}
	for _, item := range n.Items {
		all = append(all, p.items(item, depth+1)...)
	}
	return all
}

// push returns the variables of a push to a branch or a tag.
func (p *pipeline) push(branch, tag string) map[string]string {
	return map[string]string{
		"CI_PIPELINE_SOURCE": "push", "CI_DEFAULT_BRANCH": p.branch, "CI_COMMIT_BRANCH": branch, "CI_COMMIT_TAG": tag,
		"CI_COMMIT_REF_NAME": branch + tag, "CI_OPEN_MERGE_REQUESTS": "",
	}
}

// outcomes returns each value that "when" may have for a job or for the workflow.
func (p *pipeline) outcomes(job *project.Node, known map[string]string) (whens []string) {
	when := cmp.Or(looseyaml.Text(job.Get("when")), "on_success")
	if job.Get("rules") == nil {
		runs := min(refsMatch(job.Get("only"), known, yes), yes-refsMatch(job.Get("except"), known, no))
		return map[truth][]string{yes: {when}, maybe: {when, "never"}, no: {"never"}}[runs]
	}
	for _, rule := range p.items(job.Get("rules"), 0) {
		match := holds(cmp.Or(looseyaml.Text(rule.Get("if")), "true"), known)
		if rule == nil {
			return append(whens, when, "never")
		}
		if rule.Get("changes") != nil || rule.Get("exists") != nil {
			match = min(match, maybe)
		}
		outcome := cmp.Or(looseyaml.Text(rule.Get("when")), when)
		if looseyaml.Text(rule.Get("allow_failure")) == "true" && outcome != "never" {
			outcome = "optional"
		}
		if match != no {
			whens = append(whens, outcome)
		}
		if match == yes {
			return whens
		}
	}
	return append(whens, "never")
}

// refsMatch evaluates only or except.
func refsMatch(filter *project.Node, known map[string]string, absent truth) truth {
	if filter == nil || filter.Kind == project.Null {
		return absent
	}
	refs, match := filter, no
	if filter.Kind == project.Object {
		if refs = filter.Get("refs"); refs == nil {
			return maybe
		}
	}
	kind := "branches"
	if known["CI_COMMIT_TAG"] != "" {
		kind = "tags"
	}
	for _, ref := range looseyaml.Texts(refs) {
		switch {
		case strings.Contains(ref, "@"):
			match = max(match, maybe)
		case strings.HasPrefix(ref, "/"):
			match = max(match, matchRegexp(ref, known["CI_COMMIT_REF_NAME"]))
		default:
			match = max(match, truthOf(ref == kind || ref == "pushes" || ref == known["CI_COMMIT_REF_NAME"]))
		}
	}
	if len(filter.Fields) > 1 && match == absent { // the filter's "changes" or "variables" decide at run time
		return maybe
	}
	return match
}

func always(whens []string) bool {
	return !slices.ContainsFunc(whens, func(when string) bool { return when != "on_success" && when != "always" && when != "delayed" })
}

func (p *pipeline) mayRun(job *project.Node, known map[string]string) bool {
	runs := func(when string) bool { return when != "never" && when != "manual" }
	return slices.ContainsFunc(p.outcomes(p.top.Get("workflow"), known), runs) && slices.ContainsFunc(p.outcomes(job, known), runs)
}

func (p *pipeline) judge() {
	keywords := strings.Fields("default include stages variables workflow image services cache before_script after_script spec")
	stages := looseyaml.Texts(p.top.Get("stages"))
	if stages == nil {
		stages = []string{"build", "test", "deploy"}
	}
	stageOf := func(job *project.Node) int {
		return slices.Index(slices.Concat([]string{".pre"}, stages, []string{".post"}), cmp.Or(looseyaml.Text(job.Get("stage")), "test"))
	}
	jobs, unfit, needs := map[string]*project.Node{}, map[string]string{}, map[string][]string{}
	var names []string
	blocked := len(stages) + 2 // index of the first stage with a manual job that blocks later stages
	for _, f := range p.top.Fields {
		if f.Value.Kind != project.Object || strings.HasPrefix(f.Name, ".") || slices.Contains(keywords, f.Name) {
			continue
		}
		job, complete := p.resolve(f.Name, 0)
		names, jobs[f.Name], unfit[f.Name] = append(names, f.Name), job, p.unfit(job, complete)
		if unfit[f.Name] == unfitApplies {
			p.Applies = append(p.Applies, f.Name)
		}
		for _, need := range looseyaml.List(job.Get("needs")) {
			needs[f.Name] = append(needs[f.Name], cmp.Or(looseyaml.Text(need), looseyaml.Text(need.Get("job"))))
		}
		mayFail := looseyaml.Text(job.Get("allow_failure"))
		if slices.Contains(p.outcomes(job, p.push(p.branch, "")), "manual") && (mayFail == "false" || mayFail == "" && job.Get("rules") != nil) {
			blocked = min(blocked, stageOf(job))
		}
		p.OnTags = p.OnTags || p.mayRun(job, p.push("", greenTag))
		p.OnLedger = p.OnLedger || p.mayRun(job, p.push(ledgerBranch, ""))
	}
	for name, job := range jobs {
		if job.Get("needs") == nil && stageOf(job) > blocked {
			unfit[name] = cmp.Or(unfit[name], "it waits for a manual job")
		}
	}
	spread(unfit, needs)
	p.onBranch = true
	for _, name := range names {
		check := Check{Name: name, Unfit: unfit[name]}
		if parallel := jobs[name].Get("parallel"); parallel.Get("matrix") != nil {
			check.Name += ": [*]"
		} else if parallel != nil {
			check.Name += " */*"
		}
		p.Checks = append(p.Checks, check)
	}
}

func (p *pipeline) unfit(job *project.Node, complete bool) string {
	var lines []string
	for _, line := range p.items(job.Get("script"), 0) {
		lines = append(lines, looseyaml.Text(line))
	}
	script, known := strings.Join(lines, "\n"), p.push(p.branch, "")
	switch {
	case (&follower{repo: p.repo}).script(".", script):
		return unfitApplies
	case chantCommand.MatchString(script):
		return unfitChant
	case !complete || job.Get("script") == nil && job.Get("trigger") == nil && job.Get("run") == nil:
		return "a part of it is defined outside the repository"
	case !always(p.outcomes(p.top.Get("workflow"), known)):
		return "workflow:rules may skip the pipeline"
	case !always(p.outcomes(job, known)):
		return unfitCondition
	case job.Get("environment") != nil:
		return unfitDeploys
	case job.Get("allow_failure") != nil && looseyaml.Text(job.Get("allow_failure")) != "false":
		return unfitMayFail
	}
	return ""
}

package forgetest

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
)

// Origin says what started a job. The zero value is a push to the commit's branch.
type Origin struct {
	// Workflow is a GitHub workflow, or the trigger job of a GitLab child pipeline.
	Workflow string
	// Ref is the short name of another branch or a tag.
	Ref string
	// Scheduled is true for a scheduled run.
	Scheduled bool
}

func (o Origin) event() string {
	if o.Scheduled {
		return "schedule"
	}
	return "push"
}

// AddCheck adds an attempt of a job. The conclusion is "success", "failure" or
// "skipped", or empty for a queued job.
func (r *Repo) AddCheck(o Origin, sha, name, conclusion string) error {
	r.f.mu.Lock()
	defer r.f.mu.Unlock()
	return r.addCheck(o, sha, name, conclusion)
}

func (r *Repo) addCheck(o Origin, sha, name, conclusion string) error {
	if d, ok := r.f.dialect.(forgejo); ok {
		link := fmt.Sprintf("/%s/actions/runs/%d/jobs/0", r.fullName(), r.suiteOf(o, sha))
		if _, err := d.addStatus(r, sha, Status{Context: name, State: cmp.Or(conclusion, "pending"), TargetURL: link, Creator: d.actions()}); err != nil {
			return err
		}
		return nil
	}
	run := r.newCheckFrom(o, sha, name)
	run.Status, run.Conclusion = "queued", conclusion
	if conclusion != "" {
		run.Status, run.completed = "completed", r.f.now()
	}
	runner := r.f.account("ci-runner", typeUser)
	if d, ok := r.f.dialect.(gitlab); ok {
		j := d.newJob(d.pipelineFrom(r, runner, o, sha), runner, name)
		j.id, j.run, j.state = run.ID, run, strings.Replace(cmp.Or(conclusion, "pending"), "failure", "failed", 1)
	}
	r.f.tell(event{kind: checkEvent, action: "created", repo: r, by: runner, check: run})
	return nil
}

// tagPushed queues the commit's jobs again, as CI without a branch filter does.
// With ci.skip, GitLab creates a pipeline without jobs.
func (r *Repo) tagPushed(by *User, tag, sha string, skip bool) error {
	if d, ok := r.f.dialect.(gitlab); ok && skip {
		d.newPipeline(r, by, sha, tag, "push").origin = Origin{Ref: tag}
		return nil
	}
	var names []string
	for _, c := range r.checksOf(sha, false) {
		if c.origin == (Origin{}) {
			names = append(names, c.Name)
		}
	}
	for _, s := range r.latestStatuses(sha) {
		if strings.HasSuffix(s.Context, " (push)") { // a job of Forgejo Actions
			names = append(names, s.Context)
		}
	}
	slices.Sort(names)
	for _, name := range slices.Compact(names) {
		if err := r.addCheck(Origin{Ref: tag}, sha, name, ""); err != nil {
			return err
		}
	}
	return nil
}

// StartedBy counts the GitHub or GitLab jobs that a tag started.
func (r *Repo) StartedBy(tag string) int {
	r.f.mu.Lock()
	defer r.f.mu.Unlock()
	return len(slices.DeleteFunc(slices.Clone(r.checks), func(c *checkRun) bool { return c.origin.Ref != tag }))
}

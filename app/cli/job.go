package cli

import (
	"context"
	"errors"
	"fmt"
	"os"

	"github.com/chant-bot/chant/app/internal/stages/applying"
)

// JobPlan is PlanPull in a CI job: the forge comes from the job's environment.
func JobPlan(ctx context.Context, h *Host, o PlanOptions) error {
	o.Forge = h.process().jobForge(o.Forge)
	if h.process().env("CI_MERGE_REQUEST_EVENT_TYPE") == "merge_train" {
		return h.passTrain(ctx, o)
	}
	return PlanPull(ctx, h, o)
}

// JobRecord is Record in a CI job.
func JobRecord(ctx context.Context, h *Host, o RecordOptions) error {
	o.Forge = h.process().jobForge(o.Forge)
	return h.process().withRulesetHint(Record(ctx, h, o))
}

// JobApply applies in a CI job: the commit that GREEN_SHA names, or else the newest green one. A wave's job passes that
// commit on to the next job before it applies, so that it does so even if it then fails or waits.
func JobApply(ctx context.Context, h *Host, o ApplyOptions) error {
	o.Forge = h.process().jobForge(o.Forge)
	o.ResumeOptions = o.inJob(h)
	if o.Wave > 1 && o.Head == "" { // another commit may be the newest green one by now
		return &ExitError{Code: Failed, Err: errors.New("GREEN_SHA is not set; set it to the commit that the first wave applied")}
	}
	var found func(string) error
	if o.Wave > 0 {
		found = h.process().handOn
	}
	return h.process().withRulesetHint(h.skipIfNotDue(h.apply(ctx, o, true, found)))
}

// greenEnv is the dotenv report of a wave's job on GitLab.
const greenEnv = "chant-green.env"

// handOn tells the next wave's job which commit is being applied: through the output green-sha, or on GitLab through a
// dotenv report.
func (proc process) handOn(commit string) error {
	if proc.env("GITHUB_OUTPUT") != "" || proc.env("GITLAB_CI") == "" {
		return proc.setOutput("green-sha", commit)
	}
	if err := os.WriteFile(proc.path(greenEnv), []byte("GREEN_SHA="+commit+"\n"), 0o600); err != nil {
		return fmt.Errorf("passing the commit to the next wave: %w", err)
	}
	return nil
}

// setOutput sets a step output on GitHub and Forgejo, and does nothing elsewhere.
func (proc process) setOutput(name, value string) error {
	path := proc.env("GITHUB_OUTPUT")
	if path == "" {
		return nil
	}
	f, err := os.OpenFile(proc.path(path), os.O_APPEND|os.O_CREATE|os.O_WRONLY, 0o600)
	if err == nil {
		_, err = fmt.Fprintf(f, "%s=%s\n", name, value)
		err = errors.Join(err, f.Close())
	}
	if err != nil {
		return fmt.Errorf("setting the job output %s: %w", name, err)
	}
	return nil
}

func (h *Host) skipIfNotDue(err error) error {
	if !errors.Is(err, applying.ErrNotDue) {
		return err
	}
	h.out().progress(err.Error())
	return h.process().setOutput("due", "false")
}

// jobForge returns named, or if that is empty, the kind of forge that runs this CI job.
func (proc process) jobForge(named string) string {
	j, err := proc.job(named)
	if named != "" || err != nil || j.repo.ID == 0 && j.repo.Name == "" {
		return named
	}
	if _, token := proc.token(j.repo.Instance.Kind); token == "" {
		return ""
	}
	return string(j.repo.Instance.Kind)
}

package forgetest

import (
	"cmp"
	"net/http"
	"slices"
	"unicode/utf8"
)

// AppCheck is a check run as an app created it.
type AppCheck struct {
	Name       string `json:"name"`
	HeadSHA    string `json:"head_sha"`
	ExternalID string `json:"external_id"`
	DetailsURL string `json:"details_url"`
	Status     string `json:"status"`
	Conclusion string `json:"conclusion"`
	Output     *struct {
		Title       string            `json:"title"`
		Summary     string            `json:"summary"`
		Annotations []CheckAnnotation `json:"annotations"`
	} `json:"output"`
	Actions []CheckAction `json:"actions"`
}

// CheckAnnotation is a message about some lines of a file.
type CheckAnnotation struct {
	Path      string `json:"path"`
	StartLine int    `json:"start_line"`
	EndLine   int    `json:"end_line"`
	Level     string `json:"annotation_level"`
	Title     string `json:"title"`
	Message   string `json:"message"`
}

// CheckAction is a button on a check run.
type CheckAction struct {
	Label       string `json:"label"`
	Description string `json:"description"`
	Identifier  string `json:"identifier"`
}

func emptyOrOver(text string, limit int) bool {
	return text == "" || utf8.RuneCountInString(text) > limit
}

func (a CheckAnnotation) invalid() bool {
	return a.Path == "" || a.StartLine < 1 || a.EndLine < a.StartLine || !slices.Contains([]string{"notice", "warning", "failure"}, a.Level) ||
		a.Message == "" || len(a.Message) > 64<<10 || utf8.RuneCountInString(a.Title) > 255
}

func (a CheckAction) invalid() bool {
	return emptyOrOver(a.Label, 20) || emptyOrOver(a.Description, 40) || emptyOrOver(a.Identifier, 20)
}

// invalidField names a field that breaks GitHub's documented limits, or returns "".
func (c AppCheck) invalidField() string {
	conclusions := []string{"action_required", "cancelled", "failure", "neutral", "success", "skipped", "timed_out"}
	switch {
	case c.Name == "":
		return "name"
	case c.Status == "completed" && !slices.Contains(conclusions, c.Conclusion):
		return "conclusion"
	case !webAddress(c.DetailsURL):
		return "details_url"
	case len(c.Actions) > 3 || slices.ContainsFunc(c.Actions, CheckAction.invalid):
		return "actions"
	case c.Output == nil:
	case c.Output.Title == "" || emptyOrOver(c.Output.Summary, 65_535):
		return "output"
	case len(c.Output.Annotations) > 50 || slices.ContainsFunc(c.Output.Annotations, CheckAnnotation.invalid):
		return "annotations"
	}
	return ""
}

// postCheck adds a run to the suite that the app has on a commit.
func (d github) postCheck(c *call) (int, any, *APIError) {
	app := c.grant.app
	if app == nil {
		return 0, nil, &APIError{Status: http.StatusForbidden, Message: "You must authenticate via a GitHub App."}
	}
	var ask AppCheck
	if err := c.decode(&ask); err != nil {
		return 0, nil, err
	}
	if ask.Conclusion != "" {
		ask.Status = "completed"
	}
	if field := ask.invalidField(); field != "" {
		return 0, nil, invalid(FieldError{Resource: "CheckRun", Code: "invalid", Field: field})
	}
	if !c.repo.hasCommit(d.life, ask.HeadSHA) {
		return 0, nil, unprocessable("No commit found for SHA: " + ask.HeadSHA)
	}
	run := c.repo.newCheckFrom(Origin{Workflow: "app " + app.Slug}, ask.HeadSHA, ask.Name)
	run.app = app
	run.created = ask
	run.Status = cmp.Or(ask.Status, "queued")
	run.Conclusion = ask.Conclusion
	if run.Status == "completed" {
		run.completed = d.now()
	}
	d.tell(event{kind: checkEvent, action: "created", repo: c.repo, by: app.bot, check: run})
	return http.StatusCreated, d.renderCheck(c.repo, run, false), nil
}

func (d github) appOf(run *checkRun) object {
	if run.app == nil {
		return d.actionsApp()
	}
	return d.renderApp(run.app)
}

// AppChecks lists the check runs that apps created on a commit, oldest first.
func (r *Repo) AppChecks(sha string) (all []AppCheck) {
	r.f.mu.Lock()
	defer r.f.mu.Unlock()
	for _, run := range r.checks {
		if run.sha == sha && run.app != nil {
			all = append(all, run.created)
		}
	}
	return all
}

// The buttons that GitHub adds to a check run and to its suite.
const (
	RerunCheck = "Re-run"
	RerunSuite = "Re-run all checks"
)

// PressCheck presses a button on the newest completed check run that an app has on a commit. Only that
// app gets the webhook, and the run does not change.
func (r *Repo) PressCheck(by *User, sha, label string) error {
	r.f.mu.Lock()
	defer r.f.mu.Unlock()
	runs := slices.DeleteFunc(r.checksOf(sha, true), func(run *checkRun) bool { return run.app == nil || run.Status != "completed" })
	if len(runs) == 0 {
		return notFound()
	}
	d := github{r.f}
	run := runs[0]
	m := d.about("check_run", r, by, object{"action": "rerequested", "check_run": d.renderCheck(r, run, true)})
	switch i := slices.IndexFunc(run.created.Actions, func(a CheckAction) bool { return a.Label == label }); {
	case i >= 0:
		m.payload["action"] = "requested_action"
		m.payload["requested_action"] = object{"identifier": run.created.Actions[i].Identifier}
	case label == RerunSuite:
		m = d.about("check_suite", r, by, object{"action": "rerequested", "check_suite": d.renderSuite(r, run)})
	case label != RerunCheck:
		return notFound()
	}
	for _, to := range r.f.appsHearing(r, m.event) {
		if to.app == run.app && to.permissions["checks"] == "write" {
			r.f.send(to.app.hook, m, to, r)
		}
	}
	return nil
}

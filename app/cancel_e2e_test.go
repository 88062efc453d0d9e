//go:build e2e || soak

package app_test

import (
	"fmt"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/chant-bot/chant/app"
	"github.com/chant-bot/chant/app/config"
	"github.com/chant-bot/chant/app/internal/loop/hosting"
	"github.com/chant-bot/chant/forges/forgetest"
)

// awaitLinked waits for a text on the page that a status links to.
func (w *world) awaitLinked(sha, context, text string) {
	w.t.Helper()
	w.await(text+" on the page of "+context, func() bool {
		link, err := url.Parse(w.Repo.Status(sha, context).TargetURL)
		return err == nil && link.Path != "" && strings.Contains(w.page(link.Path), text)
	})
}

func TestCancelledApplyKeepsItsStateAndResumesOnCommand(t *testing.T) {
	t.Parallel()
	w, cloud, tune := newCloudWorld(t)
	stop := w.serveTuned(tune)
	defer func() { stop() }()
	here, on := w.pause(cloud, "slow")
	pr := w.proposeTargets(cloud, "slow", "last")
	w.approved(pr, "pr-1")
	log := regexp.MustCompile(`/logs/\w+`).FindString(w.notes())
	w.watch.Busy = true // the text plan is written after the plan's job has ended
	w.await("the text plan", func() bool { return strings.Contains(w.page(log), "# probe_target.slow will be created") })
	w.watch.Busy = false
	w.green(w.merge(pr))
	w.watch.Busy = true
	w.reached(here)
	w.awaitLinked(pr.Head(), "chant/apply", "probe_target.slow: Creating...")

	w.awaitAnswer(pr, w.said(pr, "chant cancel"), "apply to prod")
	w.awaitLinked(pr.Head(), "chant/apply", "Stopping operation")
	must(t)(on.WriteString("on\n"))
	w.watch.Busy = false
	w.awaitStatus(pr.Head(), "chant/apply", "failure", "cancelled by alice; 1 changed, 0 destroyed or replaced; comment `chant apply`")
	if n := w.logged(`level=INFO msg=apply `); n != 1 || w.logged(`level=INFO msg=approval `) != 1 || w.logged(`level=INFO msg=record `) == 0 {
		t.Errorf("the log has %d applies, or lacks the approval or record", n)
	}
	stop()
	stop = w.serveTuned(tune)
	w.idle()
	if !made(cloud, "slow") || made(cloud, "last") || !strings.Contains(w.notes(), "cancelled by") {
		t.Fatalf("slow: %v, last: %v\n%s", made(cloud, "slow"), made(cloud, "last"), w.notes())
	}

	w.said(pr, "chant apply") // creating slow again would fail
	w.awaitStatus(pr.Head(), "chant/apply", "success", "applied")
	if !made(cloud, "last") {
		t.Error("the rest was not applied")
	}
}

// proposeSlowPlan opens a pull request whose plan hangs until the file "fast" is in the cloud.
func (w *world) proposeSlowPlan(cloud string) *forgetest.Pull {
	w.t.Helper()
	return w.proposeFiles("slow", map[string]string{
		"roots/app/slow.tf": inCloud(cloud) + fmt.Sprintf(`data "probe_command" "slow" { script = "test -e %s/fast || exec sleep 600" }`, cloud),
	})
}

func TestPlanIsCancelledByOperatorPushAndClose(t *testing.T) {
	t.Parallel()
	w, cloud, tune := newCloudWorld(t)
	defer w.serveTuned(tune)()
	pr := w.proposeSlowPlan(cloud)
	running := func() {
		w.watch.Busy = true
		w.awaitLinked(pr.Head(), "chant/plan", "data.probe_command.slow: Re")
	}
	superseded := func(n int) {
		w.await("a superseded plan", func() bool { return w.logged(`level=INFO msg=plan .*status=superseded`) == n })
	}
	running()
	must(t)(w.Repo.Commit("slow", map[string]string{"roots/app/more.tf": "# more\n"}, w.Bob))
	superseded(1)
	running()

	c := must(t)(config.Load(config.ServerSource{Source: config.Source{Path: must(t)(w.Config(anyPort)).(string)}})).(*config.Config)
	must(t)(app.Cancel(w.ctx, c, c.Repositories[0], hosting.CancelFilter{Number: pr.Number}, "operator:root"))
	w.watch.Busy = false
	w.awaitStatus(pr.Head(), "chant/plan", "failure", "cancelled by operator:root; push, or comment `chant plan`")
	w.awaitAnswer(pr, w.said(pr, "chant cancel"), "Nothing to cancel")

	must(t)(w.Repo.Commit("slow", map[string]string{"roots/app/more.tf": "# again\n"}, w.Bob))
	running()
	must(t)(nil, pr.Close(w.Bob))
	w.watch.Busy = false
	superseded(2)
	must(t)(nil, os.WriteFile(filepath.Join(cloud, "fast"), nil, 0o600))
	must(t)(nil, pr.Reopen(w.Bob))
	w.awaitStatus(pr.Head(), "chant/plan", "success", "planned")
}

func TestPlanTimeoutNamesItsSetting(t *testing.T) {
	t.Parallel()
	w, cloud, tune := newCloudWorld(t)
	defer w.serveTuned(tuning{text: func(text string) string { return tune.text(text) + "timeouts: {plan: 1s}\n" }})()
	w.awaitStatus(w.proposeSlowPlan(cloud).Head(), "chant/plan", "failure", "app")
	if !strings.Contains(w.notes(), "timed out after 1s; raise timeouts.plan") {
		t.Error(w.notes())
	}
}

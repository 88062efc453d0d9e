//go:build e2e || soak

package kubectl

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/cover"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/drivers/exec"
	"github.com/chant-bot/chant/engine/record"
)

const image = "spec.template.spec.containers[app].image"

func followed(target engine.Target, timeout string) engine.Target {
	target.Followed = true
	target.Input["timeout"] = digest.StringOf(timeout)
	return target
}

// onLine calls f when an apply logs a line with some text.
func onLine(part string, f func()) engine.Sink {
	return func(line string) {
		if strings.Contains(line, part) {
			f()
		}
	}
}

// setStatus acts as the controller that the test cluster lacks.
func (c cluster) setStatus(t *testing.T, namespace, name, state string) {
	t.Helper()
	generation := c.Kubectl(t, "-n="+namespace, "get", name, "-o=jsonpath={.metadata.generation}")
	state = strings.Replace(state, "observedGeneration: 1", "observedGeneration: "+generation, 1)
	c.Kubectl(t, "-n="+namespace, "patch", name, "--subresource=status", "--type=merge", "--field-manager=controller", "-p", state)
}

func (c cluster) recovers(t *testing.T, p engine.Planned) bool {
	t.Helper()
	check(t, os.Truncate(filepath.Join(p.Target.RunDir, "outcome.json"), 0))
	out, _, err := c.Recover(t.Context(), p)
	check(t, errors.Join(err, out.Fault))
	return out.Error == ""
}

func (c cluster) waiting(t *testing.T) {
	t.Helper()
	c = c.limitedTo(t, "wait", "get,create,patch,delete", "deployments,configmaps")
	c.rt.Pool = exec.NewPool(1)
	one, two := deployment("web", "app:1")+configMap("old", "a"), deployment("web", "app:2")
	c.ship(t, c.version(t, "wait", one))
	c.setStatus(t, "wait", "deployment/web", available)

	p := c.plan(t, followed(c.version(t, "wait", two, one), "1ms"), "~ Deployment.apps/wait/web: "+image, "- ConfigMap/wait/old")
	out := c.wantFailure(t, p, nil, "Nothing was pruned")
	if out.Progress.ResultOf(p.Part.Entries[0]).Outcome != record.OutcomeApplied || out.Progress.ResultOf(p.Part.Entries[1]).Outcome != record.OutcomeNotStarted {
		t.Errorf("the progress is %+v", out.Progress)
	}
	c.Kubectl(t, "-n=wait", "delete", "configmap/old")

	rerun := func(timeout string) engine.Planned {
		return c.plan(t, followed(c.version(t, "wait", two, one, two), timeout))
	}
	failed, patient, late := rerun("1ms"), rerun("5m"), rerun("1ms")
	wantWarning(t, failed, "waits for it again")
	wantCovered(t, p, failed)
	c.wantFailure(t, failed, nil, "Deployment.apps/wait/web")
	if failed.NoChanges || c.recovers(t, failed) {
		t.Error("an unready rollout counts as applied")
	}
	out, err := c.Apply(t.Context(), patient, onLine("latest observed generation", func() {
		c.setStatus(t, "wait", "deployment/web", available)
		if !rerun("1ms").NoChanges { // needs the pool's only slot
			t.Error("a ready rollout has changes")
		}
	}))
	if err != nil || out.Error != "" || !c.recovers(t, failed) {
		t.Errorf("Apply = %+v, %v, or Recover fails, for a ready rollout", out, err)
	}
	c.apply(t, late)

	p = c.plan(t, followed(c.version(t, "wait", deployment("web", "app:3"), two), "5m"), "~ Deployment.apps/wait/web: "+image)
	c.wantFailure(t, p, onLine("latest observed generation", func() {
		c.Kubectl(t, "-n=wait", "set", "image", "deployment/web", "app=app:2")
		c.setStatus(t, "wait", "deployment/web", available)
	}), "changed its pod template")
}

// firstRollout fails to deploy files that are older than chant's first commit.
func (c cluster) firstRollout(t *testing.T) {
	t.Helper()
	files := deployment("first", "app:1")
	c.wantFailure(t, c.plan(t, followed(c.version(t, "rollout", files, files), "1ms"), "+ Deployment.apps/default/first"), nil, "not ready")
	p := c.plan(t, followed(c.version(t, "rollout", files, files, files), "1ms"))
	wantWarning(t, p, "waits for it again")
	c.setStatus(t, "default", "deployment/first", available)
	c.apply(t, p)
	if got := c.field(t, "deployment/first", ".metadata.generation} {.metadata.managedFields[*].manager"); got != "1 chant:rollout controller" {
		t.Errorf("the generation and the managers are %s", got)
	}
	c.plan(t, c.version(t, "rollout", files))
}

func (c cluster) job(t *testing.T) {
	t.Helper()
	one, two := job("migrate", "app:1", ""), job("migrate", "app:2", "backoffLimit: 1,")
	c.Kubectl(t, "create", "--field-manager=helm", "-f", c.version(t, "job", job("migrate", "app:1, workingDir: /", "")).ProjectDir)
	_, err := c.Plan(t.Context(), c.version(t, "job", job("migrate", "app:1, args: [a]", "")), nil)
	wantError(t, err, "cannot be replaced")
	c.ship(t, takingOver(c.version(t, "job", one), "helm"))
	uid := c.field(t, "job/migrate", ".metadata.uid")

	_, err = c.Plan(t.Context(), c.version(t, "job", strings.Replace(two, "Never", "Sometimes", 1)), nil)
	wantError(t, err, "restartPolicy")
	p := c.plan(t, followed(c.version(t, "job", two, one), "1h"), "-/+ Job.batch/default/migrate: spec.backoffLimit, "+image+" (forces replacement)")
	c.wantFailure(t, p, onLine("Job not started", func() { c.setStatus(t, "default", "job/migrate", jobFailed) }), "it failed")
	// Without a propagation policy, the old Job would stay until a controller had orphaned its pods.
	if got := c.field(t, "job/migrate", ".metadata.uid} {..image"); strings.Contains(got, uid) || !strings.HasSuffix(got, " app:2") {
		t.Errorf("the Job is %s", got)
	}
}

func wantCovered(t *testing.T, approved, fresh engine.Planned) {
	t.Helper()
	side := func(p engine.Planned) cover.Side {
		doc, err := changeset.Compose([]changeset.Part{p.Part}, "")
		check(t, err)
		return cover.Side{Doc: doc, Sources: texts{p.Target.Member: "same"}}
	}
	if covered, reason := cover.PlanCoveredBy(side(approved), side(fresh), fresh.Target.Member); !covered {
		t.Errorf("the approval does not cover the plan: %s", reason)
	}
}

func (c cluster) expiringJob(t *testing.T) {
	t.Helper()
	const replace = "-/+ Job.batch/default/hook: " + image + " (forces replacement)"
	files := func(tag, value string) string { return job("hook", tag, expires) + configMap("hook", value) }
	one, two, unrelated := files("app:1", "a"), files("app:2", "a"), files("app:2", "b")
	endsAtOnce := func(namespace, state string) engine.Sink {
		return onLine("Waiting up to", func() {
			c.setStatus(t, namespace, "job/hook", state)
			c.Kubectl(t, "-n="+namespace, "delete", "job/hook")
		})
	}
	p := c.plan(t, followed(c.version(t, "hook", one, one), "1h"), "+ Job.batch/default/hook", "+ ConfigMap/default/hook")
	c.wantFailure(t, p, endsAtOnce("default", jobFailed), "did not complete")
	c.apply(t, c.plan(t, c.version(t, "hook", one, one, one), "+ Job.batch/default/hook"))

	pruned := c.plan(t, c.version(t, "hook", configMap("hook", "a"), one), "- Job.batch/default/hook")
	p = c.plan(t, followed(c.version(t, "hook", two, one), "1h"), replace)
	c.Kubectl(t, "delete", "job/hook", "--cascade=foreground", "--wait=false") // as the TTL controller does
	wantCovered(t, p, c.plan(t, c.version(t, "hook", two, one), replace))
	c.Kubectl(t, "patch", "job/hook", "--type=merge", "-p", "metadata: {finalizers: null}")
	wantCovered(t, p, c.plan(t, c.version(t, "hook", two, one), replace))
	c.apply(t, pruned)
	if out, err := c.Apply(t.Context(), p, endsAtOnce("default", jobComplete)); err != nil || out.Error != "" {
		t.Fatalf("Apply = %+v, %v", out, err)
	}

	c.apply(t, c.plan(t, followed(c.version(t, "hook", unrelated, two), "1ms"), "~ ConfigMap/default/hook: data.a"))
	if c.field(t, "job/hook", ".metadata.uid") != "" {
		t.Error("an unrelated change ran the Job")
	}

	blind := c.limitedTo(t, "blind", "get,create,patch", "jobs")
	p = c.plan(t, followed(blind.version(t, "blind", job("hook", "app:1", expires)), "1h"), "+ Job.batch/blind/hook")
	c.wantFailure(t, p, endsAtOnce("blind", jobComplete), "list and watch on Jobs")
}

package kubectl

import (
	"errors"
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"github.com/chant-bot/chant/app/internal/kinds/kindtest"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/run"
)

const (
	expires   = "ttlSecondsAfterFinished: 0,"
	available = `status: {observedGeneration: 1, replicas: 1, updatedReplicas: 1, readyReplicas: 1, availableReplicas: 1,
  conditions: [{type: Available, status: "True"}, {type: Progressing, status: "True", reason: NewReplicaSetAvailable}]}`
	jobStarted  = `status: {startTime: "2024-01-01T00:00:00Z", `
	jobFailed   = jobStarted + `conditions: [{type: FailureTarget, status: "True"}, {type: Failed, status: "True"}]}`
	jobComplete = jobStarted + `completionTime: "2024-01-01T00:00:01Z", conditions: [{type: SuccessCriteriaMet, status: "True"}, {type: Complete, status: "True"}]}`
)

func configMap(name, value string) string {
	return fmt.Sprintf("---\napiVersion: v1\nkind: ConfigMap\nmetadata: {name: %s}\ndata: {a: %s}\n", name, value)
}

func deployment(name, tag string) string {
	return fmt.Sprintf("---\napiVersion: apps/v1\nkind: Deployment\nmetadata: {name: %s}\n"+
		"spec: {selector: {matchLabels: {app: a}}, template: {metadata: {labels: {app: a}}, spec: {containers: [{name: app, image: %s}]}}}\n", name, tag)
}

func job(name, tag, spec string) string {
	return fmt.Sprintf("---\napiVersion: batch/v1\nkind: Job\nmetadata: {name: %s}\n"+
		"spec: {%s template: {spec: {restartPolicy: Never, containers: [{name: app, image: %s}]}}}\n", name, spec, tag)
}

// situation is a manifest, the objects that its stack has in the cluster, and its last applied and unfinished versions.
type situation struct {
	files, live string
	earlier     []string
}

func (s situation) compare(t *testing.T) (p *plan, past history, all []change) {
	t.Helper()
	for i, manifest := range s.earlier {
		objects, err := render(t, manifest)
		check(t, err)
		if i == 0 {
			past.applied = byAddress(objects)
		} else {
			past.unfinished = append(past.unfinished, byAddress(objects))
		}
	}
	const owned = "\nmetadata: {generation: 1, labels: {" + stackLabel + ": web}, managedFields: [{manager: 'chant:web', operation: Apply}], "
	docs, err := parseDocuments("live", []byte(strings.ReplaceAll(s.live, "\nmetadata: {", owned)))
	check(t, err)
	live := map[string]object{}
	for _, doc := range docs {
		live[object{doc.Value}.address()] = object{doc.Value}
	}
	objects, err := render(t, s.files)
	check(t, err)
	for _, o := range objects {
		ch := newChange(o, live[o.address()], o)
		ch.written = o
		ch.live = live[o.address()]
		all = append(all, ch)
	}
	return &plan{step: step{Stack: "web"}, Objects: objects}, past, all
}

func TestWhichWorkloadsAreAwaited(t *testing.T) {
	t.Parallel()
	one, two, task := deployment("a", "v1"), deployment("a", "v2"), job("a", "v1", "")
	for name, c := range map[string]struct {
		situation
		want bool
	}{
		"new":                   {situation{files: one}, true},
		"changed":               {situation{two, one + available, []string{one}}, true},
		"unchanged and unready": {situation{one, one, []string{one}}, false},
		"rerun":                 {situation{two, two, []string{one, two}}, true},
		"rerun when ready":      {situation{two, two + available, []string{one, two}}, false},
		"unrelated merge":       {situation{two + configMap("b", "c"), two, []string{one, two}}, true},
		"unfinished revert":     {situation{one, one, []string{one, two, one}}, true},
		"another object failed": {situation{one, one, []string{one, one + task}}, false},
		"running Job":           {situation{task, task + jobStarted + "}", []string{"", task}}, true},
		"failed Job":            {situation{task, task + jobFailed, []string{"", task}}, true},
		"complete Job":          {situation{task, task + jobComplete, []string{"", task}}, false},
		"suspended":             {situation{files: job("a", "v1", "suspend: true,")}, false},
		"paused":                {situation{files: strings.Replace(one, "selector", "paused: true, selector", 1)}, false},
		"OnDelete":              {situation{files: "{apiVersion: apps/v1, kind: DaemonSet, metadata: {name: a}, spec: {updateStrategy: {type: OnDelete}}}"}, false},
		"no workload":           {situation{files: configMap("a", "b")}, false},
	} {
		p, past, all := c.compare(t)
		p.planWait(past, all, true)
		if got := len(p.Awaited) > 0; got != c.want {
			t.Errorf("%s: awaited: %t", name, got)
		}
	}
}

func TestTurningOffAFailedWaitIsAChange(t *testing.T) {
	t.Parallel()
	one, two := deployment("a", "v1"), deployment("a", "v2")
	off, err := parseStep(fields{"wait": digest.BoolOf(false)})
	check(t, err)
	for name, c := range map[string]struct {
		situation
		before step
		want   bool
	}{
		"unready":          {situation{two, two, []string{one, two}}, step{}, true},
		"ready by now":     {situation{two, two + available, []string{one, two}}, step{}, false},
		"it never waited":  {situation{two, two, []string{one, two}}, off, false},
		"nothing is ahead": {situation{one, one, []string{one}}, step{}, false},
	} {
		p, past, all := c.compare(t)
		p.Wait = off.Wait
		past.steps = []step{c.before}
		if warnings := p.planWait(past, all, true); p.givesUp != c.want || len(warnings) > 0 != c.want || len(p.Awaited) > 0 {
			t.Errorf("%s: gives up: %t, %q", name, p.givesUp, warnings)
		}
	}
}

func TestWaitOverridesTheEnvironment(t *testing.T) {
	t.Parallel()
	for _, want := range []bool{true, false} {
		s, err := parseStep(fields{"wait": digest.BoolOf(want)})
		if err != nil || s.waits(!want) != want || (step{}).waits(want) != want {
			t.Errorf("wait: %t is ignored: %v", want, err)
		}
	}
}

func TestWhenAJobRuns(t *testing.T) {
	t.Parallel()
	other := configMap("b", "c")
	alone, lasting := job("a", "v1", expires), job("a", "v1", "")+other
	one, two, suspended := alone+other, job("a", "v2", expires)+other, job("a", "v1", expires+" suspend: true,")+other
	for name, c := range map[string]struct {
		situation
		want changeset.Action
	}{
		"expired":             {situation{one, other, []string{one}}, changeset.NoOp},
		"expired alone":       {situation{alone, "", []string{alone}}, changeset.NoOp},
		"deleted by hand":     {situation{lasting, other, []string{lasting}}, changeset.Create},
		"new":                 {situation{one, other, []string{other}}, changeset.Create},
		"no history":          {situation{one, other, nil}, changeset.Create},
		"never deployed":      {situation{one, "", []string{one}}, changeset.Create},
		"changed":             {situation{two, one, []string{one}}, changeset.Replace},
		"changed and expired": {situation{two, other, []string{one}}, changeset.Replace},
		"result unknown":      {situation{two, other, []string{one, two}}, changeset.Replace},
		"still running":       {situation{two, two, []string{one, two}}, changeset.NoOp},
		"reverted":            {situation{one, other, []string{one, two}}, changeset.Replace},
		"resumed":             {situation{one, suspended, []string{suspended}}, changeset.Update},
		"starts to expire":    {situation{one, lasting, []string{lasting}}, changeset.Update},
	} {
		p, past, all := c.compare(t)
		if p.planExpiring(past, all); all[0].action != c.want {
			t.Errorf("%s: got %s, want %s", name, all[0].action, c.want)
		}
	}
}

func TestHalfAReplacementIsReported(t *testing.T) {
	t.Parallel()
	objects, err := render(t, job("a", "v1", ""))
	check(t, err)
	var c client
	c.progress.Set("Job.batch/a", changeset.Delete, run.Operation{Outcome: record.OutcomeApplied})
	c.track(objects, "", errors.New("denied"))
	if got := c.progress.ResultOf(changeset.Entry{Address: "Job.batch/a", Action: changeset.Replace}); got.Partly != record.PartlyDestroyed {
		t.Errorf("got %+v", got)
	}
}

// Common types are named without a request, so the runtime needs no sandbox.
func TestAnotherClustersHistoryIsIgnored(t *testing.T) {
	t.Parallel()
	objects, err := render(t, configMap("a", "b"))
	check(t, err)
	version := func(name string) engine.EarlierStep {
		target := kindtest.Target(t, "web", texts{"manifest": "a.yaml", "context": name}, texts{"a.yaml": configMap(name, "b"), "config": `
contexts: [{name: same, context: {cluster: a, namespace: old}}, {name: other, context: {cluster: b}}]
clusters: [{name: a, cluster: {server: "https://A.invalid:443/"}}, {name: b, cluster: {server: "https://b.invalid"}}]`})
		target.Credentials = []string{"KUBECONFIG=" + filepath.Join(target.ProjectDir, "config")}
		return engine.EarlierStep{Target: target, Unfinished: true}
	}
	past, err := driver{}.readHistory(t.Context(), []engine.EarlierStep{version("same"), version("other")}, declaration{server: "https://a.invalid"})
	if got := past.former(objects); err != nil || len(got) != 1 || got[0].address() != "ConfigMap/old/same" {
		t.Errorf("the former objects are %v, %v", got, err)
	}
}

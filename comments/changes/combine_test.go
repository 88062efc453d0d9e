package changes

import (
	"fmt"
	"strings"
	"testing"

	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/plans/terraform"
	"github.com/chant-bot/chant/engine/report"
)

// planOf is the plan of one root. ENV in its resources stands for the environment.
func planOf(t *testing.T, env, root string, resources ...string) Plan {
	t.Helper()
	plan := value(t, strings.ReplaceAll(`{"resource_changes":[`+strings.Join(resources, ",")+`]}`, "ENV", env))
	part, err := terraform.Part(root, plan, terraform.Options{})
	if err != nil {
		t.Fatal(err)
	}
	return Plan{Env: env, Document: &changeset.Document{Entries: part.Entries}, Details: map[string]report.Details{root: {Details: terraform.DetailsOf(plan, nil)}}}
}

func queue(actions, change string) string {
	return fmt.Sprintf(`{"address":"aws_sqs_queue.jobs","mode":"managed","type":"aws_sqs_queue","name":"jobs","change":{"actions":[%s],%s}}`, actions, change)
}

func combined(plans ...Plan) (text string) {
	for _, part := range Combine(plans) {
		for _, b := range part.Renderer.Blocks(part.Document.Entries) {
			text += fmt.Sprintln(part.Envs, b[0].Member) + strings.Join(part.Renderer.Text(b), "\n") + "\n"
		}
	}
	return text
}

func TestCombinedPlansShowEachDifferenceAndNothingElse(t *testing.T) {
	t.Parallel()
	update := func(before, after string) string {
		return queue(`"update"`, `"before":{"name":"ENV-jobs","modified":"ENV",`+before+`},"after":{"name":"ENV-jobs",`+after+`},"after_unknown":{"modified":true}`)
	}
	rule := func(port int) string {
		return update(fmt.Sprintf(`"ingress":[{"port":%d,"cidr":"10.0.0.0/8"},{}]`, port), fmt.Sprintf(`"ingress":[{"port":%d,"cidr":"0.0.0.0/0"},{}]`, port))
	}
	timeout := update(`"timeout":30`, `"timeout":120`)
	tagged := update(`"tags":{"Name":"ENV-jobs"}`, `"tags":{"Name":"ENV-jobs","cost":"42"}`)
	destroy := queue(`"delete"`, `"before":{"name":"ENV-jobs","arn":"arn:ENV-jobs","fifo":true}`)
	replace := queue(`"delete","create"`, `"before":{"id":"i-ENV","created":"2020","fifo":false,"policy":""},"after":{"fifo":true},"after_unknown":{"id":true,"created":true},"replace_paths":[["fifo"]]`)
	for name, c := range map[string]struct{ dev, prod, want string }{
		"the same change": {timeout, timeout, `
[dev prod] app
~ aws_sqs_queue.jobs
+     modified: (known after apply)
-     timeout: 30
+     timeout: 120`},
		"another value": {timeout, update(`"timeout":30`, `"timeout":9`), `
[dev prod] app
~ aws_sqs_queue.jobs
+     modified: (known after apply)
-     timeout: 30
+     [dev] timeout: 120
+     [prod] timeout: 9`},
		"a further attribute": {timeout, update(`"timeout":30,"public":false`, `"timeout":120,"public":true`), `
[dev prod] app
~ aws_sqs_queue.jobs
+     modified: (known after apply)
-     timeout: 30
+     timeout: 120
-     [prod] public: false
+     [prod] public: true`},
		"context with the environment's name": {tagged, tagged, `
[dev prod] app
~ aws_sqs_queue.jobs
+     modified: (known after apply)
      tags: {
        "Name": "<env>-jobs"
+       "cost": "42"
      }`},
		"a destroy": {destroy, destroy, `
[dev prod] app
- aws_sqs_queue.jobs
-     in dev, name: "dev-jobs"
-     in prod, name: "prod-jobs"
-     fifo: true
-     … 1 other attribute`},
		"another action": {timeout, replace, `
[dev] dev-app
~ aws_sqs_queue.jobs
      name: "dev-jobs"
-     modified: "dev"
+     modified: (known after apply)
-     timeout: 30
+     timeout: 120
[prod] prod-app
-/+ aws_sqs_queue.jobs
      id: "i-prod"
-     fifo: false
+     fifo: true  (forces replacement)
+     known after apply: created, id
      … 1 empty attribute`},
	} {
		if got := combined(planOf(t, "dev", "dev-app", c.dev), planOf(t, "prod", "prod-app", c.prod)); got != c.want[1:]+"\n" {
			t.Errorf("%s: got\n%swant%s", name, got, c.want)
		}
	}
	got := combined(planOf(t, "dev", "development", rule(8080)), planOf(t, "prod", "live", rule(22)))
	if !strings.HasPrefix(got, "[dev prod] development, live\n") || !strings.Contains(got, `[dev]     "port": 8080`) || !strings.Contains(got, `[prod]     "port": 22`) {
		t.Errorf("the same lines for other ports are not one change:\n%s", got)
	}
}

func TestADifferenceIsShownHoweverLongTheValueIs(t *testing.T) {
	t.Parallel()
	script := func(last string) string {
		return queue(`"create"`, `"after":{"script":"`+strings.Repeat(`echo step\n`, 2*maxLines)+last+`"}`)
	}
	for _, prod := range []string{"rm -rf /data", `echo done\nrm -rf /data`} {
		plans := []Plan{planOf(t, "dev", "dev-app", script("echo done")), planOf(t, "prod", "prod-app", script(prod))}
		got := combined(plans...)
		if !Combine(plans)[0].Differs || !strings.Contains(got, "[prod]   rm -rf /data") || strings.Count(got, "\n") > 30 {
			t.Errorf("got\n%s", got)
		}
		plans[0].Complete = true
		if got := combined(plans...); strings.Count(got, "echo step") != 2*maxLines {
			t.Errorf("the complete diff is\n%s", got)
		}
	}
	same := []Plan{planOf(t, "dev", "dev-app", script("echo done")), planOf(t, "prod", "prod-app", script("echo done"))}
	if got := combined(same...); Combine(same)[0].Differs || !strings.Contains(got, "more lines, with") {
		t.Errorf("got\n%s", got)
	}
}

func TestHiddenValuesAreNotSaidToBeEqual(t *testing.T) {
	t.Parallel()
	secret := queue(`"update"`, `"before":{"url":"a"},"after":{"url":"ENV"},"after_sensitive":{"url":true}`)
	if got := combined(planOf(t, "dev", "dev-app", secret), planOf(t, "prod", "prod-app", secret)); !strings.Contains(got, "hidden values may differ") {
		t.Errorf("got\n%s", got)
	}
}

// Reading only the lines that are an environment's own or everyone's must give that environment's value.
func TestInterleavedLinesLoseNothing(t *testing.T) {
	t.Parallel()
	texts := []string{"", "a", "b", "ab", "ba", "aa", "aba", "abb", "aab", "abca", "acba"}
	for i := range len(texts) * len(texts) * len(texts) {
		want := map[string]string{"dev": texts[i%len(texts)], "test": texts[i/len(texts)%len(texts)], "prod": texts[i/len(texts)/len(texts)]}
		var versions []version
		for _, env := range []string{"dev", "test", "prod"} {
			v := version{env: env}
			var lines []Line
			for _, letter := range want[env] {
				lines = append(lines, Line{Added, string(letter)})
			}
			if lines != nil {
				v.items = []item{{path: "x", lines: lines, shown: lines}}
			}
			versions = append(versions, v)
		}
		for env, text := range want {
			var got strings.Builder
			for _, l := range merged(versions, maxLines) {
				if !strings.HasPrefix(l.Text, "[") || strings.Contains(l.Text, env) {
					got.WriteString(l.Text[len(l.Text)-1:])
				}
			}
			if got.String() != text {
				t.Fatalf("%v: %s reads %q", want, env, got.String())
			}
		}
	}
}

func TestTagsAreShownOnce(t *testing.T) {
	t.Parallel()
	for all, want := range map[string]int{`{"team":"a","cost":"42"}`: 0, `{"team":"b","cost":"42"}`: 1} {
		tagged := queue(`"update"`, `"before":{"tags":{},"tags_all":{"team":"a"}},"after":{"tags":{"cost":"42"},"tags_all":`+all+`}`)
		if got := combined(planOf(t, "dev", "app", tagged)); strings.Count(got, "tags_all") != want || !strings.Contains(got, `"cost": "42"`) {
			t.Errorf("got\n%s", got)
		}
	}
}

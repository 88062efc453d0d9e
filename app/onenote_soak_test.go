//go:build soak

package app_test

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/chant-bot/chant/app/internal/server/api"
	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/forges/forgetest"
)

// newOneNoteWorld has a new root in dev, and the example's roots in prod. more continues the settings of both.
func newOneNoteWorld(t *testing.T, form, more string) *world {
	t.Helper()
	w := newWorld(t)
	w.edit("chant.workspace.json", `"envs": [{ "name": "prod", "branch": "main", "applyOnMerge": true }]`, fmt.Sprintf(
		`"note": %q, "defaults": {"applyOnMerge": true, %s}, "envs": [{"name": "dev", "components": ["dev"]}, {"name": "prod", "components": ["net", "app"], "after": "dev"}]`, form, more))
	must(t)(w.Repo.Commit("main", map[string]string{
		"dev.component.json": `{"name": "dev", "dependsOn": [], "deploy": [{"phase": "Apply", "steps": [{"kind": "terraform-apply", "root": "dev"}]}]}`,
		"roots/dev/main.tf":  fmt.Sprintf("terraform {\n  backend \"local\" { path = %q }\n}\n# listens in\n", w.StateFile("dev")),
	}, w.Alice))
	w.edit("chant.config.json", `"roots": {`, `"roots": {"dev": {"dir": "roots/dev"},`)
	first := forgetest.Must(w.Repo.Head("main"))
	w.green(first)
	return w
}

func (w *world) proposeInBoth(branch string) *forgetest.Pull {
	w.t.Helper()
	return w.proposeFiles(branch, w.edits([3]string{"app", "listens in", "serves"}, [3]string{"dev", "# listens in", `resource "terraform_data" "service" { input = "serves" }`}))
}

func (w *world) botComments(pr *forgetest.Pull, marker string) []forgetest.Comment {
	w.idle()
	return slices.DeleteFunc(w.Repo.Comments(pr.Number), func(c forgetest.Comment) bool { return !strings.HasPrefix(c.Body, marker) })
}

func TestOneNoteUnderOtherSettings(t *testing.T) {
	t.Parallel()
	// The record of a merge reads its plans from the note, in the format (combined or separate) that it had at the
	// merge.
	for from, to := range map[string]string{"combined": "separate", "separate": "combined"} {
		t.Run("the merge approves what the "+from+" note showed", func(t *testing.T) {
			t.Parallel()
			w := newOneNoteWorld(t, from, `"minApprovals": 0`)
			defer w.serve()()
			pr := w.proposeInBoth("both")
			must(t)(pr.Push(map[string]string{"chant.workspace.json": strings.Replace(w.main("chant.workspace.json"), from, to, 1)}, w.Bob))
			w.awaitStatus(pr.Head(), "chant/plan", "success", "")
			w.green(w.merge(pr))
			w.awaitStatus(pr.Head(), "chant/apply@prod", "success", "applied")
			w.awaitStatus(pr.Head(), "chant/apply", "success", "")
			w.holds("dev", "service", "serves")
			if got := len(w.botComments(pr, "<!-- chant-pr:")); got != map[string]int{"combined": 1, "separate": 2}[to] {
				t.Errorf("%d notes:\n%s", got, w.notes())
			}
		})
	}
	t.Run("an only approver is called once and approves with one comment", func(t *testing.T) {
		t.Parallel()
		w := newOneNoteWorld(t, "combined", `"blockMerge": true`)
		w.edit("chant.workspace.json", `"blockMerge": true`, fmt.Sprintf(`"blockMerge": true, "approvers": [%q]`, w.principal()))
		defer w.serve()()
		pr := w.proposeInBoth("both")
		w.awaitStatus(pr.Head(), "chant/plan", "pending", "1 to add, 1 to change, nothing to destroy")
		if calls := w.botComments(pr, "<!-- chant-call:"); len(calls) != 1 || !strings.Contains(calls[0].Body, "@alice: this pull request waits for your approval in dev and prod") {
			t.Errorf("calls: %+v", calls)
		}
		must(t)(nil, w.Forge.As(w.Alice).DeleteComment(w.botComments(pr, note.PullMarker)[0]))
		w.sweep()
		lines := approveLine.FindAllString(w.botComments(pr, note.PullMarker)[0].Body, -1)
		w.said(pr, strings.Join(lines, "\n"))
		w.awaitStatus(pr.Head(), "chant/plan", "success", "approved by alice")

		queued := forgetest.Must(w.Repo.QueueGroup(w.Alice, pr))
		w.awaitStatus(queued, "chant/apply", "success", "merge queue")
		if got := len(w.Repo.Statuses(queued)) + len(w.Repo.Statuses(pr.Head())); got != 4 {
			t.Errorf("%d statuses on two commits", got)
		}
		var got api.PullDetail
		must(t)(nil, json.Unmarshal([]byte(w.page(fmt.Sprintf("/api/v1/pulls/%d?repository=%s", pr.Number, w.Repo.FullName()))), &got))
		if got.State != "open" || len(got.Envs) != 2 || got.Envs[1].Phase != "ready" || got.Envs[1].Changes.Update != 1 || !slices.Equal(got.Envs[0].ApprovedBy, []string{"alice"}) || len(got.Timeline) != 4 {
			t.Errorf("the API has %+v", got)
		}
	})
	t.Run("an environment in CI keeps the statuses apart", func(t *testing.T) {
		t.Parallel()
		w := newOneNoteWorld(t, "combined", `"approveOnReview": true`)
		w.edit("chant.workspace.json", `"after": "dev"`, `"execution": "ci"`)
		defer w.serve()()
		pr := w.proposeInBoth("both")
		w.awaitStatus(pr.Head(), "chant/plan@dev", "success", "1 resource to change")
		if body := w.botComments(pr, note.PullMarker)[0].Body; !strings.Contains(body, "| prod | not known |") || strings.Contains(body, "nothing to destroy") {
			t.Errorf("the note claims to know the plan of a job:\n%s", body)
		}
	})
}

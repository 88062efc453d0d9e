//go:build soak

package app_test

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/chant-bot/chant/engine/drivers/git/gittest"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/forges/forgetest"
)

func TestAPlanThatTheForgeRefusesStopsNoOtherRoot(t *testing.T) {
	t.Parallel()
	w := newReviewWorld(t)
	defer w.serve()()
	flagged := w.proposeFiles("flagged", map[string]string{"roots/app/more.tf": `output "more" { value = "flagged value" }` + "\n" + `resource "terraform_data" "more" { input = "flagged value" }`})
	other := w.proposeFiles("other", map[string]string{"roots/net/more.tf": `resource "terraform_data" "more" { input = "plain value" }`})
	w.idle()
	w.review(other)
	w.idle()

	must(t)(nil, w.Repo.SetPushRules(forgetest.PushRules{Protected: "refs/heads/chant/", Message: "not today"}))
	w.watch.Busy = true
	w.review(flagged)
	w.awaitText("The review by `alice` is not recorded yet")
	w.watch.Busy = false
	gittest.Hook(t, w.Repo.Dir(), "pre-receive", `while read old new ref; do
	[ $ref = refs/heads/chant/lifecycle ] && git log -p $new --not --all | grep -q 'flagged value' && exit 1
done; exit 0`)
	must(t)(nil, w.Repo.SetPushRules(forgetest.PushRules{}))
	w.awaitText("the forge refused a push with this plan")
	w.awaitText("is not stored")
	w.awaitText("**Resolved:** chant has now processed it")
	w.merge(flagged)

	merge := forgetest.Must(other.Merge("squash", w.Alice))
	w.green(merge)
	w.awaitStatus(other.Head(), "chant/apply", "success", "applied")
	var part record.Apply
	must(t)(nil, json.Unmarshal([]byte(forgetest.Must(w.Repo.ReadFile("chant/lifecycle", record.PartPath("", "prod", merge, 1)))), &part))
	if plan, err := w.Repo.ReadFile("chant/lifecycle", record.DocumentPath("", part.Digest)); err != nil || !strings.Contains(plan, "plain value") {
		t.Errorf("the audit needs the applied plan of the other root: %v", err)
	}
}

//go:build soak

package gitea_test

import (
	"strings"
	"testing"

	"github.com/chant-bot/chant/forges/forgejo/giteatest"
)

func TestADenialIsWaivedAndARootFrozenOnThePages(t *testing.T) {
	t.Parallel()
	u := newPagesUser(t, "alice")
	u.commit(giteatest.Admin, "main", map[string]string{"chant.workspace.json": strings.NewReplacer(
		`"applyOnMerge"`, `"requireReview": true, "approveOnReview": true, "applyBy": "root", "applyOnMerge"`,
		`"envs"`, `"policies": [{"name": "cost", "command": "echo The monthly cost rises by 40%.; exit 1"}], "envs"`,
	).Replace(u.read("main", "chant.workspace.json"))})
	p := u.propose("wider", "Serve", u.edits(appTF, "listens in", "serves"))
	u.line(p, p.op())
	u.Open(u.pages)
	u.Follow(`a[href^="/plans/"]`)
	u.shows("Approve the pull request", "Policy cost denies app", "The monthly cost rises")
	u.Look("plan-denied")

	sha := u.merges(p, "squash")
	u.green(sha)
	u.Open(u.pages + "/roots")
	u.Follow(`a[href$="name=app"]`)
	u.Click(".freeze summary")
	u.Fill(".freeze input[name=reason]", "An incident")
	u.Look("root-freeze")
	u.press(".freeze button", `frozen by alice: "An incident"`, "Unfreeze app")
	u.Follow(`dd a[href^="/roots"]`)
	u.shows("Freeze prod")
	u.Look("roots-frozen")

	u.openLatestRun()
	u.Look("run-denied")
	u.press(".waive button", "Your waiver was recorded")
	u.openLatestRun()
	u.press(".approve button", "Your approval was recorded")
	u.holds("listens in")
	u.openLatestRun()
	u.Look("run-frozen")
	u.Open(u.pages + "/roots")
	u.Follow(`a[href$="name=app"]`)
	u.Click(".freeze summary")
	u.press(".freeze button", "The unfreeze was recorded")
	u.status(p.head, "chant/apply", "success", "applied")
	u.holds("serves")
}

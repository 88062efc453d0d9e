//go:build e2e || soak

package conformance_test

import (
	"fmt"
	"strings"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/forges/forgetest"
)

// onlyOn limits a case to one forge.
func onlyOn(kind engine.ForgeKind, why string) lacking {
	others := lacking{engine.GitHub: why, engine.GitLab: why, engine.Forgejo: why}
	delete(others, kind)
	return others
}

// accounts are the cases about who wrote a change or a comment.
func accounts() []conform {
	return []conform{
		{name: "co-authors cannot approve and do not block other approvers", policy: policy{env: object{"requireReview": true}}, run: func(w *world) {
			linked, private := w.forge.User("linked"), w.forge.User("private-user")
			if w.kind == engine.GitHub {
				linked.AddEmail("work@example.com")
			} else {
				linked.PublishEmail("work@example.com")
			}
			noreply := fmt.Sprintf(map[engine.ForgeKind]string{
				engine.GitHub: "%d+%s@users.noreply.127.0.0.1", engine.GitLab: "%d-%s@users.noreply.127.0.0.1", engine.Forgejo: "%[2]s@noreply.127.0.0.1",
			}[w.kind], private.ID, private.Login)
			message := "Change\n\nCo-authored-by: L <Work@example.com>\nCo-authored-by: P <" + noreply + ">"
			must(w.repo.CommitAs("pair", to("second"), w.bob, w.bob.Person(), w.bob.Person(), message))(w.t)
			pr := must(w.repo.OpenPullRequest(w.bob, "pair", "main", "Change"))(w.t)
			line := w.line(pr, opOf(pr))
			for _, u := range []*forgetest.User{linked, private} {
				w.repo.SetPermission(u, "write")
				must(w.forge.As(u).Review(pr, "APPROVE", ""))(w.t)
				w.answered(pr, w.says(u, pr, line), u.Login)
			}
			w.never(pr)
			must(w.forge.As(w.alice).Review(pr, "APPROVE", ""))(w.t)
			w.approved(pr)
		}},
		{name: "the first pull request of a team member is planned at once", run: func(w *world) {
			member, team := w.forge.User("new-member"), w.forge.Team("acme", "writers")
			team.Add(member)
			w.repo.SetTeamPermission(team, "write")
			must(w.repo.Commit("first", to("second"), member))(w.t)
			w.planned(must(w.repo.OpenPullRequest(member, "first", "main", "Change"))(w.t))
		}},
		{name: "a reaction to an unread command is not an edit", lacking: onlyOn(engine.GitLab, "only GitLab counts a reaction as an update"), run: func(w *world) {
			pr := w.propose("second")
			line := w.line(pr, opOf(pr))
			w.relay.route(w.repo.ID, comments(late))
			if err := w.forge.As(w.carol).React(w.says(w.alice, pr, line), "heart"); err != nil {
				w.t.Fatal(err)
			}
			w.release()
			w.noted(pr, "Approved by")
		}},
	}
}

// githubAPI are the cases about details of GitHub's API.
func githubAPI() []conform {
	only := onlyOn(engine.GitHub, "it is about GitHub's API")
	return []conform{
		{name: "a GraphQL rate limit with status 200 delays a command", soak: true, lacking: only, alone: &setup{}, run: func(w *world) {
			pr := w.propose("second")
			w.line(pr, opOf(pr))
			w.forge.Faults.GraphQLLimit("RATE_LIMIT", "1", 1)
			w.approved(pr)
			if log := w.log(); strings.Contains(log, "job failed") || !strings.Contains(log, "rate limited until") {
				w.t.Error("the limit was treated as a failure")
			}
		}},
		{name: "a merge without its commit ID is not taken for a direct push", soak: true, lacking: only, run: func(w *world) {
			pr := w.propose("second")
			w.approved(pr)
			w.repo.ForceAPIVersion("2026-03-10")
			sha := must(pr.Merge("squash", w.alice))(w.t)
			w.watch.Busy = true
			w.eventually("the error", func() bool { return strings.Contains(w.log(), "no merge_commit_sha") })
			w.repo.ForceAPIVersion("")
			w.watch.Busy = false
			w.status(pr.Head(), "chant/apply", "pending", "waits for the checks")
			w.green(sha)
			w.applied(pr, "second")
		}},
	}
}

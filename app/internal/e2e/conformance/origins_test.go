//go:build e2e || soak

package conformance_test

import (
	"encoding/json"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/forges/forgetest"
)

// allBut limits a case to one forge.
func allBut(kind engine.ForgeKind, why string) lacking {
	others := lacking{engine.GitHub: why, engine.GitLab: why, engine.Forgejo: why}
	delete(others, kind)
	return others
}

// editDeclaration commits a change of the declaration to main.
func (w *world) editDeclaration(edit func(ci, bot object)) string {
	w.t.Helper()
	const file = "chant.workspace.json"
	var d object
	if err := json.Unmarshal([]byte(must(w.repo.ReadFile("main", file))(w.t)), &d); err != nil {
		w.t.Fatal(err)
	}
	edit(d["ci"].(object), d["x-bot"].(object))
	return must(w.repo.Commit("main", map[string]string{file: string(must(json.Marshal(d))(w.t))}, w.alice))(w.t)
}

func (w *world) addCheck(o forgetest.Origin, sha, name, conclusion string) {
	w.t.Helper()
	if err := w.repo.AddCheck(o, sha, name, conclusion); err != nil {
		w.t.Fatal(err)
	}
	w.hint()
}

// checkOrigins are the cases about which runs count, and which pipeline gets a status.
func checkOrigins() []conform {
	return []conform{
		{name: "a run that the green tag started does not count", soak: true, run: func(w *world) {
			const job = "ci / test (push)"
			w.editDeclaration(func(ci, bot object) {
				ci["green"].(object)["phases"], bot["gitlabTagPipelines"] = object{"check": []string{job}}, true
			})
			pr := w.propose("second")
			w.planned(pr)
			sha := w.merges(pr, "merge")
			w.addCheck(forgetest.Origin{}, sha, job, "success")
			line := w.line(pr, greenOp(sha))
			if w.kind != engine.Forgejo && w.repo.StartedBy("ci/green/"+sha) != 1 {
				w.t.Error("the tag started no job")
			}
			w.addCheck(forgetest.Origin{Ref: "ci/green/" + sha}, sha, job, "failure")
			w.says(w.alice, pr, line)
			w.applied(pr, "second")
			if w.tagged("revoked", sha) {
				w.t.Error("the commit was revoked")
			}
		}},
		{name: "a job does not hide a failure in another workflow", soak: true, lacking: allBut(engine.GitHub, "only GitHub leaves the workflow out of a check's name"), run: func(w *world) {
			pr, sha := w.land()
			w.addCheck(forgetest.Origin{Workflow: "backend"}, sha, "test", "failure")
			w.addCheck(forgetest.Origin{Workflow: "frontend"}, sha, "test", "success")
			w.status(pr.Head(), "chant/apply", "failure", "test failed")
			w.answered(pr, w.says(w.alice, pr, "chant explain"), "- failed: `test`")
			w.waits(pr, sha)
			w.addCheck(forgetest.Origin{Workflow: "backend", Scheduled: true}, sha, "test", "failure")
			w.addCheck(forgetest.Origin{Workflow: "backend"}, sha, "test", "success")
			w.applied(pr, "second")
		}},
		{name: "a commit status makes a commit green", lacking: allBut(engine.GitHub, "only GitHub lists statuses apart from jobs"), run: func(w *world) {
			sha := must(w.repo.Commit("main", map[string]string{"README.md": "x"}, w.alice))(w.t)
			w.spoof(w.carol, sha, "test")
			w.awaitTag("green", sha)
		}},
		{name: "green commits older than the applied one are not read again", soak: true, lacking: allBut(engine.GitHub, "the same on every forge"), run: func(w *world) {
			older := must(w.repo.Head("main"))(w.t)
			w.begins()
			w.green(older)
			w.awaitTag("green", older)
			w.check(older, "completed", "failure")
			sha := must(w.repo.Commit("main", map[string]string{"README.md": "x"}, w.alice))(w.t)
			w.green(sha)
			w.status(sha, "chant/apply", "success", "nothing to apply")
			if w.tagged("revoked", older) {
				w.t.Error("the older commit was judged")
			}
		}},
		{name: "a child pipeline counts, and the green tag starts no pipeline", lacking: allBut(engine.GitLab, "only GitLab has pipelines"), run: func(w *world) {
			sha := must(w.repo.Commit("main", map[string]string{"README.md": "x"}, w.alice))(w.t)
			w.addCheck(forgetest.Origin{}, sha, "lint", "success")
			w.addCheck(forgetest.Origin{Scheduled: true}, sha, "test", "failure")
			w.addCheck(forgetest.Origin{Workflow: "backend"}, sha, "test", "success")
			w.status(sha, "chant/apply", "success", "nothing to apply")
			if n := w.repo.StartedBy("ci/green/" + sha); n != 0 {
				w.t.Errorf("the tag started %d jobs", n)
			}
			if ref := w.repo.RefOfPipeline(w.repo.PipelineOf(sha, "chant/apply")); ref != "main" {
				w.t.Errorf("chant/apply is in a pipeline of %q", ref)
			}
		}},
		{name: "blockMerge follows the head pipeline", policy: policy{env: object{"blockMerge": true}}, lacking: allBut(engine.GitLab, "only GitLab has pipelines"), run: func(w *world) {
			pr := w.propose("second")
			w.status(pr.Head(), "chant/plan", "pending", "approv")
			becomes := func(status string) {
				w.eventually("the head pipeline to be "+status, func() bool { return pr.HeadPipelineStatus() == status })
			}
			must(w.repo.StartPipeline(w.bob, pr.Head(), "to-second"))(w.t)
			w.green(pr.Head())
			becomes("running")
			w.green(must(pr.StartMergedResults(w.bob))(w.t))
			becomes("running")
			w.approved(pr)
			becomes("success")
		}},
		{name: "greenOnMerge applies a merge without checks", soak: true, lacking: allBut(engine.GitLab, "no checks are read, so one forge is enough"), run: func(w *world) {
			sha := w.editDeclaration(func(ci, bot object) { delete(ci, "green"); bot["greenOnMerge"] = true })
			w.status(sha, "chant/apply", "success", "")
			if ref := w.repo.RefOfPipeline(w.repo.PipelineOf(sha, "chant/apply")); ref != "main" {
				w.t.Errorf("chant/apply is in a pipeline of %q", ref)
			}
			pr := w.propose("second")
			w.approved(pr)
			must(pr.Merge("squash", w.alice))(w.t)
			w.status(pr.Head(), "chant/apply", "success", "applied: 1 root")
			w.holds("second")
		}},
	}
}

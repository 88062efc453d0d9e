//go:build e2e || soak

package scenarios_test

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/chant-bot/chant/app/internal/dev/servertest"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/forges/forgetest"
)

// checkProperties checks what holds for every pull request at the end of every scenario.
func (w *world) checkProperties() {
	w.t.Helper()
	for name, holds := range map[string]func(*forgetest.Pull) bool{
		"to read applied only if its change was":            w.appliedIsTrue,
		"to count every resource that it changed":           w.countsAreComplete,
		"to have the worst plan status as the combined one": w.combinedIsWorst,
		"to have no note if it never touched a root":        w.untouchedIsSilent,
		"to show no retry, because none is running":         func(p *forgetest.Pull) bool { return !strings.Contains(w.headings(p), "retry is running") },
	} {
		for p := range w.pulls {
			w.await(fmt.Sprintf("#%d %s", p.Number, name), func() bool { return holds(p) })
		}
	}
}

// watchNotes checks every version of every note and status. It looks before each request to the forge, and
// replacing a version takes a request.
func (w *world) watchNotes() {
	final := map[string]string{}
	w.forge.Faults.Fail(forgetest.Match{When: func() bool {
		w.opening.Lock()
		defer w.opening.Unlock()
		for p := range w.pulls {
			if !w.appliedIsTrue(p) {
				w.t.Errorf("#%d reads applied before its change was:\n%s", p.Number, w.headings(p))
			}
			if line := w.aboutOthers(p); line != "" {
				w.t.Errorf("#%d counts or names other changes than its own: %s", p.Number, line)
			}
			for _, body := range w.notes(p) {
				marker, _, _ := strings.Cut(body, "\n")
				key := fmt.Sprint(p.Number, marker)
				if was := final[key]; was != "" && was != body {
					w.t.Errorf("the final note of #%d was edited:\n%s\n%s", p.Number, was, body)
				}
				if final[key] = ""; strings.Contains(body, ": applied") || strings.Contains(body, ": superseded") {
					final[key] = body
				}
			}
		}
		return false
	}}, 0, 0)
}

var (
	rootCount = regexp.MustCompile(`(\d+) (?:roots?|resources?|to update|updated)\b`)
	rootName  = regexp.MustCompile("`[ab]`|(?::|,| in) [ab](?:$|[,;])")
)

// aboutOthers returns a heading, count or status of a pull request that is about roots it did not change, or "". Each
// root has one resource. Another root may be named only as what the pull request waits for.
func (w *world) aboutOthers(p *forgetest.Pull) string {
	own := slices.DeleteFunc([]string{"a", "b"}, func(name string) bool { return w.pulls[p]["roots/"+name+"/main.tf"] == "" })
	lines := []string{w.repo.Status(p.Head(), "chant/plan").Description, w.repo.Status(p.Head(), "chant/apply").Description}
	for _, body := range w.notes(p) {
		for line := range strings.Lines(body) {
			if strings.HasPrefix(line, "### ") || strings.Contains(line, " · ") && !strings.HasPrefix(line, "**Inherited from") {
				lines = append(lines, line)
			}
		}
	}
	for _, line := range lines {
		for _, count := range rootCount.FindAllStringSubmatch(line, -1) {
			// A dependent is planned too, but nothing changes in it.
			if count[1] > strconv.Itoa(len(own)) && (!strings.Contains(count[0], "root") || !w.dependent) {
				return line
			}
		}
		said, _, _ := strings.Cut(line, "waits for another change in")
		for _, name := range rootName.FindAllString(said, -1) {
			if !slices.Contains(own, strings.Trim(strings.TrimPrefix(name, " in"), "`:,; ")) {
				return line
			}
		}
	}
	return ""
}

func (w *world) notes(p *forgetest.Pull) (bodies []string) {
	for _, c := range w.repo.Comments(p.Number) {
		if slices.ContainsFunc(w.envs, func(env string) bool { return strings.HasPrefix(c.Body, project.NoteMarker(env, "")) }) {
			bodies = append(bodies, c.Body)
		}
	}
	return bodies
}

// headings returns the headings of a pull request's notes.
func (w *world) headings(p *forgetest.Pull) string {
	var all []string
	for _, body := range w.notes(p) {
		_, rest, _ := strings.Cut(body, "\n### ")
		heading, _, _ := strings.Cut(rest, "\n")
		all = append(all, heading)
	}
	return strings.Join(all, "\n")
}

// reached counts the roots in which the stand-in was asked to apply the value that a pull request proposed.
func (w *world) reached(p *forgetest.Pull) (roots int) {
	for _, name := range []string{"a", "b"} {
		applied, _ := os.ReadFile(w.state(name) + ".applies")
		if slices.ContainsFunc(strings.Fields(string(applied)), func(value string) bool { return strings.Contains(w.pulls[p]["roots/"+name+"/main.tf"], value) }) {
			roots++
		}
	}
	return roots
}

func (w *world) appliedIsTrue(p *forgetest.Pull) bool {
	return w.reached(p) > 0 || !strings.Contains(w.headings(p), ": applied") && !strings.HasPrefix(w.repo.Status(p.Head(), "chant/apply").Description, "applied")
}

func (w *world) countsAreComplete(p *forgetest.Pull) bool {
	counts, applied := strings.CutPrefix(w.repo.Status(p.Head(), "chant/apply").Description, "applied: ")
	_, counts, _ = strings.Cut(counts, ", ")
	var changed int
	_, err := fmt.Sscanf(counts, "%d resource", &changed)
	return !applied || err == nil && changed >= w.reached(p)
}

func (w *world) combinedIsWorst(p *forgetest.Pull) bool {
	if len(w.envs) == 1 {
		return true
	}
	order, worst := []string{"success", "pending", "failure"}, 0
	for _, env := range w.envs {
		worst = max(worst, slices.Index(order, cmp.Or(w.repo.Status(p.Head(), "chant/plan@"+env).State, "pending")))
	}
	return w.repo.Status(p.Head(), "chant/plan").State == order[worst]
}

func (w *world) untouchedIsSilent(p *forgetest.Pull) bool {
	return w.pulls[p]["roots/a/main.tf"]+w.pulls[p]["roots/b/main.tf"] != "" || w.headings(p) == ""
}

// retry asks for an apply, and checks that it is shown as running while a root plans.
func (w *world) retry(p *forgetest.Pull, name string) {
	w.t.Helper()
	const running = "a retry is running"
	pause, shown := w.state(name)+".plan", make(chan bool, 1)
	w.check(os.WriteFile(pause, nil, 0o600))
	go func() { // say blocks until the plan ends
		busy := servertest.Server{Busy: true}
		err := busy.Expect(w.t.Context(), func() bool {
			s := w.repo.Status(p.Head(), "chant/apply")
			return s.State == "pending" && strings.Contains(s.Description, running) && strings.Contains(w.headings(p), running)
		})
		shown <- errors.Join(err, os.Remove(pause)) == nil
	}()
	w.say(p, remark{"alice", "chant apply", counted("Resuming")})
	if !<-shown {
		w.t.Fatal("the note and status did not show the retry")
	}
}

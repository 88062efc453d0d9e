//go:build e2e || soak

package scenarios_test

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/chant-bot/chant/app/internal/dev/servertest"
	"github.com/chant-bot/chant/app/internal/host/stagetest"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/forges/forgetest"
)

// world is one repository on a fake forge, with the roots a and b.
type world struct {
	t     *testing.T
	host  string
	envs  []string
	forge *forgetest.Forge
	repo  *forgetest.Repo
	// dir has the states, and terraform is the stand-in.
	dir, terraform, token string
	// dependent reports that b depends on a.
	dependent bool
	// settings are further ones for the server, in YAML's flow style.
	settings string
	// pulls are those that the scenario opened, with their first files.
	pulls map[*forgetest.Pull]map[string]string
	// opening guards pulls against the forge's request handlers.
	opening sync.Mutex
	// watch, serverDir and stop are set only if the host is the server.
	watch     *servertest.Server
	serverDir string
	stop      func()
	// react does what the host does after an event.
	react func(event, *forgetest.Pull)
}

type event int

const (
	pushed event = iota
	commented
	merged
)

func newWorld(t *testing.T, host string, envs []string, edits ...func(*world, map[string]string)) *world {
	t.Helper()
	f := forgetest.Must(forgetest.NewGitHub(forgetest.Options{Dir: t.TempDir()}))
	t.Cleanup(func() { _ = f.Close() })
	w := &world{t: t, host: host, forge: f, repo: forgetest.Must(f.CreateRepo("acme", "infra")), dir: t.TempDir(), token: f.Token(f.User("robot"))}
	w.pulls = map[*forgetest.Pull]map[string]string{}
	w.terraform = stagetest.StandIn(t, t.TempDir(), "false")
	for user, role := range map[string]string{"alice": "write", "bob": "write", "robot": "admin", "robot-admin": "admin", "reader": "read"} {
		w.repo.SetPermission(f.User(user), role)
	}
	var declared, roots []string
	for _, env := range envs {
		w.envs = append(w.envs, strings.Split(env, `"`)[1])
		declared = append(declared, `{"branch": "main", "applyOnMerge": true, "components": ["a", "b"], "name": `+env+`}`)
	}
	files := map[string]string{
		"chant.workspace.json": `{"name": "w", "schema": 1, "x-bot": {"greenOnMerge": true, "plan": {"trustedBots": ["renovate[bot]"]}, "envs": [` + strings.Join(declared, ",") + `]}}`,
	}
	for _, name := range []string{"a", "b"} {
		w.check(os.WriteFile(w.state(name), []byte(`"first"`), 0o600))
		roots = append(roots, fmt.Sprintf(`%q: {"dir": "roots/%s", "backendConfig": {"path": %q}}`, name, name, w.state(name)))
		files[name+".component.json"] = fmt.Sprintf(`{"name": %q, "dependsOn": [], "deploy": [{"phase": "Apply", "steps": [{"kind": "terraform-apply", "root": %q}]}]}`, name, name)
		maps.Copy(files, root(name, "first"))
	}
	files["chant.config.json"] = `{"lexicons": ["terraform"], "terraform": {"roots": {` + strings.Join(roots, ",") + `}}}`
	for _, edit := range edits {
		if edit != nil {
			edit(w, files)
		}
	}
	forgetest.Must(w.repo.Commit("main", files, f.User("alice")))
	t.Cleanup(func() {
		for number := 1; t.Failed() && number < 4; number++ {
			for _, c := range w.repo.Comments(number) {
				t.Logf("#%d %s %v: %s", number, c.Author.Login, c.Reactions, c.Body)
			}
		}
	})
	return w
}

func root(name, value string) map[string]string {
	const text = "terraform {\n  backend \"local\" {}\n}\n\nresource \"terraform_data\" \"service\" {\n  input = %q\n}\n"
	return map[string]string{"roots/" + name + "/main.tf": fmt.Sprintf(text, value)}
}

func (w *world) check(err error) {
	w.t.Helper()
	if err != nil {
		w.t.Fatal(err)
	}
}

func (w *world) state(name string) string { return filepath.Join(w.dir, name) }

func (w *world) failApplies(name string) (repair func()) {
	w.check(os.WriteFile(w.state(name)+".fail", nil, 0o600))
	return func() { w.check(os.Remove(w.state(name) + ".fail")) }
}

func (w *world) propose(name, value string) *forgetest.Pull {
	return w.open(w.forge.User("bob"), name+"-"+value, root(name, value))
}

func (w *world) open(author *forgetest.User, branch string, files map[string]string) *forgetest.Pull {
	w.repo.SetPermission(author, "write")
	forgetest.Must(w.repo.Commit(branch, files, author))
	p := forgetest.Must(w.repo.OpenPullRequest(author, branch, "main", "Change"))
	w.opening.Lock()
	w.pulls[p] = files
	w.opening.Unlock()
	w.react(pushed, p)
	return p
}

// pushed waits for the plan of a new head.
func (w *world) pushed(p *forgetest.Pull) {
	w.t.Helper()
	w.react(pushed, p)
	w.noted(p, w.envs[0], p.Head())
}

// merge merges pull requests before the host sees any of them.
func (w *world) merge(pulls ...*forgetest.Pull) {
	for _, p := range pulls {
		forgetest.Must(p.Merge("merge", w.forge.User("alice")))
	}
	w.react(merged, pulls[len(pulls)-1])
}

// remark is a comment and its expected result.
type remark struct {
	user, body string
	want       result
}

// write comments in a second of its own, which is the resolution of the forge's times.
func (w *world) write(user string, p *forgetest.Pull, body string) forgetest.Comment {
	w.forge.Advance(2 * time.Second)
	defer w.forge.Advance(2 * time.Second)
	return forgetest.Must(w.forge.As(w.forge.User(user)).Comment(p, body))
}

func (w *world) say(p *forgetest.Pull, remarks ...remark) {
	w.t.Helper()
	var written []forgetest.Comment
	for _, r := range remarks {
		written = append(written, w.write(r.user, p, r.body))
	}
	w.react(commented, p)
	for i, r := range remarks {
		w.await(fmt.Sprintf("%+v", r), func() bool {
			reactions, reply := w.answer(p, written[i])
			return reactions[r.want.reaction] > 0 && strings.Contains(reply, r.want.reply)
		})
	}
}

func (w *world) answer(p *forgetest.Pull, to forgetest.Comment) (reactions map[string]int, reply string) {
	for _, c := range w.repo.Comments(p.Number) {
		if marker, text, _ := strings.Cut(c.Body, "\n"); c.ID == to.ID {
			reactions = c.Reactions
		} else if strings.HasPrefix(marker, "<!-- chant-answer:") && strings.Contains(marker, fmt.Sprintf("-%d-", to.ID)) {
			reply += text
		}
	}
	return reactions, reply
}

// ignored checks that a comment got no reply. Later comments must have been answered first.
func (w *world) ignored(p *forgetest.Pull, c forgetest.Comment) {
	w.t.Helper()
	if reactions, reply := w.answer(p, c); len(reactions) > 0 || reply != "" {
		w.t.Errorf("%q got %v %q", c.Body, reactions, reply)
	}
}

// noted returns an environment's note once it contains text.
func (w *world) noted(p *forgetest.Pull, env, text string) (body string) {
	w.t.Helper()
	w.await(fmt.Sprintf("%q in the note for %s", text, env), func() bool {
		return slices.ContainsFunc(w.repo.Comments(p.Number), func(c forgetest.Comment) bool {
			body = c.Body
			return strings.HasPrefix(body, project.NoteMarker(env, "")) && strings.Contains(body, text)
		})
	})
	return body
}

// line returns the note's full approve command for an op with the given prefix.
func (w *world) line(p *forgetest.Pull, env, op string) string {
	w.t.Helper()
	return regexp.MustCompile(`(?m)^chant approve .* --plan .*`).FindString(w.noted(p, env, "\nchant approve "+op))
}

func (w *world) status(p *forgetest.Pull, name, state, text string) {
	w.t.Helper()
	w.await(fmt.Sprintf("%s to be %s %q", name, state, text), func() bool {
		s := w.repo.Status(p.Head(), name)
		return s.State == state && strings.Contains(s.Description, text)
	})
}

func (w *world) holds(name, value string) {
	w.t.Helper()
	if got := string(forgetest.Must(os.ReadFile(w.state(name)))); got != strconv.Quote(value) {
		w.t.Fatalf("%s is %s, want %q", name, got, value)
	}
}

// revoked checks that the ledger has a revocation for an op.
func (w *world) revoked(op string) {
	w.t.Helper()
	if lines := forgetest.Must(w.repo.ReadFile("chant/lifecycle", "_gates/"+op+".jsonl")); !strings.Contains(lines, `"revokedBy"`) {
		w.t.Fatalf("%s is not revoked:\n%s", op, lines)
	}
}

// await checks a result once the server is idle. The other hosts have finished by now.
func (w *world) await(what string, holds func() bool) {
	w.t.Helper()
	var err error
	if w.watch != nil {
		err = w.watch.Expect(w.t.Context(), holds)
	} else if !holds() {
		err = servertest.ErrUnmet
	}
	if err != nil {
		w.t.Fatalf("expected %s: %v", what, err)
	}
}
